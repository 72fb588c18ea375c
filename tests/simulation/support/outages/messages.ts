import type { Request } from './receiver'
import type { Run } from './runOutages'

/** Reads the requests as their recipients would. */

export interface ChatMessage {
  readonly at: number
  readonly title: string
  /** The title and the body, without markup and links. */
  readonly text: string
}

export const acceptedBy = (channel: string, requests: readonly Request[]) =>
  requests
    .filter((request) => request.isAccepted && request.channel === channel)
    .map(({ at, nowMs, body }) => ({
      at,
      ...(channel === 'alertmanager' ? { nowMs, alerts: JSON.parse(body) } : JSON.parse(body)),
    }))

/** A receiver that keeps alerts has learned that one of them fires or has ended. */
export interface AlertEvent {
  readonly at: number
  readonly receiver: 'webhook' | 'pager' | 'alertmanager'
  readonly key: string
  readonly fires: boolean
  /** A pager knows only the severity and the summary, and only of a trigger. */
  readonly labels: Readonly<Record<string, string>>
  readonly annotations: Readonly<Record<string, string>>
}

export function alertEvents(requests: readonly Request[]): AlertEvent[] {
  const events = (receiver: AlertEvent['receiver'], read) =>
    acceptedBy(receiver, requests).flatMap((body) => read(body).map((one) => ({ at: body.at, receiver, ...one })))
  return [
    ...events('webhook', ({ alerts }) =>
      alerts.map((one) => ({ ...one, key: one.id, fires: one.status === 'firing' })),
    ),
    ...events('pager', ({ event_action: action, dedup_key: key, payload }) => [
      {
        key,
        fires: action !== 'resolve',
        labels: { severity: payload?.severity },
        annotations: { summary: payload?.summary },
      },
    ]),
    ...events('alertmanager', ({ alerts, nowMs }) =>
      alerts.map((one) => ({ ...one, key: JSON.stringify(one.labels), fires: Date.parse(one.endsAt) > nowMs })),
    ),
  ]
}

/** Returns the last event of each alert that is open after these events. */
export const openAfter = (events: readonly AlertEvent[]): AlertEvent[] =>
  [...new Map(events.map((one) => [`${one.receiver} ${one.key}`, one])).values()].filter(({ fires }) => fires)

/** Returns the open alerts. No schedule replaces a removed member, or lasts until a full database has left the forecast. */
export const owedEnds = (requests: readonly Request[]) =>
  openAfter(alertEvents(requests)).filter(
    ({ annotations }) => !/no failure is tolerated|growing toward its quota/i.test(annotations.summary),
  )

export function chatMessages(requests: readonly Request[]): ChatMessage[] {
  return acceptedBy('chat', requests).map(({ at, text: title, attachments }) => {
    const body = attachments.map(({ text }) => text.replace(/ ?<http[^>]*>|\*/g, '')).join('\n')
    return { at, title, text: `${title}\n${body}`.trim() }
  })
}

export function transcriptOf({ truth, requests }: Run): string {
  const periods = (name: string, some) =>
    some.flatMap(({ from, to }) => [
      [from, `>>> ${name} begins`],
      [to, `>>> ${name} ends`],
    ])
  const events = [
    ...truth.faults.flatMap((fault) => periods(`${fault.kind} ${fault.member ?? ''}`.trim(), [fault])),
    ...truth.faults.flatMap(({ to, member, isRemoved }) => (isRemoved ? [[to, `>>> ${member} is removed`]] : [])),
    ...periods('silence', truth.silences),
    ...periods('receiver outage', truth.receiverOutages),
    ...periods('stop of etcdscope', truth.restarts),
    ...chatMessages(requests).map(({ at, text }) => [at, text.replaceAll('\n', '\n       ')]),
    ...alertEvents(requests)
      .filter((one, index, all) => {
        const last = all.slice(0, index).findLast(({ key }) => key === one.key)
        return one.receiver !== 'webhook' && one.fires !== (last?.fires ?? false)
      })
      .map(({ at, receiver, fires, labels }) => {
        const name = [labels.alertname, labels.member, labels.severity].filter(Boolean).join(' ')
        return [at, `  ${receiver}: ${fires ? 'opens' : 'closes'} ${name}`]
      }),
    ...acceptedBy('webhook', requests).map(({ at, status, reason, alerts }) => {
      const listed = alerts.map(({ labels, status }) => `${labels.alertname} ${labels.severity} ${status}`)
      return [at, `  webhook: ${status}, ${reason}: ${listed.join(', ')}`]
    }),
  ]
  const lines = events.sort((a, b) => a[0] - b[0]).map(([at, text]) => `${at.toFixed(0).padStart(4)}   ${text}`)
  return [`${truth.members.length} members`, ...lines].join('\n')
}
