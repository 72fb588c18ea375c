import { createHash } from 'node:crypto'
import { maxBigInt, maxInt64, minBigInt } from '@/lib/core/int64'
import { blob, int, int64, type RowOf } from '../engine/columns'
import type { Insert, Statements } from '../engine/statements'

/**
 * The ranges of a key's changes that were pruned between two retained changes. The chain stores their checksum, which
 * is the sum of each range's hash modulo 2^512, so retention can update it incrementally. A sum of hashes is easier to
 * forge than a single hash, but the chain has no secret, so this gives an attacker no advantage.
 */
export const stretchColumns = {
  before: int64('before_revision'),
  first: int64('first_revision'),
  last: int64('last_revision'),
  changes: int,
}
export type Stretch = RowOf<typeof stretchColumns>

/** What one batch pruned from a key. */
export interface ThinnedKey {
  readonly keyId: number
  readonly key: Uint8Array
  /** Ascending. */
  readonly removed: readonly bigint[]
  /** The retained revisions between them and the first one after. Empty if the key was removed from the epoch. */
  readonly kept: readonly bigint[]
}

const stretchRows: Insert = {
  table: 'removed',
  columns: ['key_id', 'epoch_id', 'before_revision', 'first_revision', 'last_revision', 'changes'],
}

const modulus = 1n << 512n
export const noStretches = 0n

/** Stores the pruned ranges, and returns the updated checksum. */
export function declareStretches(
  statements: Statements,
  epochId: number,
  keys: readonly ThinnedKey[],
  before: bigint,
): bigint {
  const take = statements.returning(
    stretchColumns,
    'DELETE FROM removed WHERE key_id = ? AND epoch_id = ? AND before_revision >= ? AND before_revision <= ?',
  )
  const taken = statements.each(keys, ({ keyId, removed, kept }) =>
    kept.length === 0 ? [take, keyId, epochId, 0n, maxInt64] : [take, keyId, epochId, removed[0], kept.at(-1)],
  )
  const insert = statements.inserter(stretchRows)
  let sum = before
  for (const [at, thinned] of keys.entries()) {
    const earlier = taken[at] ?? []
    for (const stretch of earlier) sum = withoutStretch(sum, thinned.key, stretch)
    for (const stretch of joined(earlier, thinned)) {
      insert([thinned.keyId, epochId, stretch.before, stretch.first, stretch.last, stretch.changes])
      sum = withStretch(sum, thinned.key, stretch)
    }
  }
  return sum
}

/** Merges earlier and new ranges that precede the same retained change. */
function joined(earlier: readonly Stretch[], { removed, kept }: ThinnedKey): Iterable<Stretch> {
  const found = new Map<bigint, Stretch>()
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

function withStretch(sum: bigint, key: Uint8Array, stretch: Stretch): bigint {
  return (sum + hashOfStretch(key, stretch)) % modulus
}

function withoutStretch(sum: bigint, key: Uint8Array, stretch: Stretch): bigint {
  return (sum + modulus - hashOfStretch(key, stretch)) % modulus
}

function hashOfStretch(key: Uint8Array, { before, first, last, changes }: Stretch): bigint {
  const numbers = Buffer.alloc(32)
  for (const [at, number] of [before, first, last, BigInt(changes)].entries()) numbers.writeBigInt64BE(number, at * 8)
  return BigInt(`0x${createHash('sha512').update(numbers).update(key).digest('hex')}`)
}

export function sumText(sum: bigint): string {
  return sum.toString(16)
}

/** Parses the output of `sumText`. Returns null for anything else. */
export function sumOf(text: unknown): bigint | null {
  return typeof text === 'string' && /^[0-9a-f]{1,128}$/.test(text) ? BigInt(`0x${text}`) : null
}

/** Recomputes the checksum of each epoch of a cluster from the table. */
export function stretchSums(statements: Statements, clusterId: number): Map<number, bigint> {
  const sums = new Map<number, bigint>()
  const rows = statements
    .select({ epochId: int('r.epoch_id'), key: blob('k.key'), stretch: stretchColumns })
    .from('removed AS r JOIN key AS k ON k.id = r.key_id WHERE k.cluster_id = ?')
    .iterate(clusterId)
  for (const { epochId, key, stretch } of rows) {
    sums.set(epochId, withStretch(sums.get(epochId) ?? noStretches, key, stretch))
  }
  return sums
}
