import type { RetentionHorizon } from '../../contract'
import { bucketsOf, type TimeGrid } from '../common/timeGrid'

/** The buckets without a point had no writes. The label of the remaining keys is null. */
interface Counts<Value> {
  readonly label: string | null
  readonly points: readonly (readonly [ms: number, value: Value])[]
  readonly isPruned?: true
}

/**
 * Corrects counts by key, which come from the kept changes, with the totals that outlive them. In a bucket that lost
 * changes, only the writes of a key that was never pruned are known. The other keys are null there, and the rest of
 * the total goes to the remaining keys. Without `totals`, every bucket up to the horizon may have lost changes.
 */
export function withPrunedKeys(
  series: readonly Counts<number>[],
  totals: readonly Counts<number>[] | null,
  grid: TimeGrid,
  horizons: readonly RetentionHorizon[],
): Counts<number | null>[] {
  const horizonMs = Math.max(...horizons.map(({ at }) => Date.parse(at)))
  const kept = sumsOf(series)
  const written = sumsOf(totals ?? [])
  const incomplete = [...bucketsOf(grid)].filter(
    (ms) => ms <= horizonMs && (totals === null || (written.get(ms) ?? 0) > (kept.get(ms) ?? 0)),
  )
  const keys = series
    .filter(({ label }) => label !== null)
    .map(({ label, points, isPruned }) => {
      const values = new Map<number, number | null>(points)
      for (const ms of incomplete) if (isPruned || !values.has(ms)) values.set(ms, null)
      return { label, points: [...values] }
    })
  const named = sumsOf(keys)
  const rest = new Map<number, number | null>(series.find(({ label }) => label === null)?.points)
  if (totals === null && rest.size === 0) return keys
  for (const ms of incomplete) rest.set(ms, totals === null ? null : (written.get(ms) ?? 0) - (named.get(ms) ?? 0))
  return rest.size === 0 ? keys : [...keys, { label: null, points: [...rest] }]
}

function sumsOf(series: readonly Counts<number | null>[]): Map<number, number> {
  const sums = new Map<number, number>()
  for (const [ms, value] of series.flatMap(({ points }) => points)) sums.set(ms, (sums.get(ms) ?? 0) + (value ?? 0))
  return sums
}
