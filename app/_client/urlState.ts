/**
 * Encodes and decodes the page state that a copied link must carry: range, zoom, axis and pause time. An invalid value
 * falls back to its default, because users edit and truncate links. Screens keep their filters in other parameters (see
 * useUrlState).
 */

import type { Cluster } from '@/lib/contract'
import { readDuration } from '@/lib/core/parse/quantity'
import { defaultRangeMs, durationCovering, fittedDuration } from '@/lib/core/time/fittedRange'
import { dayMs } from '@/lib/core/time/lengths'
import type { TimeSpan } from '@/lib/core/time/timeSpan'
import { dateTimeField, readDateTimeField } from './format'

export type Axis = 'time' | 'revision'

/** A relative range follows the clock. An absolute one is fixed, in epoch milliseconds. */
export type Range =
  | { readonly kind: 'relative'; readonly duration: string }
  | { readonly kind: 'absolute'; readonly fromMs: number; readonly toMs: number }

export interface UrlState {
  /** The range that the user chose. If it is null, the screen's default applies. */
  readonly range: Range | null
  /** The zoomed-in span. The page shows it instead of the range until the zoom is reset. */
  readonly zoom: TimeSpan | null
  readonly axis: Axis
  /** When a live page was paused, in epoch milliseconds. It is null while the page is live. */
  readonly pausedAtMs: number | null
}

/** The shortest zoom. The collector does not record at a finer resolution. */
export const MIN_SPAN_MS = 1000
export const MAX_SPAN_MS = 5 * 366 * 24 * 3600 * 1000

/** Parses `90s`, `15m`, `6h`, `2d` or `1w` to milliseconds. Returns null if it is invalid or out of bounds. */
export function durationMs(text: string): number | null {
  const read = readDuration(text)
  return 'value' in read && read.value >= MIN_SPAN_MS && read.value <= MAX_SPAN_MS ? Math.round(read.value) : null
}

/** Normalizes a duration to one number and one unit, so `1h30m` becomes `90m`. Returns null if it is invalid. */
function shortDuration(text: string): string | null {
  const ms = durationMs(text)
  if (ms === null || /^\d{1,6}[smhdw]$/.test(text)) return ms === null ? null : text
  const [letter, unitMs] = shortUnits.find(([, unit]) => ms % unit === 0) ?? ['s', 1000]
  return `${Math.round(ms / unitMs)}${letter}`
}

const shortUnits = [
  ['d', dayMs],
  ['h', 3_600_000],
  ['m', 60_000],
] as const

/** Formats RFC 3339 in UTC. Zero milliseconds are omitted. */
function timeText(ms: number): string {
  return new Date(ms).toISOString().replace('.000Z', 'Z')
}

function readTime(text: string): number | null {
  if (!/^\d{4}-\d\d-\d\dT/.test(text)) return null
  const ms = Date.parse(text)
  return Number.isFinite(ms) ? ms : null
}

function spanText(span: TimeSpan): string {
  return `${timeText(span.fromMs)}..${timeText(span.toMs)}`
}

function readSpan(text: string): TimeSpan | null {
  const [from, to, more] = text.split('..')
  if (from === undefined || to === undefined || more !== undefined) return null
  const fromMs = readTime(from)
  const toMs = readTime(to)
  if (fromMs === null || toMs === null) return null
  const length = toMs - fromMs
  return length >= MIN_SPAN_MS && length <= MAX_SPAN_MS ? { fromMs, toMs } : null
}

const startOfDay = (ms: number) => readDateTimeField(`${dateTimeField(ms).slice(0, 10)}T00:00:00`)

/** The calendar days in the chosen time zone. Today follows the clock, like the other relative ranges. */
export function dayRanges(nowMs: number): (readonly [label: string, range: Range])[] {
  const toMs = startOfDay(nowMs)
  return [
    ['Today', { kind: 'relative', duration: 'today' }],
    ['Yesterday', { kind: 'absolute', fromMs: startOfDay(toMs - 1), toMs }],
  ]
}

/** The days, and the previous week and month in the chosen time zone. A week starts on Monday, as in ISO 8601. */
export function calendarRanges(nowMs: number): ReturnType<typeof dayRanges> {
  // Dates are counted in UTC, where every day has 24 hours.
  const today = new Date(`${dateTimeField(nowMs)}Z`)
  const startOf = (month: number, day: number) =>
    readDateTimeField(new Date(Date.UTC(today.getUTCFullYear(), month, day)).toISOString().slice(0, 19))
  const month = today.getUTCMonth()
  const monday = today.getUTCDate() - ((today.getUTCDay() + 6) % 7)
  return [
    ...dayRanges(nowMs),
    ['Previous week', { kind: 'absolute', fromMs: startOf(month, monday - 7), toMs: startOf(month, monday) }],
    ['Previous month', { kind: 'absolute', fromMs: startOf(month - 1, 1), toMs: startOf(month, 1) }],
  ]
}

export const calendarLabel = (range: Range, nowMs: number): string | undefined =>
  calendarRanges(nowMs).find(([, day]) => JSON.stringify(day) === JSON.stringify(range))?.[0]

function readRange(text: string): Range | null {
  const duration = text === 'today' ? text : shortDuration(text)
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

/** Whether the URL asks for a range or a zoom that the page cannot show. */
export function hasRefusedRange(params: Pick<URLSearchParams, 'get'>): boolean {
  const range = params.get('range')
  const zoom = params.get('zoom')
  return Boolean((range && readRange(range) === null) || (zoom && readSpan(zoom) === null))
}

/** Encodes a state as URL parameters. Null removes a parameter. */
export function urlStateParams(state: UrlState): Record<'range' | 'zoom' | 'axis' | 'paused', string | null> {
  const { range } = state
  return {
    range: range === null ? null : range.kind === 'relative' ? range.duration : spanText(range),
    zoom: state.zoom === null ? null : spanText(state.zoom),
    axis: state.axis === 'time' ? null : state.axis,
    paused: state.pausedAtMs === null ? null : timeText(state.pausedAtMs),
  }
}

/** Sets URL parameters. Null or '' removes one. The order is kept, so that equal states have equal links. */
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

/** A state with the default range filled in. */
export type RangeState = UrlState & { readonly range: Range }

/** The range without its zoom, and the range that the page shows. */
export function resolveSpans(state: RangeState, nowMs: number): { readonly outer: TimeSpan; readonly page: TimeSpan } {
  const endMs = state.pausedAtMs ?? nowMs
  const outer =
    state.range.kind === 'absolute'
      ? { fromMs: state.range.fromMs, toMs: state.range.toMs }
      : {
          fromMs: endMs - (durationMs(state.range.duration) ?? Math.max(MIN_SPAN_MS, endMs - startOfDay(endMs))),
          toMs: endMs,
        }
  return { outer, page: state.zoom ?? outer }
}

/** Whether the end of the visible range follows the current time. */
export function isFollowing(state: RangeState): boolean {
  return state.range.kind === 'relative' && state.zoom === null && state.pausedAtMs === null
}

const names: Readonly<Record<string, string>> = { s: 'seconds', m: 'minutes', h: 'hours', d: 'days', w: 'weeks' }

/** Returns a label such as "Last 6 hours" or "Last minute". */
export function durationLabel(duration: string): string {
  const count = Number.parseInt(duration, 10)
  const unit = names[duration.slice(-1)] ?? ''
  return count === 1 ? `Last ${unit.slice(0, -1)}` : `Last ${count} ${unit}`
}

/** Returns a range that covers `ms`, or null if the default range already does. */
export const widerRange = (ms: number): Range | null =>
  ms <= defaultRangeMs ? null : { kind: 'relative', duration: durationCovering(ms) }

/** Returns the time of the oldest sample that was backfilled from Prometheus, or infinity if there is none. */
export function backfilledSinceMs(cluster: Partial<Pick<Cluster, 'prometheus'>> | undefined): number {
  const oldest = cluster?.prometheus?.backfill.oldestSample
  return oldest == null ? Number.POSITIVE_INFINITY : Date.parse(oldest)
}

/**
 * Returns a range that covers the last six hours, or only the data if it is younger. An archive is shown in full.
 * `fits` selects where the data starts. `history` is the first recorded change, which can predate the first connection.
 * `members` is the first member sample, which comes from the first connection or from Prometheus.
 */
export function defaultRange(
  cluster:
    | (Pick<Cluster, 'state' | 'firstTime' | 'since'> & Partial<Pick<Cluster, 'epochs' | 'source' | 'prometheus'>>)
    | undefined,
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
  // The history of an API server source starts at the first connection. Its `firstTime` is only the date of the oldest
  // listed object.
  const startsAtConnection = fits === 'members' || firstMs === null || cluster?.source === 'apiserver'
  const startMs = connected !== undefined && startsAtConnection ? Date.parse(connected) : firstMs
  const ageMs = startMs === null ? defaultRangeMs : nowMs - startMs
  const backfilledMs = fits === 'members' ? nowMs - backfilledSinceMs(cluster) : 0
  return { kind: 'relative', duration: fittedDuration(Math.min(defaultRangeMs, Math.max(ageMs, backfilledMs))) }
}

/** Doubles a span around its centre, within `limit`. Returns null if the result would cover all of `limit`. */
export function doubled({ fromMs, toMs }: TimeSpan, limit: TimeSpan): TimeSpan | null {
  const lengthMs = 2 * (toMs - fromMs)
  if (lengthMs >= limit.toMs - limit.fromMs) return null
  const endMs = Math.round(Math.min(limit.toMs, toMs + lengthMs / 4))
  return { fromMs: endMs - lengthMs, toMs: endMs }
}

/** Doubles the visible span. While the page is zoomed in, this widens the zoom. Otherwise, it widens the range. */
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

/** A hand-written URL may contain an invalid escape. Such text is returned unchanged. */
export function decodeUrlPart(text: string): string {
  try {
    return decodeURIComponent(text)
  } catch {
    return text
  }
}

/** Reads a comma-separated list. If the parameter is repeated, each occurrence adds its values. */
export const listParam = (params: Pick<URLSearchParams, 'getAll'>, name: string): string =>
  params.getAll(name).filter(Boolean).join(',')
