import type { XScale } from '@/app/_charts/xScale'
import type { Change } from '@/lib/contract'
import type { TimeSpan } from '@/lib/core/time/timeSpan'
import { rowIdOf } from '../changeId'
import { keyLifetimes, type MarkerShape, shapeOf } from './prepareVersions'

/** Lays out the versions of a key on a timeline: bars for significant changes and thin ticks for status writes. */

export interface TrackBar {
  readonly id: string
  readonly position: number
  readonly shape: Exclude<MarkerShape, 'status'>
}

export interface TrackInterval {
  readonly from: number
  readonly to: number
}

export interface Track {
  readonly bars: readonly TrackBar[]
  /** Positions of status writes, at most one per pixel. */
  readonly ticks: readonly number[]
  /** The intervals in which the key existed. */
  readonly lifetimes: readonly TrackInterval[]
  /** The number of versions inside the time span. */
  readonly inside: number
}

/** Bars of the same shape within this distance are merged. */
const BAR_PX = 3

const rank: Readonly<Record<TrackBar['shape'], number>> = { metadata: 0, spec: 1, delete: 2 }

export function prepareTrack(versions: readonly Change[], scale: XScale, widthPx: number): Track {
  const width = Math.max(1, widthPx)
  const bars = new Map<string, TrackBar>()
  const ticks = new Set<number>()
  let inside = 0
  for (const version of versions) {
    const position = scale.positionOf(Date.parse(version.at))
    if (position < 0 || position > 1) continue
    inside += 1
    const shape = shapeOf(version)
    if (shape === 'status') ticks.add(Math.round(position * width) / width)
    else bars.set(`${shape} ${Math.round((position * width) / BAR_PX)}`, { id: rowIdOf(version), position, shape })
  }
  const lifetimes = keyLifetimes(versions).flatMap(({ fromMs, toMs }) => {
    const from = Math.max(0, scale.positionOf(fromMs))
    const to = toMs === null ? 1 : Math.min(1, scale.positionOf(toMs))
    return to < 0 || from > 1 ? [] : [{ from, to: Math.max(from, to) }]
  })
  return {
    // Draw more significant bars last, on top of the others.
    bars: [...bars.values()].sort((a, b) => rank[a.shape] - rank[b.shape] || a.position - b.position),
    ticks: [...ticks].sort((a, b) => a - b),
    lifetimes,
    inside,
  }
}

/** Returns the version nearest to the pointer. Within a few pixels, more significant versions take precedence. */
export function nearestVersion(
  versions: readonly Change[],
  scale: XScale,
  position: number,
  widthPx: number,
): Change | null {
  const reach = 6 / Math.max(1, widthPx)
  let nearest: { version: Change; score: number } | null = null
  for (const version of versions) {
    const distance = Math.abs(scale.positionOf(Date.parse(version.at)) - position)
    const shape = shapeOf(version)
    const score = distance <= reach && shape !== 'status' ? distance - (rank[shape] + 1) * reach : distance
    if (nearest === null || score < nearest.score) nearest = { version, score }
  }
  return nearest?.version ?? null
}

/**
 * The time axis of an idle key ends at its newest version instead of now. A key is idle if the age of its oldest
 * version is more than this many times the interval between its oldest and its newest version.
 */
const IDLE_FACTOR = 20
/** The padding at both ends as a fraction of the span, so that the handles are not clipped. */
const PADDING = 0.02
const MIN_SPAN_MS = 10_000

export function allVersionsSpan(versions: readonly Change[], nowMs: number): TimeSpan {
  const [oldest, newest] = [versions.at(-1), versions[0]]
  const fromMs = oldest === undefined ? nowMs - MIN_SPAN_MS : Date.parse(oldest.at)
  const activeMs = newest === undefined ? 0 : Date.parse(newest.at) - fromMs
  // For a key that has long been idle, extending the axis to now would squeeze all versions into a few pixels.
  const isIdle = activeMs > 0 && nowMs - fromMs > IDLE_FACTOR * activeMs
  const length = Math.max(MIN_SPAN_MS, isIdle ? activeMs : nowMs - fromMs)
  return { fromMs: fromMs - length * PADDING, toMs: fromMs + length * (1 + PADDING) }
}

/** Chooses the timeline's span. The default is the page's range, or all versions if the range has fewer than two. */
export function trackSpan(
  versions: readonly Change[],
  range: TimeSpan,
  nowMs: number,
  requested: string | null,
): { readonly span: TimeSpan; readonly which: 'range' | 'all' } {
  const inRange = versions.filter((version) => {
    const ms = Date.parse(version.at)
    return ms >= range.fromMs && ms <= range.toMs
  }).length
  const which = requested === 'range' || requested === 'all' ? requested : inRange >= 2 ? 'range' : 'all'
  return { which, span: which === 'range' ? range : allVersionsSpan(versions, nowMs) }
}

export interface LabelSide {
  readonly side: 'left' | 'right'
  /** True if the label moves to the second line to avoid the other label. */
  readonly low: boolean
}

/** The maximum width of a handle's label. */
const LABEL_PX = 200

/** Places the From and To labels outside the handles if there is room. If they overlap, To moves to a second line. */
export function labelSides(
  from: number | null,
  to: number | null,
  widthPx: number,
): { readonly from: LabelSide; readonly to: LabelSide } {
  const at = (position: number | null) => Math.min(1, Math.max(0, position ?? 0)) * widthPx
  const fromSide = at(from) >= LABEL_PX ? 'left' : 'right'
  const toSide = widthPx - at(to) >= LABEL_PX ? 'right' : 'left'
  const fromEnd = at(from) + (fromSide === 'right' ? LABEL_PX : 0)
  const toStart = at(to) - (toSide === 'left' ? LABEL_PX : 0)
  return {
    from: { side: fromSide, low: false },
    to: { side: toSide, low: from !== null && to !== null && fromEnd > toStart },
  }
}
