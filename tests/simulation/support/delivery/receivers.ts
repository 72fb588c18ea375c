import { createServer } from 'node:http'
import type { AddressInfo } from 'node:net'
import { onTestFinished } from 'vitest'
import { startSmtpSink } from '@/tests/support/alerts/smtpSink'

/** A receiver for each kind of channel, which can be broken. Each keeps its view from the requests that it accepted. */

/** 200 reports an error in its body, and `reset` closes the connection. */
export const faults = [200, 301, 400, 401, 403, 404, 408, 409, 413, 414, 422, 429, 500, 502, 503, 'reset'] as const
export type Fault = (typeof faults)[number]

export interface Receiver {
  readonly target: { kind: string }
  fault: Fault | null
  /** If true, some requests succeed despite the fault. */
  isFlaky: boolean
  readonly accepted: { atMs: number; body: string }[]
  /** What is open at a receiver that tracks alerts, by its own key. */
  readonly open: Map<string, { rule: string; severity: string; member?: string; atMs: number }> | null
}

const trackers = {
  webhook: ({ alerts }) =>
    alerts.map(({ fingerprint, status, labels }) => [fingerprint, status === 'firing' && labels]),
  alertmanager: (alerts) =>
    alerts.map(({ labels, endsAt }) => [JSON.stringify(labels), Date.parse(endsAt) > Date.now() && labels]),
  pagerduty: ({ event_action: action, dedup_key: key, payload }) => [
    [key, action === 'trigger' && { alertname: payload.class, severity: payload.severity }],
  ],
  opsgenie: ({ alias, details, tags }, path: string) =>
    alias ? [[alias, { alertname: details.alertname, severity: tags[1] }]] : [[path.split('/')[4], false]],
}

/** Requests for Alertmanager are passed on to `alertmanagerUrl`. `onAccept` runs after each accepted HTTP request. */
export async function startReceivers(options: {
  alertmanagerUrl: string
  nowMs: () => number
  random: () => number
  onAccept: (receiver: Receiver) => void
}) {
  const server = createServer(async (request, response) => {
    const { url: path = '' } = request
    const body = Buffer.concat(await request.toArray()).toString()
    // Only ntfy is always at the root of its server.
    const kind = path.split(/[/?]/)[1] || 'ntfy'
    const receiver = receivers[kind]
    const fault = receiver.isFlaky && options.random() < 0.5 ? null : receiver.fault
    if (fault === 'reset') return request.socket.destroy()
    if (fault !== null)
      return response.writeHead(fault, fault === 429 ? { 'retry-after': '20' } : {}).end('{"ok":false}')
    if (kind === 'alertmanager') {
      const headers = { 'content-type': 'application/json' }
      const { status } = await fetch(`${options.alertmanagerUrl}/api/v2/alerts`, { method: 'POST', headers, body })
      if (status !== 200) return response.writeHead(status).end()
    }
    const atMs = options.nowMs()
    receiver.accepted.push({ atMs, body })
    for (const [key, labels] of trackers[kind]?.(JSON.parse(body), path) ?? []) {
      if (labels)
        receiver.open.set(key, { rule: labels.alertname, severity: labels.severity, member: labels.member, atMs })
      else receiver.open.delete(key)
    }
    options.onAccept(receiver)
    response.end('ok')
  })
  await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve))
  onTestFinished(() => void server.close())
  const origin = `http://127.0.0.1:${(server.address() as AddressInfo).port}`
  const fields = {
    webhook: {},
    alertmanager: {},
    pagerduty: { routingKey: 'routing-key' },
    opsgenie: { apiKey: 'api-key' },
    slack: {},
    teams: {},
    discord: {},
    telegram: { botToken: '123:bot-token', chat: '42' },
    ntfy: { topic: 'oncall' },
  }
  const receivers: Record<string, Receiver> = { email: await startMailbox(options.nowMs) }
  for (const [kind, own] of Object.entries(fields)) {
    const target = { kind, url: `${origin}/${kind}`, ...own }
    receivers[kind] = { target, fault: null, isFlaky: false, accepted: [], open: kind in trackers ? new Map() : null }
  }
  return receivers
}

/** Each class of HTTP status has its counterpart in SMTP. */
const smtpReplyOf = (fault: Fault) =>
  fault === 'reset'
    ? ['GREETING', '421 closing']
    : fault === 401
      ? ['GREETING', '554 no service']
      : fault >= 500 || fault === 429
        ? ['MAIL', '451 try again']
        : ['RCPT', '550 no such user']

async function startMailbox(nowMs: () => number): Promise<Receiver> {
  const { port, mails, refusals } = await startSmtpSink()
  const accepted: Receiver['accepted'] = []
  mails.push = ({ data }) => accepted.push({ atMs: nowMs(), body: data.replaceAll('=\n', '') })
  return {
    target: { kind: 'email', host: '127.0.0.1', port, tls: 'none', from: 'a@b.org', to: ['c@d.org'] },
    set fault(fault: Fault | null) {
      refusals.clear()
      if (fault !== null) refusals.set(...smtpReplyOf(fault))
    },
    isFlaky: false,
    accepted,
    open: null,
  }
}
