import { dayMs, hourMs } from '@/lib/core/time/lengths'
import { codeOf, dimensionCodes } from '../../../codes'
import type { ClusterRef, Ownership } from '../../../store'
import { createEpochReader } from '../../clusters/epochReader'
import type { OwnershipTable } from '../../clusters/ownership'
import { blob, int } from '../../engine/columns'
import type { Insert, Statements } from '../../engine/statements'
import type { SweepOptions } from '../../retention/sweepValues'
import { coarseWidth } from '../write/activityWriter'
import { addTallies, allDimensionsSql, decodeCounts, encodeCounts, type Tally } from './periodSums'

interface Parts {
  readonly statements: Statements
  readonly owners: OwnershipTable
  readonly write: <T>(work: () => T, scope?: ClusterRef) => T
}

const sumRows: Insert = { table: 'period_sum', columns: ['cluster_id', 'width_ms', 'dimension', 'end_ms', 'counts'] }
const coarseMs = coarseWidth * 1000
/** A step is a transaction. */
const stepsPerPause = 24
/** A run ends after about this many steps, because other clusters wait for their pruning. The next run continues. */
const stepsPerRun = 100 * stepsPerPause
/** A period has a row for every dimension or for none. This one has the smallest rows. */
const operations = codeOf(dimensionCodes, 'op')

/**
 * Stores the missing sums of closed hours and days, newest first. It skips days without writes, which cost readers
 * nothing. Retention must not run at the same time.
 */
export async function sumPeriods(
  { statements, owners, write }: Parts,
  cluster: ClusterRef,
  ownership: Ownership,
  { pause, signal }: SweepOptions,
): Promise<void> {
  const epochs = createEpochReader(statements)
  const newest = epochs.all(cluster.id).at(-1)
  if (newest?.lastMs == null) return
  const closedMs = Math.floor(newest.lastMs / hourMs) * hourMs
  const insert = statements.inserter(sumRows)
  let steps = 0
  const endStep = async () => ++steps % stepsPerPause === 0 && (await pause())

  function storedEnds(widthMs: number, fromMs: number, toMs: number): Set<number> {
    const select = statements
      .select(int('end_ms'))
      .from('period_sum WHERE cluster_id = ? AND width_ms = ? AND dimension = ? AND end_ms > ? AND end_ms <= ?')
    return new Set(select.all(cluster.id, widthMs, operations, fromMs, toMs))
  }

  /** `rowsOf` returns the tallies of each dimension, or null to store nothing. */
  function store(widthMs: number, endMs: number, rowsOf: () => readonly Iterable<Tally>[] | null): void {
    write(() => {
      owners.check(cluster.id, ownership)
      // A new epoch can have written to the period since it was counted, and a failover can have reopened it.
      const latest = epochs.all(cluster.id).at(-1)
      if (latest?.id !== newest?.id || (latest?.lastMs ?? 0) < endMs) return
      for (const [dimension, rows] of rowsOf()?.entries() ?? [])
        insert([cluster.id, widthMs, dimension, endMs, encodeCounts(addTallies(new Map(), rows))])
    }, cluster)
  }

  const sumHour = (fromMs: number) =>
    store(hourMs, fromMs + hourMs, () => {
      const written = statements
        .select({
          dimension: int,
          tally: { label: int('label_id'), startMs: int('0'), changes: int, bytes: int, meaningless: int },
        })
        .from(`activity WHERE cluster_id = ? AND width = ? AND ${allDimensionsSql} AND bucket >= ? AND bucket < ?`)
        .all(cluster.id, coarseWidth, fromMs / coarseMs, (fromMs + hourMs) / coarseMs)
      return dimensionCodes.map((_, code) =>
        written.flatMap(({ dimension, tally }) => (dimension === code ? tally : [])),
      )
    })

  const sumDay = (fromMs: number) =>
    store(dayMs, fromMs + dayMs, () => {
      const hours = statements
        .select({ dimension: int, counts: blob })
        .from(`period_sum WHERE cluster_id = ? AND width_ms = ? AND ${allDimensionsSql} AND end_ms > ? AND end_ms <= ?`)
        .all(cluster.id, hourMs, fromMs, fromMs + dayMs)
      if (hours.length < (dimensionCodes.length * dayMs) / hourMs) return null
      return dimensionCodes.map(function* (_, code) {
        for (const { dimension, counts } of hours) if (dimension === code) yield* decodeCounts(counts, fromMs)
      })
    })

  const lastWriteBefore = statements
    .select(int(`bucket * ${coarseMs}`))
    .from('activity WHERE cluster_id = ? AND width = ? AND dimension = ? AND bucket < ? ORDER BY bucket DESC LIMIT 1')
  // The cleanup is removing the counts before this time.
  const oldestMs =
    statements.select(int.orNull('max(derived_from_ms)')).from('epoch WHERE cluster_id = ?').get(cluster.id) ?? 0
  const summedDays = storedEnds(dayMs, oldestMs, closedMs)
  for (let beforeMs = closedMs; !signal.aborted;) {
    while (summedDays.has(beforeMs)) beforeMs -= dayMs
    const writtenMs = lastWriteBefore.get(cluster.id, coarseWidth, operations, beforeMs / coarseMs)
    if (writtenMs === undefined) return
    const fromMs = Math.floor(writtenMs / dayMs) * dayMs
    if (fromMs < oldestMs) return
    beforeMs = fromMs
    if (summedDays.has(fromMs + dayMs)) continue
    const toMs = Math.min(fromMs + dayMs, closedMs)
    const summedHours = storedEnds(hourMs, fromMs, toMs)
    for (let endMs = toMs; endMs > fromMs && !signal.aborted; endMs -= hourMs) {
      if (summedHours.has(endMs)) continue
      if (steps >= stepsPerRun) return
      sumHour(endMs - hourMs)
      await endStep()
    }
    if (toMs === fromMs + dayMs && !signal.aborted) sumDay(fromMs)
  }
}
