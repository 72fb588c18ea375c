import { createHash } from 'node:crypto'
import { maxBigInt, maxInt64, minBigInt } from '@/lib/core/int64'
import { blob, int, int64, type RowOf } from '../engine/columns'
import type { Insert, Statements } from '../engine/statements'

/**
 * A pruned range describes a key's pruned changes, from revision `first` to `last`. `before` is the revision of the
 * key's next retained change. The hash chain stores a checksum of all ranges, which is the sum of their hashes modulo
 * 2^512. Retention can update a sum incrementally. A sum is easier to forge than a hash. That does not matter, because
 * the chain has no secret and an attacker could recompute it anyway.
 */
export const prunedRangeColumns = {
  before: int64('before_revision'),
  first: int64('first_revision'),
  last: int64('last_revision'),
  changes: int,
}
export type PrunedRangeRow = RowOf<typeof prunedRangeColumns>

/** What one batch pruned from a key. */
export interface PrunedKey {
  readonly keyId: number
  readonly key: Uint8Array
  /** The pruned revisions, in ascending order. */
  readonly removed: readonly bigint[]
  /** The retained revisions between the pruned ones, plus the next one. Empty if the key has no changes left. */
  readonly kept: readonly bigint[]
}

const prunedRangeRows: Insert = {
  table: 'removed',
  columns: ['key_id', 'epoch_id', 'before_revision', 'first_revision', 'last_revision', 'changes'],
}

const modulus = 1n << 512n
export const emptyRangesSum = 0n

/** Stores the pruned ranges, and returns the updated checksum. */
export function storePrunedRanges(
  statements: Statements,
  epochId: number,
  keys: readonly PrunedKey[],
  before: bigint,
): bigint {
  const take = statements.returning(
    prunedRangeColumns,
    'DELETE FROM removed WHERE key_id = ? AND epoch_id = ? AND before_revision >= ? AND before_revision <= ?',
  )
  const taken = statements.each(keys, ({ keyId, removed, kept }) =>
    kept.length === 0 ? [take, keyId, epochId, 0n, maxInt64] : [take, keyId, epochId, removed[0], kept.at(-1)],
  )
  const insert = statements.inserter(prunedRangeRows)
  let sum = before
  for (const [at, pruned] of keys.entries()) {
    const earlier = taken[at] ?? []
    for (const range of earlier) sum = subtractRange(sum, pruned.key, range)
    for (const range of mergeRanges(earlier, pruned)) {
      insert([pruned.keyId, epochId, range.before, range.first, range.last, range.changes])
      sum = addRange(sum, pruned.key, range)
    }
  }
  return sum
}

/** Merges earlier and new ranges that precede the same retained change. */
function mergeRanges(earlier: readonly PrunedRangeRow[], { removed, kept }: PrunedKey): Iterable<PrunedRangeRow> {
  const found = new Map<bigint, PrunedRangeRow>()
  for (const one of [...earlier, ...removed.map((at) => ({ before: at, first: at, last: at, changes: 1 }))]) {
    const before = kept.find((revision) => revision >= one.before)
    if (before === undefined) continue
    const { first, last, changes } = found.get(before) ?? { ...one, changes: 0 }
    found.set(before, {
      before,
      first: minBigInt(first, one.first),
      last: maxBigInt(last, one.last),
      changes: changes + one.changes,
    })
  }
  return found.values()
}

function addRange(sum: bigint, key: Uint8Array, range: PrunedRangeRow): bigint {
  return (sum + hashOfRange(key, range)) % modulus
}

function subtractRange(sum: bigint, key: Uint8Array, range: PrunedRangeRow): bigint {
  return (sum + modulus - hashOfRange(key, range)) % modulus
}

function hashOfRange(key: Uint8Array, { before, first, last, changes }: PrunedRangeRow): bigint {
  const numbers = Buffer.alloc(32)
  for (const [at, number] of [before, first, last, BigInt(changes)].entries()) numbers.writeBigInt64BE(number, at * 8)
  return BigInt(`0x${createHash('sha512').update(numbers).update(key).digest('hex')}`)
}

export function sumText(sum: bigint): string {
  return sum.toString(16)
}

export function sumOf(text: unknown): bigint | null {
  return typeof text === 'string' && /^[0-9a-f]{1,128}$/.test(text) ? BigInt(`0x${text}`) : null
}

/** Recomputes the checksum of each epoch of a cluster from the table. */
export function prunedRangeSums(statements: Statements, clusterId: number): Map<number, bigint> {
  const sums = new Map<number, bigint>()
  const rows = statements
    .select({ epochId: int('r.epoch_id'), key: blob('k.key'), range: prunedRangeColumns })
    .from('removed AS r JOIN key AS k ON k.id = r.key_id WHERE k.cluster_id = ?')
    .iterate(clusterId)
  for (const { epochId, key, range } of rows) {
    sums.set(epochId, addRange(sums.get(epochId) ?? emptyRangesSum, key, range))
  }
  return sums
}
