import { leaseChangeBetween } from '@/lib/core/cluster/leaseChange'
import { maxBigInt, minBigInt } from '@/lib/core/int64'
import type { ChangeRow, ClusterRef, DifferenceRow, RevisionAt, StoreReader } from '../../../store'
import { blob, int, int64, type RowOf } from '../../engine/columns'
import { nextTurn } from '../../engine/readTurns'
import { unknownSql } from '../../retention/prunedState'
import type { ReadParts } from '../changeColumns'
import { changeColumns, changeOfKeyAt, changeOfRow, revisionOfKeyAt, withSummaries } from '../changeColumns'
import { type ExistingKeys, existingKeys } from '../existingKeys'
import { type KeyRangeSql, keysWithin } from '../keyRange'
import { describeKey, keyColumns } from '../keys'

/**
 * Compares the keyspace at two revisions. Keys that may differ (candidates) are found by scanning either the keys in
 * the range or the changes between the revisions, whichever are fewer. Only candidates are read in full.
 */

/** With more changes than this, candidates come from the keys in the range instead. */
const maxGatheredChanges = 5_000
/** A page ends after this many key batches (200,000 keys, see keyRange.ts), even if it found nothing. */
const maxBatchesPerPage = 50
/** The candidates read per batch, before yielding to the event loop. */
const candidatesPerBatch = 250

interface Side {
  readonly epochId: number
  readonly epoch: number
  readonly revision: bigint
  readonly isPruned: boolean
}

const candidateColumns = { keyId: int('k.id'), key: blob('k.key') }
type Candidate = RowOf<typeof candidateColumns>

interface KeyState {
  readonly change: ChangeRow | null
  readonly valueId: number | null
  readonly hash: bigint | null
  readonly exists: boolean
  /** Whether this is the key's only change between the two revisions. */
  readonly isOnlyOne: boolean
}

/** A key at one of the compared revisions. */
type End = Side & KeyState & { readonly isUnknown: boolean }

type Uncertain = NonNullable<Parameters<StoreReader['differences']>[1]['uncertain']>

const absent: KeyState = { change: null, valueId: null, hash: null, exists: false, isOnlyOne: false }

export function createCompareReader(
  parts: ReadParts,
): Pick<StoreReader, 'differences'> & { readonly valueIdOf: (change: ChangeRow) => number | null | undefined } {
  const { statements, epochs, values, pruned } = parts
  const { dialect } = statements
  const newest = statements
    .select({
      ...changeColumns,
      keyId: int('k.id'),
      hash: int64.orNull('(SELECT hash FROM value WHERE id = c.value_id)'),
      between: int(`(SELECT count(*) FROM (SELECT 1 FROM change ${dialect.indexedBy('change_key')}
        WHERE key_id = k.id AND epoch_id = c.epoch_id AND revision > ? AND revision <= c.revision LIMIT 2) AS some_of)`),
    })
    .from(`key AS k ${dialect.lookupJoin('change', 'c', changeOfKeyAt(dialect), 'change_key')}
     WHERE k.id ${dialect.inIntegers}`)
  const changedWithin = statements.select(int('k.id')).from(`key AS k WHERE k.id ${dialect.inIntegers}
    AND EXISTS (SELECT 1 FROM change ${dialect.indexedBy('change_key')}
      WHERE key_id = k.id AND epoch_id = ? AND revision >= ? AND revision <= ?)`)
  const valueIds = new WeakMap<ChangeRow, number | null>()

  const sideOf = (cluster: ClusterRef, at: RevisionAt): Side | null => {
    const bounds = epochs.find(cluster.id, at.epoch)
    if (bounds === null) return null
    const revision = minBigInt(at.revision, bounds.cursor)
    const isPruned = revision <= pruned.horizonOf(bounds.id)
    return { epochId: bounds.id, epoch: at.epoch, revision, isPruned }
  }

  function isSame(before: KeyState, after: KeyState): boolean {
    if (!before.exists || !after.exists) return before.exists === after.exists
    if (leaseChangeBetween(before.change, after.change) !== null) return false
    if (before.valueId !== null && after.valueId !== null) {
      if (before.valueId === after.valueId) return true
      if (before.hash === null || before.hash !== after.hash) return false
      // The hash is only a length and a CRC, so equality has to be confirmed from the bytes.
      return Buffer.compare(values.read(before.valueId).raw, values.read(after.valueId).raw) === 0
    }
    if (before.valueId !== null || after.valueId !== null) return false
    return Buffer.compare(valueFingerprintOf(before.change), valueFingerprintOf(after.change)) === 0
  }

  /** Returns each key's newest change as of `side`, and whether it is the only one after `afterRevision`. */
  function findAll(keyIds: string, side: Side, afterRevision: bigint, withoutTexts: boolean): Map<number, KeyState> {
    const found = new Map<number, KeyState>()
    const rows = newest.all(afterRevision, side.epochId, side.epochId, side.revision, keyIds)
    const shown = withoutTexts ? rows.map((row) => ({ ...row, summaryId: null, holdersJson: null })) : rows
    for (const row of withSummaries(shown, parts)) {
      const change = changeOfRow(row, side.epoch, parts)
      const { keyId, valueId, hash, between } = row
      valueIds.set(change, valueId)
      found.set(keyId, { change, valueId, hash, exists: change.op !== 'delete', isOnlyOne: between === 1 })
    }
    return found
  }

  function subjectOf(keyId: number): DifferenceRow['subject'] {
    const row = statements.select(keyColumns).from('key AS k WHERE k.id = ?').get(keyId)
    return row && describeKey(row, parts.labels)
  }

  function differenceOf(keyId: number, [before, after]: readonly [KeyState, KeyState], from: Side, to: Side) {
    const isUnknown = (side: Side) => side.isPruned && pruned.isUnknown(keyId, side.epochId, side.revision)
    const [isFromUnknown, isToUnknown] = [isUnknown(from), isUnknown(to)]
    if (isFromUnknown || isToUnknown) {
      const change = after.change ?? before.change
      const subject = change ?? subjectOf(keyId)
      if (subject === undefined) return null
      const known = stillKnown({ keyId, key: subject.key }, [
        { ...from, ...before, isUnknown: isFromUnknown },
        { ...to, ...after, isUnknown: isToUnknown },
      ])
      return {
        before: before.change,
        after: after.change,
        single: false,
        unknown: true as const,
        ...(known && { known }),
        ...(change === null && { subject }),
      }
    }
    if (isSame(before, after)) return null
    const forward = from.epochId === to.epochId && from.revision < to.revision
    // Pruned changes can lie between the two, so the summary of the kept one may not be the whole difference.
    const hasPruned =
      from.isPruned && after.change !== null && pruned.isUnknown(keyId, to.epochId, after.change.revision - 1n)
    return { before: before.change, after: after.change, single: forward && after.isOnlyOne && !hasPruned }
  }

  function stillKnown(key: { keyId: number; key: Uint8Array }, ends: readonly [End, End]): DifferenceRow['known'] {
    const { existed, isApproximatedBy, isUneditedSince } = pruned.routine
    const isApproximate = ends.every((end) => !end.isUnknown || isApproximatedBy({ ...key, ...end }, end.change))
    const [older, newer] = ends[0].revision < ends[1].revision ? ends : [ends[1], ends[0]]
    const isRoutine =
      older.epochId === newer.epochId &&
      ends.every((end) => (end.isUnknown && !isApproximate ? existed({ ...key, ...end }) : end.exists)) &&
      isUneditedSince({ ...key, ...newer }, older.revision)
    if (isRoutine) return 'routine'
    return isApproximate ? 'approximate' : undefined
  }

  function differencesOf(
    candidates: readonly Candidate[],
    [from, to]: readonly [Side, Side],
    uncertain: Uncertain,
    withoutTexts: boolean,
  ): (DifferenceRow | null)[] {
    const keyIds = JSON.stringify(candidates.map(({ keyId }) => keyId))
    const [before, after] = [
      findAll(keyIds, from, from.revision, withoutTexts),
      findAll(keyIds, to, from.revision, withoutTexts),
    ]
    if (!withoutTexts) values.fetch([...before.values(), ...after.values()].flatMap(({ valueId }) => valueId ?? []))
    const changed = new Set(
      uncertain.flatMap(({ epoch, fromRevision, toRevision }) =>
        changedWithin.all(keyIds, (epoch === from.epoch ? from : to).epochId, fromRevision, toRevision),
      ),
    )
    return candidates.map(({ keyId }) => {
      const ends = [before.get(keyId) ?? absent, after.get(keyId) ?? absent] as const
      if (!changed.has(keyId)) return differenceOf(keyId, ends, from, to)
      return { before: ends[0].change, after: ends[1].change, single: false, isUncertain: true }
    })
  }

  /** Finds candidates from the changes, in key order. Returns null if scanning the keys is cheaper or required. */
  function candidatesByChange(range: KeyRangeSql, from: Side, to: Side): Candidate[] | null {
    if (from.epochId !== to.epochId || from.isPruned || to.isPruned) return null
    const window = [from.epochId, minBigInt(from.revision, to.revision), maxBigInt(from.revision, to.revision)]
    const inWindow = 'epoch_id = ? AND revision > ? AND revision <= ?'
    const count = (sql: string, ...binds: unknown[]) =>
      statements
        .select(int('count(*)'))
        .from(`(${sql} LIMIT ?) AS changed`)
        .get(...binds) ?? 0
    const changes = count(`SELECT 1 FROM change WHERE ${inWindow}`, ...window, maxGatheredChanges + 1)
    if (changes > maxGatheredChanges) return null
    const keys = count(`SELECT 1 FROM key WHERE ${range.sql}`, ...range.values, changes + 1)
    if (keys <= changes) return null
    return statements
      .select(candidateColumns)
      .from(`(SELECT DISTINCT key_id FROM change WHERE ${inWindow}) AS c
         ${dialect.lookupJoin('key', 'k', 'k.id = c.key_id')} WHERE ${range.sql} ORDER BY k.key`)
      .all(...window, ...range.values)
  }

  /** Finds the keys of one batch whose newest change differs between the two revisions. */
  function candidatesByKey(keys: ExistingKeys, range: KeyRangeSql, from: Side, to: Side): Candidate[] {
    const newestAt = revisionOfKeyAt(dialect)
    // Revision numbers of different epochs cannot be compared.
    const changed =
      from.epochId === to.epochId
        ? `${newestAt} IS DISTINCT FROM ${newestAt}`
        : `coalesce(${newestAt}, ${newestAt}) IS NOT NULL`
    const prunedSides = [from, to].filter((side) => side.isPruned)
    const unknown = prunedSides.map(() => `OR ${unknownSql}`).join(' ')
    const sides = [from, to].flatMap((side) => [side.epochId, side.revision])
    const prunedValues = prunedSides.flatMap((side) => [side.epochId, side.revision, side.revision])
    return statements
      .select(candidateColumns)
      .from(`${keys.table} AS k WHERE ${range.sql} AND (${changed} ${unknown}) ORDER BY ${dialect.keyOrder}`)
      .all(...keys.values, ...range.values, ...sides, ...prunedValues)
  }

  const differences: StoreReader['differences'] = async (
    cluster,
    { from: fromAt, to: toAt, uncertain = [] },
    keys,
    { limit, fromKey, withoutTexts = false },
  ) => {
    const [from, to] = [sideOf(cluster, fromAt), sideOf(cluster, toAt)]
    const rows: DifferenceRow[] = []
    if (from === null || to === null) return { rows, nextKey: null }
    /** Fills the page from these candidates, and returns the key of the first one that does not fit. */
    const takeAll = async (candidates: readonly Candidate[]): Promise<Uint8Array | null> => {
      for (let at = 0; at < candidates.length;) {
        // Reads one extra candidate, which starts the next page.
        const some = candidates.slice(at, at + Math.min(candidatesPerBatch, limit - rows.length + 1))
        for (const [index, found] of differencesOf(some, [from, to], uncertain, withoutTexts).entries()) {
          if (rows.length >= limit) return some[index]?.key ?? null
          if (found !== null) rows.push(found)
        }
        at += some.length
        await nextTurn()
      }
      return null
    }
    const range = keysWithin(statements, cluster.id, fromKey ?? keys.from, keys.to)
    const gathered = candidatesByChange(range, from, to)
    if (gathered !== null) return { rows, nextKey: await takeAll(gathered) }
    let steps = 0
    const windows = uncertain.map(({ epoch, fromRevision, toRevision }) => ({
      epochId: (epoch === from.epoch ? from : to).epochId,
      revision: fromRevision - 1n,
      through: toRevision,
    }))
    const existing = existingKeys(statements, cluster.id, [from, to, ...windows], range)
    for await (const step of existing.batches()) {
      const nextKey = await takeAll(candidatesByKey(existing, step, from, to))
      if (nextKey !== null) return { rows, nextKey }
      if (++steps >= maxBatchesPerPage && !step.isLast) return { rows, nextKey: step.to }
    }
    return { rows, nextKey: null }
  }
  return { differences, valueIdOf: (change) => valueIds.get(change) }
}

/** Only a fingerprint's first bytes are compared. They are the value's HMAC, which is all that older rows store. */
const wholeFingerprintBytes = 16
const valueFingerprintOf = (change: ChangeRow | null): Uint8Array =>
  change?.fingerprint?.subarray(0, wholeFingerprintBytes) ?? new Uint8Array(0)
