import { createHash } from 'node:crypto'
import { connect } from 'node:net'
import nodemailer from 'nodemailer'
import { checkedAddresses, pinned, TargetRefusal } from '../checkedTarget'
import { messageText } from '../messageText'
import type { Sender } from '../openChannel'
import { trusting } from '../postJson'
import { connectionFault, longestRestMs, notSent, type SendOutcome, sent } from '../sendOutcome'

/**
 * Who has taken a mail that others of its recipients put off: the next try is for those alone. Lost with the process;
 * the mail is known as the same one then.
 */
const taken = new Map<string, ReadonlySet<string>>()
const mailsKept = 1_000

/**
 * SMTP to a checked and pinned address. The Message-ID is made of the notification's key, so that a mail which is sent
 * twice is known as one; mails of a group are one thread.
 */
export const sendEmail: Sender<'email'> = async (channel, delivery, network) => {
  const { host, port, tls, from, user, password } = channel.target
  const before = taken.get(delivery.key) ?? new Set()
  const to = channel.target.to.filter((address) => !before.has(address))
  const { title, parts, leftOut } = messageText(channel, delivery)
  const deadline = AbortSignal.timeout(network.timeoutMs)
  const overdue = new Promise<never>((_resolve, reject) => {
    deadline.addEventListener('abort', () => reject(deadline.reason), { once: true })
  })
  overdue.catch(() => {})
  let close = () => {}
  try {
    const addresses = await Promise.race([checkedAddresses(host, network.check, network.resolve), overdue])
    const socket = connect({ host, port, lookup: pinned(addresses) })
    close = () => void socket.destroy()
    await Promise.race([
      overdue,
      new Promise<void>((resolve, reject) => socket.once('connect', resolve).once('error', reject)),
    ])
    socket.removeAllListeners('error')
    socket.on('error', () => {}) // the transport hears of it too; without a listener it would end the process
    const transport = nodemailer.createTransport({
      host,
      port,
      connection: socket,
      secure: tls === 'implicit',
      requireTLS: tls === 'starttls',
      ignoreTLS: tls === 'none',
      tls: { servername: host, ...trusting(network.ca) },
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
      overdue,
      transport.sendMail({
        from,
        to,
        subject: title,
        messageId: `<${delivery.key}@etcdscope>`,
        references: thread,
        inReplyTo: thread,
        headers: { 'X-Etcdscope-Key': delivery.key, 'Auto-Submitted': 'auto-generated' },
        text: [...parts, ...(leftOut === 0 ? [] : [`and ${leftOut} more`])].join('\n\n'),
      }),
    ])
    return recipientsOutcome(delivery.key, host, to, info)
  } catch (error) {
    if (error instanceof TargetRefusal) return notSent(error.message)
    if (deadline.aborted) return notSent(`${host} did not respond within ${network.timeoutMs / 1_000} s.`)
    return failureOf(error, host)
  } finally {
    close()
  }
}

/** What nodemailer tells of a mail that at least one recipient took. */
interface Taken {
  readonly response: string
  readonly accepted: readonly unknown[]
  readonly rejectedErrors?: readonly Error[] | undefined
}

/** A recipient that is put off (as by greylisting) is tried again; one that is refused is not. */
function recipientsOutcome(key: string, host: string, to: readonly string[], info: Taken): SendOutcome {
  const code = Number.parseInt(info.response, 10)
  const refusals = (info.rejectedErrors ?? []).map((error) => numberOf(error, 'responseCode') ?? 0)
  const putOff = refusals.filter((status) => status < 500).length
  if (putOff === 0) {
    taken.delete(key)
    const refused = refusals.length
    return sent(
      code,
      `${host} accepted the email${refused === 0 ? '' : `, but rejected ${refused} of ${to.length} recipients`}.`,
    )
  }
  taken.set(key, new Set([...(taken.get(key) ?? []), ...info.accepted.map(String)]))
  const [oldest] = taken.keys()
  if (taken.size > mailsKept && oldest !== undefined) taken.delete(oldest)
  return notSent(`${host} deferred ${putOff} of ${to.length} recipients.`, { status: refusals.find(Boolean) ?? 450 })
}

const commands: Readonly<Record<string, string>> = {
  EAUTH: 'authentication failed',
  ETLS: 'it does not offer STARTTLS, or its certificate is not trusted',
  EENVELOPE: 'the sender or a recipient was rejected',
  EMESSAGE: 'the message was rejected',
}

function failureOf(error: unknown, host: string): SendOutcome {
  const code = textOf(error, 'code')
  const status = numberOf(error, 'responseCode')
  const reason = commands[code] ?? (status === null ? connectionFault(error) : 'the SMTP session was aborted')
  // 5xx about this mail is final. 5xx about who we are may be mended, and saving the channel tries again at once:
  // until then seldom, since many servers lock an account out that keeps on trying.
  const isFinal = status !== null && status >= 500
  const refused = isFinal && (code === 'EENVELOPE' || code === 'EMESSAGE')
  return notSent(`${host} did not accept the email: ${reason}${status === null ? '' : ` (${status})`}.`, {
    ...(status === null ? {} : { status }),
    refused,
    retryAfterMs: isFinal && !refused ? longestRestMs : null,
  })
}

function textOf(error: unknown, name: string): string {
  return error instanceof Error && name in error ? String(Reflect.get(error, name)) : ''
}

function numberOf(error: unknown, name: string): number | null {
  const value = error instanceof Error && name in error ? Reflect.get(error, name) : null
  return typeof value === 'number' ? value : null
}
