/**
 * Revisions, IDs and raft counters are `bigint` in memory and decimal strings in JSON. They are never `number`, because
 * a member ID does not fit in a double.
 */

/** Formats an unsigned 64-bit ID like etcdctl: lower-case hex without leading zeros. */
export function hexOfId(id: bigint): string {
  return BigInt.asUintN(64, id).toString(16)
}

export function maxBigInt(a: bigint, b: bigint): bigint {
  return a > b ? a : b
}

export function minBigInt(a: bigint, b: bigint): bigint {
  return a < b ? a : b
}

export const maxInt64 = 2n ** 63n - 1n
