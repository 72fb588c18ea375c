import type { LeaderChange, SeriesResponse } from '@/lib/contract'
import type { TimeSpan } from '@/lib/core/time/timeSpan'
import { maxPoints } from '../prepareMemberSeries'

/** Compares metrics in the two minutes around a leader change with their baseline. */

const AROUND_MS = 60_000
const BASELINE_MS = 30 * 60_000
/** The baseline ends this long before the `around` window starts, in case the problem began before that window. */
const BASELINE_MARGIN_MS = 30_000

export interface ComparisonWindows {
  readonly atMs: number
  readonly usual: TimeSpan
  readonly around: TimeSpan
  /** Covers `usual` (the baseline) and `around`, so that one request fetches both. */
  readonly whole: TimeSpan
}

export function comparisonWindows(change: Pick<LeaderChange, 'at'>): ComparisonWindows {
  const atMs = Date.parse(change.at)
  const around = { fromMs: atMs - AROUND_MS, toMs: atMs + AROUND_MS }
  const usual = { fromMs: around.fromMs - BASELINE_MARGIN_MS - BASELINE_MS, toMs: around.fromMs - BASELINE_MARGIN_MS }
  return { atMs, usual, around, whole: { fromMs: usual.fromMs, toMs: around.toMs } }
}

type Point = readonly [ms: number, value: number | null]

export type ComparedMetric = 'fsync' | 'roundTrip' | 'pending' | 'cpu' | 'changes'

export interface ComparedRow {
  readonly metric: ComparedMetric
  readonly label: string
  /** The unit as the API names it. */
  readonly unit: string
  /** The median of the preceding half hour, or the maximum for `pending`. Null if it was not measured. */
  readonly usual: number | null
  /** The maximum in the two minutes around the change. */
  readonly around: number | null
  readonly tone: 'warn' | 'critical' | undefined
}

interface Rule {
  readonly label: string
  readonly unit: string
  readonly usual: 'median' | 'highest'
  /** A value below this floor is never highlighted, even if it is far above the baseline. */
  readonly floor: number
  /** Values at or above this threshold are highlighted as critical. etcd's own alert uses the same threshold. */
  readonly critical?: number
}

/** The latency floor of 10 ms is etcd's recommendation for disks. The CPU floor is close to one full core. */
const rules: Readonly<Record<ComparedMetric, Rule>> = {
  fsync: { label: 'WAL fsync p99', unit: 'seconds', usual: 'median', floor: 0.01, critical: 0.5 },
  roundTrip: { label: 'Round trip to it, p99', unit: 'seconds', usual: 'median', floor: 0.01, critical: 0.15 },
  pending: { label: 'Proposals pending, max', unit: 'count', usual: 'highest', floor: 10 },
  cpu: { label: 'CPU, of one core', unit: 'ratio', usual: 'median', floor: 0.8 },
  changes: { label: 'Changes/s', unit: '1/s', usual: 'median', floor: 50 },
}

/** A value is highlighted if it is at least this many times its baseline. */
const WARN_FACTOR = 2

export function prepareComparison(
  points: Readonly<Record<ComparedMetric, readonly Point[]>>,
  windows: ComparisonWindows,
): readonly ComparedRow[] {
  const metrics: readonly ComparedMetric[] = ['fsync', 'roundTrip', 'pending', 'cpu', 'changes']
  return metrics.map((metric) => {
    const rule = rules[metric]
    const before = within(points[metric], windows.usual)
    const during = within(points[metric], windows.around)
    const usual = rule.usual === 'median' ? median(before) : highest(before)
    const around = highest(during)
    return { metric, label: rule.label, unit: rule.unit, usual, around, tone: toneOf(rule, usual, around) }
  })
}

function toneOf(rule: Rule, usual: number | null, around: number | null): ComparedRow['tone'] {
  if (around === null || around < rule.floor) return undefined
  if (rule.critical !== undefined && around >= rule.critical) return 'critical'
  return usual !== null && around >= usual * WARN_FACTOR ? 'warn' : undefined
}

function within(points: readonly Point[], span: TimeSpan): readonly number[] {
  return points.flatMap(([ms, value]) => (value !== null && ms >= span.fromMs && ms < span.toMs ? [value] : []))
}

const highest = (values: readonly number[]) => (values.length === 0 ? null : Math.max(...values))

function median(values: readonly number[]): number | null {
  const sorted = [...values].sort((a, b) => a - b)
  const middle = sorted[Math.floor(sorted.length / 2)]
  return middle ?? null
}

/** Returns the maximum over one member's series at each time, or over all members if `memberId` is null. */
export function memberPoints(response: SeriesResponse | undefined, memberId: string | null): readonly Point[] {
  const own = response?.series.filter(({ labels }) => memberId === null || labels.member_id === memberId) ?? []
  return maxPoints(own.map(({ points }) => points))
}
