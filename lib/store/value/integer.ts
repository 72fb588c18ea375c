/** An int64 for loops over the whole history, in which a `bigint` for each cell would cost more than the work. */
export type Integer = number | bigint

/** Returns a number if that is exact. Two results can be compared with `===`. */
export function compactInteger(value: bigint): Integer {
  const number = Number(value)
  return Number.isSafeInteger(number) ? number : value
}
