import { createHash } from 'node:crypto'
import { connect } from 'node:net'
import { hostname } from 'node:os'
import { isFromSettings } from '../../../contract'
import { connectionCause } from '../../../core/outbound/connectionCause'
import { tlsIdentity } from '../../../core/outbound/tlsIdentity'
import type { ChannelOf, Sender } from '../channels/decryptedChannel'
import { bodyText, messageText } from '../message/messageText'
import { caOptions } from '../network/caOptions'
import { BlockedTargetError, checkedAddresses, pinnedLookup } from '../network/checkedTarget'
import { type Network, quote } from '../network/postJson'
import { describeConnectionError, maxRetryDelayMs, notSent, type SendOutcome, sent } from '../sendOutcome'

/**
 * Maps a delivery key to the recipients that accepted the email while other recipients deferred it. A retry skips the
 * ones that accepted. A restart clears this map, so they then receive the email again, with the same Message-ID.
 */
const acceptedBy = new Map<string, ReadonlySet<string>>()
const maxTrackedEmails = 1_000

/**
 * Sends an email over SMTP, to an IP address that passed the target check. The Message-ID comes from the delivery key,
 * so a mail client can recognize a duplicate. All emails of an alert group form one thread.
 */
export const sendEmail: Sender<'email'> = async (channel, delivery, network) => {
  const { host, port, tls, from, user, password, hello, ca } = channel.target
  const accepted = acceptedBy.get(delivery.key) ?? new Set()
  const to = channel.target.to.filter((address) => !accepted.has(address))
  const message = messageText(channel, delivery)
  const deadline = AbortSignal.timeout(network.timeoutMs)
  const timedOut = new Promise<never>((_resolve, reject) => {
    deadline.addEventListener('abort', () => reject(deadline.reason), { once: true })
  })
  timedOut.catch(() => {})
  let close = () => {}
  try {
    const addresses = await Promise.race([checkedAddresses(host, network.check, network.resolve), timedOut])
    const socket = connect({ host, port, lookup: pinnedLookup(addresses) })
    close = () => void socket.destroy()
    await Promise.race([
      timedOut,
      new Promise<void>((resolve, reject) => socket.once('connect', resolve).once('error', reject)),
    ])
    socket.removeAllListeners('error')
    // This listener is empty because the transport reports socket errors. Without one, an error would end the process.
    socket.on('error', () => {})
    // The import is lazy because most installations send no email.
    const { default: nodemailer } = await import('nodemailer')
    const transport = nodemailer.createTransport({
      host,
      port,
      name: hello ?? greetingName(from),
      connection: socket,
      secure: tls === 'implicit',
      requireTLS: tls === 'starttls',
      ignoreTLS: tls === 'none',
      tls: { ...tlsIdentity(host), ...caOptions([network.ca, ca].filter(Boolean).join('\n') || null) },
      disableFileAccess: true,
      disableUrlAccess: true,
      greetingTimeout: network.timeoutMs,
      socketTimeout: network.timeoutMs,
      ...(user === undefined ? {} : { auth: { user, pass: password ?? '' } }),
    })
    close = () => {
      transport.close()
      socket.destroy()
    }
    const thread = `<${createHash('sha256').update(delivery.notification.groupKey).digest('hex').slice(0, 32)}@etcdscope>`
    const info = await Promise.race([
      timedOut,
      transport.sendMail({
        from,
        to,
        subject: message.title,
        messageId: `<${delivery.key}@etcdscope>`,
        references: thread,
        inReplyTo: thread,
        headers: { 'X-Etcdscope-Key': delivery.key, 'Auto-Submitted': 'auto-generated' },
        text: bodyText(message),
      }),
    ])
    return recipientsOutcome(delivery.key, host, to, info, network)
  } catch (error) {
    if (error instanceof BlockedTargetError) return notSent(error.message)
    if (deadline.aborted) return notSent(`${host} did not respond within ${network.timeoutMs / 1_000} s.`)
    return failureOf(error, channel, network)
  } finally {
    close()
  }
}

/** The result from nodemailer if at least one recipient accepted the email. */
interface SendInfo {
  readonly response: string
  readonly accepted: readonly unknown[]
  readonly rejectedErrors?: readonly Error[] | undefined
}

/** A deferred recipient, for example with greylisting, is retried. A rejected recipient is not. */
function recipientsOutcome(
  key: string,
  host: string,
  to: readonly string[],
  info: SendInfo,
  network: Network,
): SendOutcome {
  const reply = quote(textOf(info.rejectedErrors?.[0], 'response'), network)
  const code = Number.parseInt(info.response, 10)
  const statuses = (info.rejectedErrors ?? []).map((error) => numberOf(error, 'responseCode') ?? 0)
  const deferred = statuses.filter((status) => status < 500).length
  if (deferred === 0) {
    acceptedBy.delete(key)
    const refused = statuses.length
    return sent(
      code,
      `${host} accepted the email${refused === 0 ? '' : `, but rejected ${refused} of ${to.length} recipients (${reply})`}.`,
    )
  }
  acceptedBy.set(key, new Set([...(acceptedBy.get(key) ?? []), ...info.accepted.map(String)]))
  const [oldest] = acceptedBy.keys()
  if (acceptedBy.size > maxTrackedEmails && oldest !== undefined) acceptedBy.delete(oldest)
  return notSent(`${host} deferred ${deferred} of ${to.length} recipients (${reply}).`, {
    status: statuses.find(Boolean) ?? 450,
  })
}

const reasonByCode: Readonly<Record<string, string>> = {
  EAUTH: 'authentication failed',
  ETLS: 'it does not offer STARTTLS, or the TLS handshake failed',
  EENVELOPE: 'the sender or a recipient was rejected',
  EMESSAGE: 'the message was rejected',
}

/** Relays reject a greeting without a domain name, and a container has none. */
const greetingName = (from: string) =>
  /^[a-z\d.-]+\.(?!local(domain)?$)[a-z]+$/i.test(hostname()) ? hostname() : from.slice(from.lastIndexOf('@') + 1)

function caAdviceFor(channel: ChannelOf<'email'>): string {
  const setting = isFromSettings(channel) ? 'target.ca' : '"CA certificate"'
  return channel.target.ca === undefined
    ? `Add its CA, or that certificate itself, to the channel as ${setting}`
    : `The channel's ${setting} does not verify it`
}

function failureOf(error: unknown, channel: ChannelOf<'email'>, network: Network): SendOutcome {
  const { host } = channel.target
  const code = textOf(error, 'code')
  const status = numberOf(error, 'responseCode')
  const reason =
    (connectionCause(error) === null ? reasonByCode[code] : undefined) ??
    (status === null ? describeConnectionError(error, caAdviceFor(channel)) : 'the SMTP session was aborted')
  // A 5xx response to the email itself is a rejection. Other 5xx responses, such as a failed login, wait for the
  // maximum delay, because repeated failures can lock the account. Saving the channel retries at once.
  const isFinal = status !== null && status >= 500
  const refused = isFinal && (code === 'EENVELOPE' || code === 'EMESSAGE')
  // A reply to a login can repeat the encoded password.
  const reply = textOf(error, 'response').replace(
    code === 'EAUTH' ? /(?<!\S)(?=\S+[A-Z\d=])[A-Za-z\d+/]{6,}=*(?!\S)/g : '',
    '',
  )
  return notSent(
    `${host} did not accept the email: ${reason}${status === null ? '' : ` (${quote(reply, network) || status})`}.`,
    {
      ...(status === null ? {} : { status }),
      refused,
      retryAfterMs: isFinal && !refused ? maxRetryDelayMs : null,
    },
  )
}

function textOf(error: unknown, name: string): string {
  return error instanceof Error && name in error ? String(Reflect.get(error, name)) : ''
}

function numberOf(error: unknown, name: string): number | null {
  const value = error instanceof Error && name in error ? Reflect.get(error, name) : null
  return typeof value === 'number' ? value : null
}
