import { isUtf8 } from 'node:buffer'
import { hourMs } from '../../../../core/time/lengths'
import { fromCode, opCodes, significanceCodes } from '../../../codes'
import type { ActivityBy, StoreReader } from '../../../store'
import { blob, int } from '../../engine/columns'
import type { ReadParts } from '../changeColumns'
import { addTallies, type Tally } from '../sums/periodSums'
import { activityWidths, NO_LABEL } from '../write/activityWriter'
import { createTallyReader, labelSql, singleBucketMs } from './tallyReader'

/**
 * Reads write activity from precomputed sums if the chart's step is a multiple of their bucket width, and otherwise
 * from the changes. The sums of hours and days replace both where they exist. Ranges are widened to whole steps, so
 * that all methods give the same result. Rows from a resync are not counted, because they record missed state and not a
 * write at that time.
 */
export type ActivityReader = Pick<StoreReader, 'activity' | 'topWriters'>

const maxKeptRows = 100_000
/** For ranges longer than this, the top writers are summed from the 10-minute buckets. */
const maxFineRangeMs = 6 * 60 * 60 * 1000

type Series = Awaited<ReturnType<StoreReader['activity']>>['series'][number]

export function createActivityReader({ statements, epochs, labels }: ReadParts): ActivityReader {
  const { dialect } = statements
  const read = createTallyReader({ statements, epochs })

  function namesOf(by: ActivityBy, ids: readonly number[]): string[] {
    if (by === 'op') return ids.map((id) => fromCode(opCodes, id))
    if (by === 'significance') return ids.map((id) => fromCode(significanceCodes, id))
    if (by !== 'key') return ids.map((id) => (id === NO_LABEL ? '' : (labels.textOf(id) ?? '')))
    const select = statements.select(blob('key')).from('key WHERE id = ?')
    return statements.each(ids, (id) => [select, id]).map(([key]) => (key === undefined ? '' : keyText(key)))
  }

  function prunedKeys(ids: readonly number[]): boolean[] {
    const select = statements.select(int('1')).from('removed WHERE key_id = ? LIMIT 1')
    return statements.each(ids, (id) => [select, id]).map((rows) => rows.length > 0)
  }

  return {
    async activity(cluster, { metric, by, fromMs, toMs, stepMs, top }) {
      const range = { fromMs: Math.floor(fromMs / stepMs) * stepMs, toMs: Math.ceil(toMs / stepMs) * stepMs }
      const width = activityWidths.findLast((seconds) => stepMs % (seconds * 1000) === 0)
      const tallies = (bucketMs: number, label?: string) =>
        by === 'key' || width === undefined
          ? read.kept(cluster, by, range, bucketMs, label)
          : read.written(cluster, by, width, range, bucketMs)

      // The first pass ranks the labels. The second fills buckets only for the top labels, which bounds memory use.
      const totals = new Map<number, number>()
      // With few labels, or a step that is longer than most keys live, the rows of the first pass can serve both.
      const isSparse = by === 'key' ? stepMs >= hourMs : by !== 'namespace'
      let kept: Tally[][] | null = isSparse ? [] : null
      let rowCount = 0
      for await (const rows of tallies(isSparse ? stepMs : singleBucketMs)) {
        rowCount += rows.length
        if (rowCount > maxKeptRows) kept = null
        kept?.push(rows)
        for (const row of rows) addTo(totals, row.label, row[metric])
      }
      if (totals.size === 0) return { series: [], labels: 0 }
      const ranked = firstOf(totals, top, (a, b) => b[1] - a[1] || a[0] - b[0])
      const points = new Map(ranked.map(([label]) => [label, new Map<number, number>()]))
      // Buckets are numbered, because a Map finds a small integer much faster than a time.
      const other = new Map<number, number>()
      const label = `CASE WHEN ${labelSql[by]} ${dialect.inLiterals([...points.keys()])} THEN ${labelSql[by]} ELSE ${OTHER_LABEL} END`
      for await (const rows of kept ?? tallies(stepMs, label)) {
        for (const row of rows)
          addTo(points.get(row.label) ?? other, (row.startMs - range.fromMs) / stepMs, row[metric])
      }
      const sorted = (buckets: Map<number, number>) =>
        [...buckets].sort(([a], [b]) => a - b).map(([at, sum]): [number, number] => [range.fromMs + at * stepMs, sum])
      const names = namesOf(by, [...points.keys()])
      const pruned = by === 'key' ? prunedKeys([...points.keys()]) : []
      const series: Series[] = [...points.values()].map((buckets, at) => ({
        label: names[at] ?? '',
        points: sorted(buckets),
        ...(pruned[at] && { isPruned: true }),
      }))
      if (other.size > 0) series.push({ label: null, points: sorted(other) })
      return { series, labels: totals.size }
    },

    async topWriters(cluster, { by, fromMs, toMs, limit, keptOnly }) {
      const range = { fromMs, toMs }
      const isAligned = fromMs % 600_000 === 0 && toMs % 600_000 === 0
      const width = isAligned || toMs - fromMs > maxFineRangeMs ? 600 : 10
      const sums = new Map<number, Tally>()
      // Only the totals are needed, so a single bucket covers the range.
      const tallies =
        by === 'key' || keptOnly
          ? read.kept(cluster, by, range, singleBucketMs)
          : read.written(cluster, by, width, range, singleBucketMs)
      for await (const rows of tallies) addTallies(sums, rows)
      const top = firstOf(
        sums.values(),
        limit,
        (a, b) => b.bytes - a.bytes || b.changes - a.changes || a.label - b.label,
      )
      const names = namesOf(
        by,
        top.map(({ label }) => label),
      )
      return top.map(({ changes, bytes, meaningless }, at) => ({ label: names[at] ?? '', changes, bytes, meaningless }))
    },
  }
}

/** Collects everything outside the top labels. No real label has this ID. */
const OTHER_LABEL = -1

/** The first `count` items in this order. It sorts few of them, because a range can have millions of keys. */
function firstOf<T>(items: Iterable<T>, count: number, compare: (a: T, b: T) => number): T[] {
  let first: T[] = []
  let last: T | undefined
  for (const item of items) {
    if (last !== undefined && compare(item, last) > 0) continue
    if (first.push(item) < 2 * count) continue
    first = first.sort(compare).slice(0, count)
    last = first.at(-1)
  }
  return first.sort(compare).slice(0, count)
}

function addTo(sums: Map<number, number>, at: number, amount: number): void {
  sums.set(at, (sums.get(at) ?? 0) + amount)
}

function keyText(key: Buffer): string {
  return isUtf8(key) ? key.toString('utf8') : `base64:${key.toString('base64')}`
}
