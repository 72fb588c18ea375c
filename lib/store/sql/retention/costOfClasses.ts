import type { RetentionClass } from '@/lib/contract'
import { maxBigInt } from '@/lib/core/int64'
import { type Kind, significanceOf } from '../../block/kinds'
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
import { countGroups } from '../changes/read/countChanges'
import { matchingRows } from '../changes/read/matchingRows'
import { selectionOf } from '../changes/read/selection'
import { createEpochReader, type EpochBounds } from '../clusters/epochReader'
import { createLabelReader } from '../clusters/labels'
import { flag, int, int64 } from '../engine/columns'
import { nextTurn } from '../engine/readTurns'
import type { Statements } from '../engine/statements'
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
    await countClasses(scan)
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

/** The class of a kind of change, without regard to its author. */
function classOfKind({ code, resourceId }: Readonly<Kind>, events: number): number {
  const isEvent = significanceOf(code) >= FIRST_INSIGNIFICANT && resourceId === events
  return classCodeOf(code >= NAMED_HEARTBEAT ? FIRST_INSIGNIFICANT : significanceOf(code), isEvent)
}

/** Counts the changes of each class, and those up to its cutoff. */
async function countClasses({ statements, cluster, epoch, events, limits, tallies, signal }: Scan): Promise<void> {
  const parts = { statements, epochs: createEpochReader(statements), labels: createLabelReader(statements) }
  const selection = selectionOf(parts, cluster, {})
  if (selection === null) return
  const groupOf = (kind: Readonly<Kind>) => classOfKind(kind, events)
  const ends = [...new Set([...limits.filter((limit) => limit !== null), epoch.cursor])].sort((a, b) => Number(a - b))
  const seen = new Set<number>()
  for (const [at, to] of ends.entries()) {
    signal?.throwIfAborted()
    const span = { epoch, from: (ends[at - 1] ?? -1n) + 1n, to, after: null }
    const counts = (await countGroups(statements, [span], selection, { groupOf, withAuthors: false })).get(0) ?? []
    for (const [code, tally] of tallies.entries()) {
      const changes = counts[code] ?? 0
      tally.changes += changes
      if (to <= (limits[code] ?? -1n)) tally.freed += changes
      if (changes === 0 || seen.has(code)) continue
      seen.add(code)
      const kinds = { ...selection.kinds, verdictsOf: (kind: Readonly<Kind>) => Number(groupOf(kind) === code) }
      const options = { order: 'asc', isBrief: true, isExact: false, parts: ['times'] } as const
      const first = matchingRows(statements, span, { ...selection, kinds }, options).find((one) => one !== null)
      const oldestMs = first && first.block.firstMs + (first.block.column('times')[first.rows[0] ?? 0] ?? 0)
      if (oldestMs !== undefined) tally.oldestMs = Math.min(oldestMs, tally.oldestMs ?? oldestMs)
    }
  }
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
