import { isUtf8 } from 'node:buffer'
import { hourMs } from '../../../../core/time/lengths'
import type { TimeSpan } from '../../../../core/time/timeSpan'
import { fromCode, opCodes, significanceCodes } from '../../../codes'
import type { ActivityBy, ClusterRef, CountQuery, StoreReader } from '../../../store'
import { blob, int } from '../../engine/columns'
import type { ReadParts } from '../changeColumns'
import { addTallies, type Tally } from '../sums/periodSums'
import { NO_LABEL } from '../write/activityWriter'
import { createKeySegments } from './keySegments'
import { type KeyLabels, keyTallies } from './keyTallies'
import { spreadTallies } from './spreadTallies'
import { createTallyReader, singleBucketMs } from './tallyReader'

/**
 * Counts the writes of exactly the given range, from precomputed sums where they fit, and otherwise from the changes or their blocks.
 * Rows from a resync are not counted, because they record missed state and not a write at that time.
 */
export type ActivityReader = Pick<StoreReader, 'activity' | 'topWriters'>

const maxKeptRows = 100_000

type Series = Awaited<ReturnType<StoreReader['activity']>>['series'][number]

export function createActivityReader({ statements, epochs, labels }: ReadParts): ActivityReader {
  const written = createTallyReader({ statements, epochs })

  /** `ofKeys` may merge the keys that the caller does not need. */
  function counter(cluster: ClusterRef, query: CountQuery) {
    const { by, prefix = new Uint8Array() } = query
    const { segments, labelsOf: ofSegments } = createKeySegments(statements, prefix)
    const count = (part: TimeSpan, bucketMs: number, ofKeys: KeyLabels) =>
      by === 'prefix' || by === 'key'
        ? keyTallies({ statements, epochs, labels }, cluster, part, bucketMs, by === 'key' ? ofKeys : ofSegments)
        : written(cluster, by, part, bucketMs)
    return {
      tallies: (bucketMs: number, ofKeys: KeyLabels = (ids) => ids) =>
        spreadTallies((part, widthMs) => count(part, widthMs, ofKeys), query, bucketMs),
      namesOf: (ids: readonly number[]) =>
        by === 'prefix' ? ids.map((id) => keyText(segments[id] ?? Buffer.alloc(0))) : labelsOf(by, ids),
    }
  }

  function labelsOf(by: ActivityBy, ids: readonly number[]): string[] {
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
    async activity(cluster, query) {
      const { metric, by, stepMs, top } = query
      const { tallies, namesOf } = counter(cluster, query)
      const firstMs = Math.floor(query.fromMs / stepMs) * stepMs

      // The first pass ranks the labels. The second fills buckets only for the top labels, which bounds memory use.
      const totals = new Map<number, number>()
      // With few labels, or a step that is longer than most keys live, the rows of the first pass can serve both.
      const isSparse = by === 'key' || by === 'prefix' ? stepMs >= hourMs : by !== 'namespace'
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
      const ofKeys: KeyLabels = (ids) => Array.from(ids, (id) => (points.has(id) ? id : OTHER_LABEL))
      for await (const rows of kept ?? tallies(stepMs, ofKeys)) {
        for (const row of rows) addTo(points.get(row.label) ?? other, (row.startMs - firstMs) / stepMs, row[metric])
      }
      const sorted = (buckets: Map<number, number>) =>
        [...buckets].sort(([a], [b]) => a - b).map(([at, sum]): [number, number] => [firstMs + at * stepMs, sum])
      const names = namesOf([...points.keys()])
      const pruned = by === 'key' ? prunedKeys([...points.keys()]) : []
      const series: Series[] = [...points.values()].map((buckets, at) => ({
        label: names[at] ?? '',
        points: sorted(buckets),
        ...(pruned[at] && { isPruned: true }),
      }))
      if (other.size > 0) series.push({ label: null, points: sorted(other) })
      return { series, labels: totals.size }
    },

    async topWriters(cluster, query) {
      const { limit } = query
      const { tallies, namesOf } = counter(cluster, query)
      const sums = new Map<number, Tally>()
      // Only the totals are needed, so a single bucket covers the range.
      for await (const rows of tallies(singleBucketMs)) addTallies(sums, rows)
      const top = firstOf(
        sums.values(),
        limit,
        (a, b) => b.bytes - a.bytes || b.changes - a.changes || a.label - b.label,
      )
      const names = namesOf(top.map(({ label }) => label))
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
