import type { RetentionClass } from '@/lib/contract'
import { maxBigInt } from '@/lib/core/int64'
import {
  CLASS_CONFIGURATION,
  CLASS_EVENTS,
  classCodes,
  classOfSignificance,
  eventsResource,
  FIRST_INSIGNIFICANT,
  NAMED_HEARTBEAT,
  OP_DELETE,
  significanceCodes,
} from '../../codes'
import type { ClassCost, Cutoffs } from '../../interfaces/retention'
import type { ClusterRef } from '../../store'
import { changeOfKeyAt } from '../changes/changeColumns'
import { createEpochReader, type EpochBounds } from '../clusters/epochReader'
import { flag, int, int64 } from '../engine/columns'
import { nextTurn } from '../engine/readTurns'
import type { Statements } from '../engine/statements'
import { classCodeOf, eventsLabel, isEditSql } from './horizons'
import { rowBytes, sampledSizes } from './storedSizes'

/**
 * Computes the size of each retention class and what the cutoffs would free, in one pass that yields between batches.
 * Counts are exact, and bytes are extrapolated from a sample. Changes that are still current at a cutoff are not freed.
 */

const revisionsPerBatch = 20_000n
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
    await countChanges(scan)
    await countEvents(scan)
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

/** Counts changes by significance. Only the key identifies a Kubernetes Event, so `countEvents` moves those later. */
async function countChanges({ statements, epoch, limits, tallies, signal }: Scan): Promise<void> {
  // The estimate does not look up authors, so it counts every write that the `heartbeats` setting named.
  const type = `CASE WHEN kind >= ${NAMED_HEARTBEAT} THEN ${significanceCodes.indexOf('heartbeat')} ELSE significance END`
  const counts = significanceCodes.map((_, code) => ({
    changes: int(`count(CASE WHEN ${type} = ${code} THEN 1 END)`),
    freed: int(`count(CASE WHEN ${type} = ${code} AND revision <= ? THEN 1 END)`),
  }))
  const select = statements
    .select(Object.fromEntries(counts.entries()))
    .from('change WHERE epoch_id = ? AND revision >= ? AND revision < ?')
  const oldest = statements
    .select(int('at_ms'))
    .from(`change WHERE epoch_id = ? AND revision >= ? AND ${type} = ? ORDER BY revision LIMIT 1`)
  const bounds = significanceCodes.map((_, code) => limits[classOfSignificance[code] ?? 3] ?? -1n)
  const first = firstRevision(statements, epoch) ?? epoch.cursor + 1n
  const found = new Set<number>()
  for (let from = first; from <= epoch.cursor; from += revisionsPerBatch) {
    signal?.throwIfAborted()
    const end = from + revisionsPerBatch <= epoch.cursor ? from + revisionsPerBatch : epoch.cursor + 1n
    const row = select.get(...bounds, epoch.id, from, end)
    for (const code of significanceCodes.keys()) {
      const tally = tallies[classOfSignificance[code] ?? 3]
      const { changes = 0, freed = 0 } = row?.[code] ?? {}
      if (tally === undefined || changes === 0) continue
      tally.changes += changes
      // Several significances can share a class, so the class takes the oldest time among them.
      const oldestMs = found.has(code) ? undefined : oldest.get(epoch.id, from, code)
      if (oldestMs !== undefined) tally.oldestMs = Math.min(oldestMs, tally.oldestMs ?? oldestMs)
      found.add(code)
      tally.freed += freed
    }
    await nextTurn()
  }
}

/** Moves Kubernetes Events out of the heartbeats tally, where `countChanges` put them. Reads only the index. */
async function countEvents({ statements, cluster, epoch, events, limits, tallies, signal }: Scan): Promise<void> {
  const [heartbeats, own] = [tallies[0], tallies[CLASS_EVENTS]]
  if (heartbeats === undefined || own === undefined) return
  const select = statements
    .select({
      lastKey: int.orNull('max(k.id)'),
      changes: int('count(c.revision)'),
      freedAsHeartbeats: int('count(CASE WHEN c.revision <= ? THEN 1 END)'),
      freedAsEvents: int('count(CASE WHEN c.revision <= ? THEN 1 END)'),
      first: int.orNull('min(c.revision)'),
    })
    .from(`(SELECT id FROM key WHERE cluster_id = ? AND resource_id = ? AND id > ? ORDER BY id LIMIT ${keysPerBatch}) AS k
     LEFT JOIN change AS c ${statements.dialect.indexedBy('change_key')} ON c.key_id = k.id AND c.epoch_id = ? AND c.revision <= ?`)
  const [asHeartbeats, asEvents] = [limits[0] ?? -1n, limits[CLASS_EVENTS] ?? -1n]
  let oldest: number | null = null
  for (let lastKey = 0; ; ) {
    signal?.throwIfAborted()
    const row = select.get(asHeartbeats, asEvents, cluster.id, events, lastKey, epoch.id, epoch.cursor)
    if (row === undefined || row.lastKey === null) break
    heartbeats.changes -= row.changes
    heartbeats.freed -= row.freedAsHeartbeats
    own.changes += row.changes
    own.freed += row.freedAsEvents
    if (row.first !== null) oldest = Math.min(oldest ?? row.first, row.first)
    lastKey = row.lastKey
    await nextTurn()
  }
  const timeOf = statements.select(int('at_ms')).from('change WHERE epoch_id = ? AND revision = ? LIMIT 1')
  const at = timeOf.get(epoch.id, oldest)
  own.oldestMs ??= at ?? null
}

/** Subtracts each key's newest change at or below its class's cutoff, because retention keeps that change. */
async function subtractCurrent({ statements, cluster, epoch, events, limits, tallies, signal }: Scan): Promise<void> {
  const { dialect } = statements
  const bounds = [...new Set(limits.filter((limit) => limit !== null))]
  for (const bound of bounds) {
    const select = statements
      .select({
        id: int('k.id'),
        isEvent: flag('k.resource_id = ?'),
        significance: int.orNull('c.significance'),
        isDelete: flag(`c.op = ${OP_DELETE}`),
      })
      .from(`(SELECT id, resource_id FROM key WHERE cluster_id = ? AND id > ? ORDER BY id LIMIT ${keysPerBatch}) AS k
       ${dialect.leftLookupJoin('change', 'c', changeOfKeyAt(dialect))}
       ORDER BY k.id`)
    for (let lastKey = 0; ; ) {
      signal?.throwIfAborted()
      const rows = select.all(events, cluster.id, lastKey, epoch.id, epoch.id, bound)
      for (const row of rows) {
        // A delete is not subtracted, because retention prunes a key's final delete together with the key.
        if (row.significance === null || row.isDelete) continue
        const at = classCodeOf(row.significance, row.isEvent)
        const tally = tallies[at]
        if (tally !== undefined && limits[at] === bound) tally.freed--
      }
      const last = rows.at(-1)
      if (last === undefined || rows.length < keysPerBatch) break
      lastKey = last.id
      await nextTurn()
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
