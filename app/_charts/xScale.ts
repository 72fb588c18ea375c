import type { TimeSpan } from '@/lib/core/time/timeSpan'
import { formatClock, formatClockShort, formatDay, isRepeatedTime, zoneOffsetMs } from '../_client/format'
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
  /** Returns ticks at round values, left to right. They divide the axis into about `count` parts at most. */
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
  return { stepMs, times: timesAtStep(span, stepMs) }
}

/** Steps of hours and days are aligned to the chosen time zone, whose offset can change within the span. */
function timesAtStep({ fromMs, toMs }: TimeSpan, stepMs: number): readonly number[] {
  const zoneMs = stepMs >= HOUR ? zoneOffsetMs(fromMs) : 0
  const times: number[] = []
  for (
    let wallMs = Math.ceil((fromMs + zoneMs) / stepMs) * stepMs;
    wallMs - zoneMs <= toMs + stepMs;
    wallMs += stepMs
  ) {
    const ms = wallMs - zoneMs
    const alignedMs = stepMs > HOUR ? wallMs - zoneOffsetMs(ms) : ms
    // The two offsets differ if the clocks change at this very time.
    times.push(zoneOffsetMs(alignedMs) < zoneOffsetMs(ms) ? ms : alignedMs)
  }
  return times.filter((ms) => ms >= fromMs && ms <= toMs)
}

/** Like `roundTimes`, but returns at least two times where it can, because a single label gives no scale. */
function labelledTimes(span: TimeSpan, count: number): ReturnType<typeof roundTimes> {
  const usual = roundTimes(span, count)
  // A label with an offset is about twice as wide.
  const round = usual.times.some(isRepeatedTime) ? roundTimes(span, count / 2) : usual
  if (round.times.length >= 2) return round
  const stepMs = steps.findLast((step) => step < round.stepMs && timesAtStep(span, step).length >= 2)
  if (stepMs === undefined) return round
  const times = timesAtStep(span, stepMs)
  return { stepMs, times: times.toSpliced(1, times.length - 2) }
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
      const { stepMs, times } = labelledTimes(span, count)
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
