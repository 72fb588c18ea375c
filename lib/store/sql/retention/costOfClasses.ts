import type { RetentionClass } from '@/lib/contract'
import { maxBigInt } from '@/lib/core/int64'
import {
  CLASS_CONFIGURATION,
  classCodes,
  eventsResource,
  FIRST_INSIGNIFICANT,
  NAMED_HEARTBEAT,
  OP_DELETE,
} from '../../codes'
import type { ClassCost, Cutoffs } from '../../interfaces/retention'
import type { ClusterRef } from '../../store'
import { changeOfKeyAt } from '../changes/changeColumns'
import { existingKeys } from '../changes/existingKeys'
import { createEpochReader, type EpochBounds } from '../clusters/epochReader'
import { flag, int, int64 } from '../engine/columns'
import { nextTurn } from '../engine/readTurns'
import type { Statements } from '../engine/statements'
import { type ClassCount, createClassCounts, noCounts } from './classCounts'
import { classCodeOf, eventsLabel, isEditSql } from './horizons'
import { rowBytes, sampledSizes } from './storedSizes'

/**
 * Computes the size of each retention class and what the cutoffs would free. It yields between batches.
 * Counts are exact, and bytes are extrapolated from a sample. Changes that are still current at a cutoff are not freed.
 */

const keysPerBatch = 2_000

interface Tally {
  changes: number
  freed: number
  oldestMs: number | null
  sampled: number
  sampledBytes: number
}

/** One pass over an epoch. `limits` and `tallies` are indexed by class code. `events` is the label ID of Events. */
interface Scan {
  readonly statements: Statements
  readonly cluster: ClusterRef
  readonly epoch: EpochBounds
  readonly events: number
  readonly limits: readonly (bigint | null)[]
  readonly tallies: readonly Tally[]
  readonly signal: AbortSignal | undefined
}

export type CostOfClasses = Readonly<Record<RetentionClass, ClassCost>>

export async function costOfClasses(
  statements: Statements,
  cluster: ClusterRef,
  cutoffs: Cutoffs | null,
  signal?: AbortSignal,
): Promise<CostOfClasses> {
  const tallies = classCodes.map((): Tally => ({ changes: 0, freed: 0, oldestMs: null, sampled: 0, sampledBytes: 0 }))
  const epochs = createEpochReader(statements)
  const events = eventsLabel(statements)
  for (const epoch of epochs.all(cluster.id)) {
    const limits = classCodes.map((name) => {
      const cutoffMs = cutoffs?.[name] ?? null
      return cutoffMs === null ? null : epochs.revisionAt(epoch, cutoffMs)
    })
    const scan: Scan = { statements, cluster, epoch, events, limits, tallies, signal }
    await countExpired(scan, await countChanges(scan))
    if (limits.some((limit) => limit !== null)) await subtractCurrent(scan)
    await subtractBeforeEdits(scan)
    await sampleBytes(scan)
  }
  const costs = classCodes.map((name, at) => [name, costOf(tallies[at])] as const)
  return Object.fromEntries(costs) as Record<RetentionClass, ClassCost>
}

function costOf(tally: Tally | undefined): ClassCost {
  if (tally === undefined) return { changes: 0, bytes: 0, oldestMs: null, freed: { changes: 0, bytes: 0 } }
  const each = tally.sampled === 0 ? rowBytes : tally.sampledBytes / tally.sampled
  const freed = Math.max(0, tally.freed)
  return {
    changes: tally.changes,
    bytes: Math.round(tally.changes * each),
    oldestMs: tally.oldestMs,
    freed: { changes: freed, bytes: Math.round(freed * each) },
  }
}

/** Adds the changes since the last census to its counts. */
async function countChanges(scan: Scan): Promise<ClassCount[]> {
  const counter = createClassCounts(scan.statements, scan.epoch.id, scan.events)
  const { counts, through, late } = counter.stored()
  const totals = await addRange(scan, counter.add(counts, late), through, scan.epoch.cursor)
  for (const count of totals) {
    const [tally, oldest] = [scan.tallies[count.class], counter.oldest(count)]
    if (tally === undefined || oldest === undefined) continue
    tally.changes += count.changes
    tally.oldestMs = Math.min(oldest.atMs, tally.oldestMs ?? oldest.atMs)
  }
  return totals
}

async function countExpired(scan: Scan, totals: readonly ClassCount[]): Promise<void> {
  let [counts, after] = [noCounts, -1n]
  for (const limit of scan.limits.filter((one) => one !== null).sort((a, b) => Number(a - b))) {
    if (limit === after) continue
    // A cutoff near the end is reached sooner from there.
    const isNearEnd = scan.epoch.cursor - limit < limit - after
    const later = isNearEnd ? await addRange(scan, noCounts, limit, scan.epoch.cursor) : []
    counts = isNearEnd
      ? totals.map((total, at) => ({ ...total, changes: total.changes - (later[at]?.changes ?? 0) }))
      : await addRange(scan, counts, after, limit)
    for (const [at, tally] of scan.tallies.entries())
      if (scan.limits[at] === limit) tally.freed += counts[at]?.changes ?? 0
    after = limit
  }
}

async function addRange(
  { statements, epoch, events, signal }: Scan,
  start: ClassCount[],
  after: bigint,
  limit: bigint,
) {
  const counter = createClassCounts(statements, epoch.id, events)
  let counts = start
  for (let from = after; from < limit; await nextTurn()) {
    signal?.throwIfAborted()
    const { changes, through } = counter.step(from, limit)
    counts = counter.add(counts, changes)
    from = through
  }
  return counts
}

/** Subtracts each key's newest change at or below its class's cutoff, because retention keeps that change. */
async function subtractCurrent({ statements, cluster, epoch, events, limits, tallies, signal }: Scan): Promise<void> {
  const { dialect } = statements
  const bounds = [...new Set(limits.filter((limit) => limit !== null))]
  for (const bound of bounds) {
    // A key that ends in a deletion is not subtracted, because retention prunes that together with the key.
    const existing = existingKeys(statements, cluster.id, [{ epochId: epoch.id, revision: bound }])
    for await (const step of existing.batches()) {
      signal?.throwIfAborted()
      const groups = statements
        .select({ isEvent: flag('k.resource_id = ?'), significance: int('c.significance'), keys: int('count(*)') })
        .from(`${existing.table} AS k ${dialect.lookupJoin('change', 'c', changeOfKeyAt(dialect))}
          WHERE ${step.sql} AND c.op <> ${OP_DELETE} GROUP BY 1, 2`)
        .all(events, ...existing.values, epoch.id, epoch.id, bound, ...step.values)
      for (const { significance, isEvent, keys } of groups) {
        const at = classCodeOf(significance, isEvent)
        const tally = tallies[at]
        if (tally !== undefined && limits[at] === bound) tally.freed -= keys
      }
    }
  }
}

/** Subtracts the expired routine writes that retention keeps as the version before an edit. */
async function subtractBeforeEdits({ statements, epoch, limits, tallies, signal }: Scan): Promise<void> {
  const select = statements
    .select({
      revision: int64('c.revision'),
      before: int.orNull(`(SELECT CASE WHEN kind >= ${NAMED_HEARTBEAT} THEN ${FIRST_INSIGNIFICANT} ELSE significance END
        FROM change ${statements.dialect.indexedBy('change_key')}
        WHERE key_id = c.key_id AND epoch_id = c.epoch_id AND revision < c.revision ORDER BY revision DESC LIMIT 1)`),
    })
    .from(`change AS c WHERE c.epoch_id = ? AND c.revision > ? AND c.revision <= ? AND ${isEditSql('c')}
      AND c.kind < ${NAMED_HEARTBEAT} ORDER BY c.revision LIMIT ${keysPerBatch}`)
  const end = limits.map((limit) => limit ?? -1n).reduce(maxBigInt)
  for (let after = limits[CLASS_CONFIGURATION] ?? -1n; after < end; await nextTurn()) {
    signal?.throwIfAborted()
    const edits = select.all(epoch.id, after, end)
    for (const { revision, before } of edits) {
      if (before === null) continue
      const at = classCodeOf(before, false)
      const tally = tallies[at]
      if (tally !== undefined && revision <= (limits[at] ?? -1n)) tally.freed--
    }
    after = edits[keysPerBatch - 1]?.revision ?? end
  }
}

const firstRevision = (statements: Statements, epoch: EpochBounds) =>
  statements.select(int64('revision')).from('change WHERE epoch_id = ? ORDER BY revision LIMIT 1').get(epoch.id)

async function sampleBytes({ statements, epoch, tallies }: Scan): Promise<void> {
  const first = firstRevision(statements, epoch)
  if (first === undefined) return
  for await (const one of sampledSizes(statements, epoch.id, { from: first, to: epoch.cursor })) {
    const tally = tallies[classCodeOf(one.significance, one.resource === eventsResource)]
    if (tally === undefined) continue
    tally.sampled++
    tally.sampledBytes += one.bytes
  }
}
