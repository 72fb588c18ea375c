import type { TimeSpan } from '@/lib/core/time/timeSpan'
import { formatClock, formatClockShort, formatDay, zoneOffsetMs } from '../_client/format'
import type { Axis } from '../_client/urlState'

/**
 * The x scale maps times to positions from 0 (left edge) to 1 (right edge) and back, by time or by revision. The
 * charts, lanes and heat maps of a screen share it, so that they are aligned.
 */

/** A time and the latest revision at or before it. */
export interface Anchor {
  readonly ms: number
  readonly revision: number
}

export interface XTick {
  readonly position: number
  readonly ms: number
  readonly label: string
  /** The exact revision of a tick on the revision axis. It is null on the time axis. */
  readonly revision: string | null
}

export interface XScale {
  readonly axis: Axis
  readonly span: TimeSpan
  /** The result is outside 0 to 1 for times outside the span. */
  readonly positionOf: (ms: number) => number
  readonly msAt: (position: number) => number
  /** Returns ticks at round values, left to right. The step between them is at least 1/`count` of the axis. */
  readonly ticks: (count: number) => readonly XTick[]
}

const SECOND = 1000
const MINUTE = 60 * SECOND
const HOUR = 60 * MINUTE
const DAY = 24 * HOUR
const steps = [
  1, 2, 5, 10, 15, 30, 60, 120, 300, 600, 900, 1800, 3600, 7200, 10_800, 21_600, 43_200, 86_400, 172_800, 604_800,
  1_209_600, 2_592_000, 7_776_000, 31_536_000,
].map((s) => s * SECOND)

function stepFor(lengthMs: number, count: number): number {
  return steps.find((step) => lengthMs / step <= Math.max(1, count)) ?? steps[steps.length - 1] ?? DAY
}

/** Returns the round times within the span, at a step that divides it into at most `count` parts. */
export function roundTimes(
  span: TimeSpan,
  count: number,
): { readonly stepMs: number; readonly times: readonly number[] } {
  const stepMs = stepFor(span.toMs - span.fromMs, count)
  // Steps of hours and days are aligned to the chosen time zone.
  const zoneMs = stepMs >= HOUR ? zoneOffsetMs(span.fromMs) : 0
  const times: number[] = []
  for (let ms = Math.ceil((span.fromMs + zoneMs) / stepMs) * stepMs - zoneMs; ms <= span.toMs; ms += stepMs)
    times.push(ms)
  return { stepMs, times }
}

export function tickLabel(ms: number, stepMs: number): string {
  if (stepMs < MINUTE) return formatClock(ms)
  if (stepMs >= DAY) return formatDay(ms)
  const clock = formatClockShort(ms)
  return clock === '00:00' ? formatDay(ms) : clock
}

export function timeScale(span: TimeSpan): XScale {
  const length = Math.max(1, span.toMs - span.fromMs)
  const position = (ms: number) => (ms - span.fromMs) / length
  return {
    axis: 'time',
    span,
    positionOf: position,
    msAt: (at) => span.fromMs + at * length,
    ticks: (count) => {
      const { stepMs, times } = roundTimes(span, count)
      return times.map((ms): XTick => ({ ms, position: position(ms), label: tickLabel(ms, stepMs), revision: null }))
    },
  }
}

/**
 * A scale that interpolates revisions linearly between anchors, so idle periods take no space. Returns null unless two
 * anchors have different revisions.
 */
export function revisionScale(span: TimeSpan, anchors: readonly Anchor[]): XScale | null {
  const known = [...anchors]
    .sort((a, b) => a.ms - b.ms)
    .filter((a, i, all) => i === 0 || a.ms > (all[i - 1]?.ms ?? -Infinity))
  const first = known[0]
  const last = known[known.length - 1]
  if (first === undefined || last === undefined || last.revision <= first.revision) return null
  const clampedFrom = interpolate(known, span.fromMs, 'ms', 'revision')
  const clampedTo = interpolate(known, span.toMs, 'ms', 'revision')
  if (clampedTo <= clampedFrom) return null
  const length = clampedTo - clampedFrom
  const position = (ms: number) => (interpolate(known, ms, 'ms', 'revision') - clampedFrom) / length
  const msAt = (at: number) => interpolate(known, clampedFrom + at * length, 'revision', 'ms')
  return {
    axis: 'revision',
    span,
    positionOf: position,
    msAt,
    ticks: (count) =>
      roundNumbers(clampedFrom, clampedTo, count).map((revision): XTick => {
        const at = (revision - clampedFrom) / length
        return { ms: msAt(at), position: at, label: String(revision), revision: String(revision) }
      }),
  }
}

/** Interpolates linearly between anchors. Outside them, the result is constant. */
function interpolate(anchors: readonly Anchor[], value: number, from: keyof Anchor, to: keyof Anchor): number {
  let before = anchors[0]
  if (before === undefined) return 0
  if (value <= before[from]) return before[to]
  for (const after of anchors) {
    if (after[from] >= value && after[from] > before[from]) {
      const share = (value - before[from]) / (after[from] - before[from])
      return before[to] + share * (after[to] - before[to])
    }
    before = after
  }
  return before[to]
}

/** Returns integers at a step of 1, 2 or 5 times a power of ten. */
export function roundNumbers(from: number, to: number, count: number): readonly number[] {
  const rough = Math.max(1, (to - from) / Math.max(1, count))
  const power = 10 ** Math.floor(Math.log10(rough))
  const step = [1, 2, 5, 10].map((m) => m * power).find((s) => s >= rough) ?? 10 * power
  const found: number[] = []
  for (let n = Math.ceil(from / step) * step; n <= to; n += step) found.push(n)
  return found
}
