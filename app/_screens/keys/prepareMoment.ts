import { formatMoment, timeZone } from '@/app/_client/format'
import type { Cluster, Problem } from '@/lib/contract'
import { readRevision, readTime } from '@/lib/core/typedTime'

/** The moment at which the keyspace is shown. A codec for the address, and a reader of what people type. */
export type Moment =
  | { readonly kind: 'now' }
  | { readonly kind: 'revision'; readonly revision: string }
  | { readonly kind: 'time'; readonly ms: number }

export const now: Moment = { kind: 'now' }

const clean = (digits: string) => digits.replace(/^0+(?=\d)/, '')

/** The `at` of the address. Links get edited and cut: what cannot be read means now. */
export function parseMoment(text: string | null): Moment {
  if (text === null) return now
  if (/^\d{1,19}$/.test(text)) return { kind: 'revision', revision: clean(text) }
  const ms = /^\d{4}-\d\d-\d\dT/.test(text) ? Date.parse(text) : Number.NaN
  return Number.isFinite(ms) ? { kind: 'time', ms } : now
}

/** As the address and the API take it. */
export function momentAt(moment: Moment): string {
  if (moment.kind === 'now') return 'now'
  return moment.kind === 'revision' ? moment.revision : new Date(moment.ms).toISOString()
}

export function momentLabel(moment: Moment, nowMs: number): string {
  if (moment.kind === 'now') return 'Now'
  return moment.kind === 'revision' ? `Revision ${moment.revision}` : formatMoment(moment.ms, nowMs)
}

/**
 * What a person types: `now`, a revision (spaces and commas between its digits are fine), and every time that
 * lib/core/typedTime reads, by the reader's own clock. Null when it is none.
 */
export function readMoment(typed: string, nowMs: number): Moment | null {
  const text = typed.trim()
  if (/^now$/i.test(text)) return now
  const revision = readRevision(text)
  if (revision !== null) return { kind: 'revision', revision }
  const time = readTime(text, { nowMs, zone: timeZone() })
  return 'value' in time ? { kind: 'time', ms: time.value } : null
}

/** Of the nearest recorded range, the end that lies closer to the moment asked for. Null when nothing is recorded. */
export function nearestMoment(moment: Moment, nearest: Problem['nearest'], epoch: number | null): Moment | null {
  if (nearest === null || nearest === undefined) return null
  const { fromRevision, toRevision, from, to } = nearest
  if (moment.kind === 'time') {
    const fromMs = from === null ? null : Date.parse(from)
    if (fromMs !== null && moment.ms < fromMs) return { kind: 'time', ms: fromMs }
    if (to !== null) return { kind: 'time', ms: Date.parse(to) }
  }
  // A revision names the newest epoch's: one of an older epoch can only be reached by its time.
  if (epoch !== null && nearest.epoch !== epoch) return to === null ? null : { kind: 'time', ms: Date.parse(to) }
  const before = moment.kind === 'revision' && BigInt(moment.revision) < BigInt(fromRevision)
  return { kind: 'revision', revision: before ? fromRevision : toRevision }
}

/** The gap that a revision directly follows or lies in. */
export function gapAt(
  cluster: Pick<Cluster, 'gaps' | 'epoch'>,
  revision: string | null,
): Cluster['gaps'][number] | null {
  if (revision === null) return null
  const at = BigInt(revision)
  const found = cluster.gaps.find(
    (gap) => gap.epoch === cluster.epoch && BigInt(gap.fromRevision) <= at && at <= BigInt(gap.toRevision),
  )
  return found ?? null
}
