import { isUtf8 } from 'node:buffer'
import { hourMs } from '../../../../core/time/lengths'
import type { TimeSpan } from '../../../../core/time/timeSpan'
import {
  codeOf,
  dimensionCodes,
  FIRST_INSIGNIFICANT,
  fromCode,
  ORIGIN_WATCH,
  opCodes,
  significanceCodes,
} from '../../../codes'
import type { ActivityBy, ClusterRef, StoreReader } from '../../../store'
import { blob, int, optional } from '../../engine/columns'
import { nextTurn } from '../../engine/readTurns'
import type { ReadParts } from '../changeColumns'
import { activityWidths, NO_LABEL } from '../write/activityWriter'

/**
 * Reads write activity from precomputed sums if the chart's step is a multiple of their bucket width, and otherwise
 * from the changes. Ranges are widened to whole steps, so that both methods give the same result. Rows from a resync
 * are not counted, because they record missed state and not a write at that time.
 */
export type ActivityReader = Pick<StoreReader, 'activity' | 'topWriters'>

/** How many rollup buckets, or revisions of changes, one statement reads. */
const bucketsPerBatch = 500
const revisionsPerBatch = 5_000n
const maxKeptRows = 100_000
/** For ranges longer than this, the top writers are summed from the 10-minute buckets. */
const maxFineRangeMs = 6 * 60 * 60 * 1000

type Tally = Record<'label' | 'startMs' | 'changes' | 'bytes' | 'meaningless', number>
type Series = Awaited<ReturnType<StoreReader['activity']>>['series'][number]
type Tallies = AsyncIterable<Tally[]>

export function createActivityReader({ statements, epochs, labels }: ReadParts): ActivityReader {
  const { dialect } = statements

  async function* rolledUp(
    cluster: ClusterRef,
    by: ActivityBy,
    width: number,
    range: TimeSpan,
    bucketMs: number,
  ): Tallies {
    const widthMs = width * 1000
    const dimension = codeOf<string>(dimensionCodes, by)
    const select = statements
      .select({
        label: int('label_id'),
        startMs: int(`bucket * ${widthMs} / ${bucketMs} * ${bucketMs} AS start_ms`),
        changes: int('sum(changes)'),
        bytes: int('sum(bytes)'),
        meaningless: int('sum(meaningless)'),
      })
      .from(`activity WHERE cluster_id = ? AND width = ? AND dimension = ? AND bucket >= ? AND bucket < ?
       GROUP BY label_id, start_ms`)
    const end = Math.ceil(range.toMs / widthMs)
    const start = Math.floor(range.fromMs / widthMs)
    if (end - start <= bucketsPerBatch)
      return yield await statements.together(select, cluster.id, width, dimension, start, end)
    const bounds = rollupBounds(cluster, width, dimension)
    if (bounds === null) return
    for (let at = Math.max(bounds.first, start); at < Math.min(end, bounds.last + 1); ) {
      const next = Math.min(end, at + bucketsPerBatch)
      yield select.all(cluster.id, width, dimension, at, next)
      at = next
      await nextTurn()
    }
  }

  function rollupBounds(cluster: ClusterRef, width: number, dimension: number) {
    const edge = (direction: 'ASC' | 'DESC') =>
      `(SELECT bucket FROM activity WHERE cluster_id = @id AND width = @width AND dimension = @dimension
        ORDER BY bucket ${direction} LIMIT 1)`
    const bounds = optional({ first: int(edge('ASC')), last: int(edge('DESC')) })
    return statements.selectExpressions(bounds).get({ id: cluster.id, width, dimension }) ?? null
  }

  async function* counted(
    cluster: ClusterRef,
    by: ActivityBy,
    range: TimeSpan,
    bucketMs: number,
    label = labelSql[by],
  ): Tallies {
    const select = statements
      .select({
        label: int(`${label} AS label`),
        startMs: int(`c.at_ms / ${bucketMs} * ${bucketMs} AS start_ms`),
        changes: int('count(*)'),
        bytes: int('sum(c.value_bytes)'),
        meaningless: int(`count(CASE WHEN c.significance >= ${FIRST_INSIGNIFICANT} THEN 1 END)`),
      })
      .from(`change AS c ${by === 'resource' || by === 'namespace' ? dialect.lookupJoin('key', 'k', 'k.id = c.key_id') : ''}
       WHERE c.epoch_id = ? AND c.revision >= ? AND c.revision <= ? AND c.origin = ${ORIGIN_WATCH} GROUP BY label, start_ms`)
    for (const epoch of epochs.all(cluster.id)) {
      const within = epochs.revisionsWithin(epoch, range.fromMs, range.toMs - 1)
      for (let from = within?.from ?? 0n; within !== null && from <= within.to; from += revisionsPerBatch) {
        const last = from + revisionsPerBatch - 1n
        yield select.all(epoch.id, from, last < within.to ? last : within.to)
        await nextTurn()
      }
    }
  }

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
      const width = by === 'key' ? undefined : activityWidths.findLast((seconds) => stepMs % (seconds * 1000) === 0)
      const tallies = (bucketMs: number, label?: string) =>
        width === undefined
          ? counted(cluster, by, range, bucketMs, label)
          : rolledUp(cluster, by, width, range, bucketMs)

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
      const ranked = [...totals].sort(([a, x], [b, y]) => y - x || a - b).map(([label]) => label)
      const points = new Map(ranked.slice(0, top).map((label) => [label, new Map<number, number>()]))
      const other = new Map<number, number>()
      const label = `CASE WHEN ${labelSql[by]} ${dialect.inLiterals([...points.keys()])} THEN ${labelSql[by]} ELSE ${OTHER_LABEL} END`
      for await (const rows of kept ?? tallies(stepMs, label)) {
        for (const row of rows) addTo(points.get(row.label) ?? other, row.startMs, row[metric])
      }
      const names = namesOf(by, [...points.keys()])
      const pruned = by === 'key' ? prunedKeys([...points.keys()]) : []
      const series: Series[] = [...points.values()].map((buckets, at) => ({
        label: names[at] ?? '',
        points: sorted(buckets),
        ...(pruned[at] && { isPruned: true }),
      }))
      if (other.size > 0) series.push({ label: null, points: sorted(other) })
      return { series, labels: ranked.length }
    },

    async topWriters(cluster, { by, fromMs, toMs, limit, keptOnly }) {
      const range = { fromMs, toMs }
      const isAligned = fromMs % 600_000 === 0 && toMs % 600_000 === 0
      const width = isAligned || toMs - fromMs > maxFineRangeMs ? 600 : 10
      const sums = new Map<number, { changes: number; bytes: number; meaningless: number }>()
      // Only the totals are needed, so a single bucket covers the range.
      const tallies =
        by === 'key' || keptOnly
          ? counted(cluster, by, range, singleBucketMs)
          : rolledUp(cluster, by, width, range, singleBucketMs)
      for await (const rows of tallies)
        for (const row of rows) {
          const sum = sums.get(row.label) ?? { changes: 0, bytes: 0, meaningless: 0 }
          sum.changes += row.changes
          sum.bytes += row.bytes
          sum.meaningless += row.meaningless
          sums.set(row.label, sum)
        }
      const topLabels = [...sums]
        .sort(([a, x], [b, y]) => y.bytes - x.bytes || y.changes - x.changes || a - b)
        .slice(0, limit)
      const ids = topLabels.map(([id]) => id)
      const names = namesOf(by, ids)
      return topLabels.map(([, sum], at) => ({ label: names[at] ?? '', ...sum }))
    },
  }
}

/** Collects everything outside the top labels. No real label has this ID. */
const OTHER_LABEL = -1

/** A bucket width that is larger than any range. */
const singleBucketMs = 10_000_000_000_000

const labelSql: Readonly<Record<ActivityBy, string>> = {
  resource: `coalesce(k.resource_id, ${NO_LABEL})`,
  namespace: `coalesce(k.namespace_id, ${NO_LABEL})`,
  manager: `coalesce(c.manager_id, ${NO_LABEL})`,
  op: 'c.op',
  significance: 'c.significance',
  key: 'c.key_id',
}

function addTo(sums: Map<number, number>, at: number, amount: number): void {
  sums.set(at, (sums.get(at) ?? 0) + amount)
}

function sorted(points: Map<number, number>): [number, number][] {
  return [...points].sort(([a], [b]) => a - b)
}

function keyText(key: Buffer): string {
  return isUtf8(key) ? key.toString('utf8') : `base64:${key.toString('base64')}`
}
