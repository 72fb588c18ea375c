import { createHash } from 'node:crypto'
import { greatestInt64, maxBigInt, minBigInt } from '@/lib/core/int64'
import { blob, int, int64, type RowOf } from '../engine/columns'
import type { Insert, Statements } from '../engine/statements'

/**
 * What was removed of a key between two kept changes, and the sum over all of it that the chain states: each stretch
 * hashed, added up modulo 2^512, so that a step changes the sum by what it changes and verify can count it anew. Added
 * up hashes are easier to forge than a hash of all; there is no secret in the chain that would make this the way in.
 */
export const stretchColumns = {
  before: int64('before_revision'),
  first: int64('first_revision'),
  last: int64('last_revision'),
  changes: int,
}
export type Stretch = RowOf<typeof stretchColumns>

/** What one step has removed of a key. */
export interface ThinnedKey {
  readonly keyId: number
  readonly key: Uint8Array
  /** Ascending. */
  readonly removed: readonly bigint[]
  /** Those between them and the first one behind; none when the key is gone from the epoch: the horizon speaks for it. */
  readonly kept: readonly bigint[]
}

const stretchRows: Insert = {
  table: 'removed',
  columns: ['key_id', 'epoch_id', 'before_revision', 'first_revision', 'last_revision', 'changes'],
}

/** 512 bits. */
const modulus = 1n << 512n
export const noStretches = 0n

/** Answers the sum as it is afterwards. */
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
    kept.length === 0 ? [take, keyId, epochId, 0n, greatestInt64] : [take, keyId, epochId, removed[0], kept.at(-1)],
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

/** What was removed, earlier or now, stands before the next change that is kept. */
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

/** What `sumText` wrote; null when it is something else. */
export function sumOf(text: unknown): bigint | null {
  return typeof text === 'string' && /^[0-9a-f]{1,128}$/.test(text) ? BigInt(`0x${text}`) : null
}

/** The sum of each epoch of a cluster, counted anew from the table. */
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
