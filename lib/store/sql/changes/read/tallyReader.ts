import { minBigInt } from '@/lib/core/int64'
import type { TimeSpan } from '../../../../core/time/timeSpan'
import { codeOf, dimensionCodes, FIRST_INSIGNIFICANT, ORIGIN_WATCH } from '../../../codes'
import type { ActivityBy, ClusterRef } from '../../../store'
import { blob, int, optional } from '../../engine/columns'
import { nextTurn } from '../../engine/readTurns'
import type { ReadParts } from '../changeColumns'
import { decodeCounts, periodWidthsMs, type Tally } from '../sums/periodSums'
import { activityWidths, coarseWidth, NO_LABEL } from '../write/activityWriter'

/** Reads counts by label and bucket, in batches. A label can have several rows for one bucket. */

/** How many rollup buckets, revisions of changes, or periods one statement reads. */
const bucketsPerBatch = 500
const revisionsPerBatch = 5_000n
const periodsPerBatch = 1_200

export type Tallies = AsyncIterable<Tally[]>

/** A bucket width that is larger than any range. */
export const singleBucketMs = 10_000_000_000_000

type Dimension = Exclude<ActivityBy, 'key'>

const labelSql: Readonly<Record<Dimension, string>> = {
  resource: `coalesce(k.resource_id, ${NO_LABEL})`,
  namespace: `coalesce(k.namespace_id, ${NO_LABEL})`,
  manager: `coalesce(c.manager_id, ${NO_LABEL})`,
  op: 'c.op',
  significance: 'c.significance',
}

export function createTallyReader({ statements, epochs }: Pick<ReadParts, 'statements' | 'epochs'>) {
  const { dialect } = statements

  async function* rolledUp(
    cluster: ClusterRef,
    by: Dimension,
    width: number,
    range: TimeSpan,
    bucketMs: number,
  ): Tallies {
    const widthMs = width * 1000
    const dimension = codeOf(dimensionCodes, by)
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
    for (let at = Math.max(bounds.first, start); at < Math.min(end, bounds.last + 1);) {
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

  async function* counted(cluster: ClusterRef, by: Dimension, range: TimeSpan, bucketMs: number): Tallies {
    const select = statements
      .select({
        label: int(`${labelSql[by]} AS label`),
        startMs: int(`c.at_ms / ${bucketMs} * ${bucketMs} AS start_ms`),
        changes: int('count(*)'),
        bytes: int('sum(c.value_bytes)'),
        meaningless: int(`count(CASE WHEN c.significance >= ${FIRST_INSIGNIFICANT} THEN 1 END)`),
      })
      .from(`change AS c ${by === 'resource' || by === 'namespace' ? dialect.lookupJoin('key', 'k', 'k.id = c.key_id') : ''}
       WHERE c.epoch_id = ? AND c.revision >= ? AND c.revision <= ? AND c.origin = ${ORIGIN_WATCH} GROUP BY label, start_ms`)
    for (const epoch of epochs.all(cluster.id)) {
      const within = epochs.revisionsWithin(epoch, range.fromMs, range.toMs - 1)
      for (let from = within?.from; within !== null && from !== undefined;) {
        const last = minBigInt(from + revisionsPerBatch - 1n, within.to)
        yield select.all(epoch.id, from, last)
        await nextTurn()
        // A restore can skip a billion revisions.
        from = last < within.to ? epochs.nextRevision(epoch, last, within.to) : undefined
      }
    }
  }

  /** Covers the range with the widest stored periods that fit into its buckets. `countRest` counts what they leave. */
  async function* summed(
    cluster: ClusterRef,
    dimension: Dimension,
    range: TimeSpan,
    bucketMs: number,
    countRest: (part: TimeSpan) => Tallies,
    widthsMs: readonly number[] = periodWidthsMs.filter((ms) => bucketMs === singleBucketMs || bucketMs % ms === 0),
  ): Tallies {
    const [widthMs, ...narrower] = widthsMs
    if (widthMs === undefined) return yield* countRest(range)
    const between = (fromMs: number, toMs: number) =>
      fromMs < toMs ? summed(cluster, dimension, { fromMs, toMs }, bucketMs, countRest, narrower) : []
    const select = statements
      .select({ endMs: int, counts: blob })
      .from(`period_sum WHERE cluster_id = ? AND width_ms = ? AND dimension = ? AND end_ms >= ? AND end_ms <= ?
        ORDER BY end_ms LIMIT ${periodsPerBatch}`)
    const lastEndMs = Math.floor(range.toMs / widthMs) * widthMs
    let doneMs = range.fromMs
    while (doneMs + widthMs <= lastEndMs) {
      const periods = select.all(
        cluster.id,
        widthMs,
        codeOf(dimensionCodes, dimension),
        Math.ceil(doneMs) + widthMs,
        lastEndMs,
      )
      for (const { endMs, counts } of periods) {
        const startMs = endMs - widthMs
        if (doneMs < startMs) yield* between(doneMs, startMs)
        yield decodeCounts(counts, Math.floor(startMs / bucketMs) * bucketMs)
        doneMs = endMs
      }
      if (periods.length < periodsPerBatch) break
      await nextTurn()
    }
    yield* between(doneMs, range.toMs)
  }

  /** Reads the widest totals that fit into the buckets, and finer data at the edges. Totals outlive the changes. */
  async function* written(
    cluster: ClusterRef,
    by: Dimension,
    range: TimeSpan,
    bucketMs: number,
    widths = activityWidths.filter((seconds) => bucketMs === singleBucketMs || bucketMs % (seconds * 1000) === 0),
  ): Tallies {
    if (range.fromMs >= range.toMs) return
    const width = widths.at(-1)
    if (width === undefined) return yield* counted(cluster, by, range, bucketMs)
    const finer = (fromMs: number, toMs: number) =>
      written(cluster, by, { fromMs, toMs }, bucketMs, widths.slice(0, -1))
    const widthMs = width * 1000
    const whole = {
      fromMs: Math.ceil(range.fromMs / widthMs) * widthMs,
      toMs: Math.floor(range.toMs / widthMs) * widthMs,
    }
    if (whole.fromMs >= whole.toMs) return yield* finer(range.fromMs, range.toMs)
    const read = (part: TimeSpan) => rolledUp(cluster, by, width, part, bucketMs)
    // A shorter range takes one statement, which all clusters can share.
    const isLong = width === coarseWidth && whole.toMs - whole.fromMs > bucketsPerBatch * widthMs
    yield* finer(range.fromMs, whole.fromMs)
    yield* isLong ? summed(cluster, by, whole, bucketMs, read) : read(whole)
    yield* finer(whole.toMs, range.toMs)
  }

  return written
}
