import { intersect, lengthOf, type TimeSpan } from '../../../../core/time/timeSpan'
import type { CountQuery } from '../../../store'
import { addTallies, type Tally } from '../sums/periodSums'
import { singleBucketMs, type Tallies } from './tallyReader'

/**
 * Where a label's count is rounded up. With one point for all labels, the keys that were written once would form a burst
 * in the middle of the interval. Steps of the golden ratio place consecutive labels evenly.
 */
const phaseOf = (label: number) => (0.5 + (Math.abs(label) * (Math.sqrt(5) - 1)) / 2) % 1

/**
 * Counts a range in which some writes were not observed. They are stored at the time of their receipt, so each of the
 * `spread` intervals is counted as a whole, and divided evenly over its length. The intervals are disjoint and in order.
 */
export async function* spreadTallies(
  count: (part: TimeSpan, bucketMs: number) => Tallies,
  range: Pick<CountQuery, 'fromMs' | 'toMs' | 'spread'>,
  bucketMs: number,
): Tallies {
  let doneMs = range.fromMs
  for (const interval of range.spread ?? []) {
    const shown = intersect(interval, range)
    if (lengthOf(shown) <= 0) continue
    if (doneMs < shown.fromMs) yield* count({ fromMs: doneMs, toMs: shown.fromMs }, bucketMs)
    doneMs = shown.toMs
    if (interval.isLeftOut) continue
    const totals = new Map<number, Tally>()
    for await (const rows of count(interval, singleBucketMs)) addTallies(totals, rows)
    for (let startMs = Math.floor(shown.fromMs / bucketMs) * bucketMs; startMs < shown.toMs; startMs += bucketMs) {
      const bucket = intersect({ fromMs: startMs, toMs: startMs + bucketMs }, shown)
      const partAt = (ms: number) => (ms - interval.fromMs) / lengthOf(interval)
      yield [...totals.values()].flatMap(({ label, changes, bytes, meaningless }) => {
        // Rounding the running total keeps every count whole, and their sum exact. The bytes go with their writes.
        const until = (ms: number) => Math.floor(changes * partAt(ms) + phaseOf(label))
        const from = until(bucket.fromMs)
        const to = until(bucket.toMs)
        if (from === to) return []
        const share = (total: number) => Math.round((total * to) / changes) - Math.round((total * from) / changes)
        return { label, startMs, changes: to - from, bytes: share(bytes), meaningless: share(meaningless) }
      })
    }
  }
  if (doneMs < range.toMs) yield* count({ fromMs: doneMs, toMs: range.toMs }, bucketMs)
}
