import { isDeepStrictEqual } from 'node:util'
import type { NotificationEdit } from '../../../store'
import { isUpdate, type Notification, type NotifiedAlert } from '../notification'
import { resendMs } from '../senders/alertmanager'
import { announcesChange, isTrigger, type QueuedMessage } from './queuedMessage'
import { statesTheSame } from './redescribe'
import { takeOver } from './takeOver'
import { judgeFiring, judgeOfEnds, type Present, type Verdict } from './verdicts'

/**
 * Divides a queued message into what to send now, what to hold and what to forget. After the edits, the row has exactly
 * the alerts that are sent, so the rows in the state `sent` are the record of what the receiver has heard.
 */
export interface Revision {
  /** Null if nothing can be sent now. */
  readonly ready: QueuedMessage | null
  readonly edits: readonly NotificationEdit[]
  /** The part that is held, and when to revise it again. */
  readonly held: { readonly key: string; readonly untilMs: number } | null
  /** The other alerts of the group that are still owed. */
  others(): Promise<readonly NotifiedAlert[]>
  /** The ended alerts that must stay open at the receiver. */
  readonly keptOpen: readonly NotifiedAlert[]
}

export async function reviseMessage(stored: QueuedMessage, outer: Present, newKey: () => string): Promise<Revision> {
  const earlier = stored.state === 'waiting' ? await outer.others() : []
  const { message: planned, rests: left } = takeOver(stored.document, earlier, outer.route.rules)
  const described = await outer.describe({ ...stored, document: planned })
  const message = statesTheSame(planned, described) ? planned : described
  // A receiver that deduplicates by the key must not take other content for a retry.
  const rests = left.map((rest, at) =>
    isDeepStrictEqual(rest.document, earlier[at]?.document) ? rest : { ...rest, key: newKey() },
  )
  const present = stored.state === 'waiting' ? { ...outer, others: async () => rests } : outer
  const row = { ...stored, document: message }
  const { verdicts, keptOpen } = await judge(row, present)
  const withAction = (action: Verdict['action']) => message.alerts.filter((one) => verdicts.get(one)?.action === action)
  const held = withAction('hold')
  const expired = withAction('expire')
  const sendable = withAction('send')
  // Alerts that the channel knows only accompany news, unless the message is a reminder or an update.
  const isPointless =
    sendable.length < message.alerts.length &&
    !present.route.rules.keepAlive &&
    message.reason !== 'repeat' &&
    !isUpdate(message) &&
    sendable.every(({ firing, isKnown }) => firing && isKnown)
  const refreshes = await refreshesOf(keptOpen, present)
  const alerts = isPointless ? [] : [...refreshes, ...sendable]
  const untilMs = Math.min(...[...verdicts.values()].map((one) => (one.action === 'hold' ? one.untilMs : Infinity)))

  const parts = [
    {
      state: stored.state,
      document: { ...message, alerts, ...(sendable.length === 0 && { reason: 'repeat' as const }) },
    },
    {
      state: 'held' as const,
      document: { ...message, alerts: held, ...(held.some(announcesChange) && { heldUntilMs: untilMs }) },
    },
    { state: 'failed' as const, document: { ...message, alerts: expired } },
  ].filter(({ document }) => document.alerts.length > 0)
  const isSame = ({ reason, alerts }: Notification) =>
    reason === stored.document.reason && isDeepStrictEqual(alerts, stored.document.alerts)
  const rows = parts.map((part, at) => ({
    ...stored,
    ...part,
    key: at === 0 && isSame(part.document) ? stored.key : newKey(),
  }))
  const heldRow = held.length === 0 ? undefined : rows[alerts.length === 0 ? 0 : 1]
  const [first] = rows
  return {
    ready: alerts.length === 0 || first === undefined ? null : first,
    edits: [...editsOf(stored, rows), ...earlier.flatMap((old, at) => editsOf(old, rests.slice(at, at + 1)))],
    held: heldRow ? { key: heldRow.key, untilMs } : null,
    others: async () => [...held, ...(await present.others()).flatMap(({ document }) => document.alerts)],
    keptOpen,
  }
}

async function judge(row: QueuedMessage, present: Present) {
  const { alerts } = row.document
  const verdicts = new Map<NotifiedAlert, Verdict>()
  for (const alert of alerts) if (alert.firing) verdicts.set(alert, await judgeFiring(alert, row, present))
  const opening = alerts.filter((alert) => verdicts.get(alert)?.action === 'send')
  // Any message closes the other keys of its group at a pager, so the ends in other messages matter too.
  const others = present.route.rules.isPager && !alerts.some(announcesChange) ? await present.others() : []
  const ends = [row, ...others].flatMap((own) => own.document.alerts.flatMap((end) => (end.firing ? [] : { end, own })))
  const judgeEnd = await judgeOfEnds(
    ends.map(({ end }) => end),
    opening,
    present,
  )
  const keptOpen: NotifiedAlert[] = []
  for (const { end, own } of ends) {
    const verdict = await judgeEnd(end, own)
    if (own === row) verdicts.set(end, verdict)
    if (verdict.action === 'hold' && verdict.keepsOpen) keptOpen.push(end)
  }
  return { verdicts, keptOpen }
}

/** Alertmanager would let an alert expire while its end is held. */
async function refreshesOf(keptOpen: readonly NotifiedAlert[], present: Present): Promise<NotifiedAlert[]> {
  if (!present.route.rules.keepAlive) return []
  const accepted = await present.acceptedOf(keptOpen.map(({ id }) => id))
  return keptOpen
    .filter(({ id }) => present.nowMs - (accepted.get(id) ?? 0) >= resendMs)
    .map((end) => ({ ...end, firing: true, endsMs: null }))
}

/** Divides a message that a working receiver rejects, so that one alert cannot keep the others from it. */
export function halvesOf(row: QueuedMessage, newKey: () => string): QueuedMessage[] {
  const ordered = row.document.alerts.toSorted((a, b) => Number(isTrigger(b)) - Number(isTrigger(a)))
  const middle = Math.ceil(ordered.length / 2)
  return [ordered.slice(0, middle), ordered.slice(middle)].map((alerts) => ({
    ...row,
    state: 'rejected',
    key: newKey(),
    document: { ...row.document, alerts },
  }))
}

/** Returns the edit that replaces a stored message with these parts, if that changes anything. */
export function editsOf(stored: QueuedMessage, parts: readonly QueuedMessage[]): NotificationEdit[] {
  if (isDeepStrictEqual(parts, [stored])) return []
  const rows = parts.flatMap(({ key, state, document }) =>
    document.alerts.length === 0 ? [] : { key, state, document, alertIds: document.alerts.map(({ id }) => id) },
  )
  return [{ id: stored.id, parts: rows }]
}
