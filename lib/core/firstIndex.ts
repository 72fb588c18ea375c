/**
 * Returns the first index from `from` to before `to` at which `isReached` is true, or else `to`. It is a binary search,
 * so `isReached` must also be true at every later index.
 */
export function firstIndex(from: number, to: number, isReached: (index: number) => boolean): number {
  let low = from
  let high = to
  while (low < high) {
    const middle = (low + high) >> 1
    if (isReached(middle)) high = middle
    else low = middle + 1
  }
  return low
}
