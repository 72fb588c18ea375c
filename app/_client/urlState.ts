/**
 * The part of a page's state that a copied link must carry: outer range, zoom within it, axis, and since when the
 * page stands still. Pure codec: every value that cannot be read falls back to its default, never to an error,
 * because people edit and truncate links. Screens keep their own filters beside it (see useUrlState).
 */

import type { Cluster } from '@/lib/contract'
import { readDuration } from '@/lib/core/quantity'

export type Axis = 'time' | 'revision'

/** Relative ranges move with the clock; absolute ones stand. Times are epoch ms, `from` before `to`. */
export type Range =
  | { readonly kind: 'relative'; readonly duration: string }
  | { readonly kind: 'absolute'; readonly fromMs: number; readonly toMs: number }

export interface Span {
  readonly fromMs: number
  readonly toMs: number
}

export interface UrlState {
  /** The chosen range. Null: the screen chooses one. */
  readonly range: Range | null
  /** Replaces the range until it is reset. */
  readonly zoom: Span | null
  readonly axis: Axis
  /** Epoch ms at which a live page was paused; null while it lives. */
  readonly pausedAtMs: number | null
}

/** Shortest span that can be zoomed to: below the collector's own resolution there is nothing to see. */
export const MIN_SPAN_MS = 1000
const MAX_SPAN_MS = 5 * 366 * 24 * 3600 * 1000

/** Milliseconds of `90s`, `15m`, `6h`, `2d`, `1w`; null when it is not a duration or out of bounds. */
export function durationMs(text: string): number | null {
  const read = readDuration(text)
  return 'value' in read && read.value >= MIN_SPAN_MS && read.value <= MAX_SPAN_MS ? Math.round(read.value) : null
}

/** As links have it, one figure and a letter: `1h30m` is `90m`. Null when it is no duration. */
function shortDuration(text: string): string | null {
  const ms = durationMs(text)
  if (ms === null || /^\d{1,6}[smhdw]$/.test(text)) return ms === null ? null : text
  const [letter, unitMs] = shortUnits.find(([, unit]) => ms % unit === 0) ?? ['s', 1000]
  return `${Math.round(ms / unitMs)}${letter}`
}

const shortUnits = [
  ['d', 86_400_000],
  ['h', 3_600_000],
  ['m', 60_000],
] as const

/** RFC 3339 in UTC; milliseconds only where there are any. */
function timeText(ms: number): string {
  return new Date(ms).toISOString().replace('.000Z', 'Z')
}

function readTime(text: string): number | null {
  if (!/^\d{4}-\d\d-\d\dT/.test(text)) return null
  const ms = Date.parse(text)
  return Number.isFinite(ms) ? ms : null
}

function spanText(span: Span): string {
  return `${timeText(span.fromMs)}..${timeText(span.toMs)}`
}

function readSpan(text: string): Span | null {
  const [from, to, more] = text.split('..')
  if (from === undefined || to === undefined || more !== undefined) return null
  const fromMs = readTime(from)
  const toMs = readTime(to)
  if (fromMs === null || toMs === null) return null
  const length = toMs - fromMs
  return length >= MIN_SPAN_MS && length <= MAX_SPAN_MS ? { fromMs, toMs } : null
}

function readRange(text: string): Range | null {
  const duration = shortDuration(text)
  if (duration !== null) return { kind: 'relative', duration }
  const span = readSpan(text)
  return span === null ? null : { kind: 'absolute', ...span }
}

export function parseUrlState(params: URLSearchParams): UrlState {
  return {
    range: readRange(params.get('range') ?? ''),
    zoom: readSpan(params.get('zoom') ?? ''),
    axis: params.get('axis') === 'revision' ? 'revision' : 'time',
    pausedAtMs: readTime(params.get('paused') ?? ''),
  }
}

/** The parameters of a state; null removes one. */
export function urlStateParams(state: UrlState): Record<'range' | 'zoom' | 'axis' | 'paused', string | null> {
  const { range } = state
  return {
    range: range === null ? null : range.kind === 'relative' ? range.duration : spanText(range),
    zoom: state.zoom === null ? null : spanText(state.zoom),
    axis: state.axis === 'time' ? null : state.axis,
    paused: state.pausedAtMs === null ? null : timeText(state.pausedAtMs),
  }
}

/** Parameters with some replaced; null or empty removes. Order is kept, so that equal states have equal links. */
export function withParams(
  current: URLSearchParams,
  changes: Readonly<Record<string, string | null>>,
): URLSearchParams {
  const next = new URLSearchParams(current)
  for (const [name, value] of Object.entries(changes)) {
    if (value === null || value === '') next.delete(name)
    else next.set(name, value)
  }
  return next
}

/** A state whose range is settled. */
export type RangeState = UrlState & { readonly range: Range }

/** The range without its zoom, and the range that the page shows. */
export function resolveSpans(state: RangeState, nowMs: number): { readonly outer: Span; readonly page: Span } {
  const endMs = state.pausedAtMs ?? nowMs
  const outer =
    state.range.kind === 'absolute'
      ? { fromMs: state.range.fromMs, toMs: state.range.toMs }
      : { fromMs: endMs - (durationMs(state.range.duration) ?? 0), toMs: endMs }
  return { outer, page: state.zoom ?? outer }
}

/** The page's end moves with the clock. */
export function isFollowing(state: RangeState): boolean {
  return state.range.kind === 'relative' && state.zoom === null && state.pausedAtMs === null
}

const names: Readonly<Record<string, string>> = { s: 'seconds', m: 'minutes', h: 'hours', d: 'days', w: 'weeks' }

/** "Last 6 hours", "Last minute". */
export function durationLabel(duration: string): string {
  const count = Number.parseInt(duration, 10)
  const unit = names[duration.slice(-1)] ?? ''
  return count === 1 ? `Last ${unit.slice(0, -1)}` : `Last ${count} ${unit}`
}

export const offeredDurations = ['5m', '15m', '1h', '6h', '24h', '7d', '30d'] as const

/** The shortest of the offered ones that reaches back so far; beyond them whole days. */
export function durationCovering(ms: number): string {
  return offeredDurations.find((duration) => (durationMs(duration) ?? 0) >= ms) ?? `${Math.ceil(ms / 86_400_000)}d`
}

const USUAL_MS = 6 * 3_600_000

/** For a question that reaches back further than the usual range does; null where it does not. */
export const widerRange = (ms: number): Range | null =>
  ms <= USUAL_MS ? null : { kind: 'relative', duration: durationCovering(ms) }

/** Each is at most half as long again as the one before, so that data fills at least two thirds of a chart. */
const fittedDurations = '1m 90s 2m 3m 4m 5m 7m 10m 15m 20m 30m 45m 1h 90m 2h 3h 4h 6h'.split(' ')

/** The shortest round duration that reaches back this far. */
export const fittedDuration = (ms: number): string =>
  fittedDurations.find((one) => (durationMs(one) ?? 0) >= ms) ?? durationCovering(ms)

/**
 * The automatic range: six hours, or all the data if there is less, or all of an archive. Member data starts when
 * etcdscope first connected, but history can be older, because it is read back from etcd.
 */
export function usualRange(
  cluster: (Pick<Cluster, 'state' | 'firstTime' | 'since'> & Partial<Pick<Cluster, 'epochs'>>) | undefined,
  nowMs: number,
  fits: 'history' | 'members' = 'history',
): Range {
  const firstMs = cluster?.firstTime == null ? null : Date.parse(cluster.firstTime)
  if (cluster?.state === 'archived' && firstMs !== null) {
    const toMs = Math.max(Date.parse(cluster.since), firstMs + MIN_SPAN_MS)
    // The margin keeps the first and the last change off the edges.
    const marginMs = Math.ceil((toMs - firstMs) / 20)
    return { kind: 'absolute', fromMs: firstMs - marginMs, toMs: toMs + marginMs }
  }
  const connected = cluster?.epochs?.[0]?.startedAt
  const startMs = connected !== undefined && (fits === 'members' || firstMs === null) ? Date.parse(connected) : firstMs
  const ageMs = startMs === null ? USUAL_MS : nowMs - startMs
  return { kind: 'relative', duration: fittedDuration(Math.min(USUAL_MS, ageMs)) }
}

/** Twice as long around the same centre, but within `limit`. Null if that is all of `limit`. */
export function doubled({ fromMs, toMs }: Span, limit: Span): Span | null {
  const lengthMs = 2 * (toMs - fromMs)
  if (lengthMs >= limit.toMs - limit.fromMs) return null
  const endMs = Math.round(Math.min(limit.toMs, toMs + lengthMs / 4))
  return { fromMs: endMs - lengthMs, toMs: endMs }
}

/** Zooming out ends a zoom step by step, and then widens the range itself. */
export function zoomedOut(state: RangeState, nowMs: number): Partial<UrlState> {
  const { outer, page } = resolveSpans(state, nowMs)
  const lengthMs = page.toMs - page.fromMs
  if (state.zoom !== null) {
    const isInside = page.fromMs >= outer.fromMs && page.toMs <= outer.toMs
    return { zoom: doubled(page, isInside ? outer : { fromMs: nowMs - MAX_SPAN_MS, toMs: nowMs }) }
  }
  if (2 * lengthMs >= MAX_SPAN_MS) return {}
  if (state.range.kind === 'relative') return { range: { kind: 'relative', duration: durationCovering(2 * lengthMs) } }
  const wider = doubled(page, { fromMs: 0, toMs: Math.max(nowMs, page.toMs) })
  return wider === null ? {} : { range: { kind: 'absolute', ...wider } }
}
