/**
 * A claim is a timestamp found in a write. The order of writes is certain, but a claim can be wrong, for example
 * because a clock was ahead. Of all sequences of claims that never go back in time, the one with the greatest total
 * weight is accepted. Claims outside it are ignored, so one wrong timestamp affects only its own write.
 */
export interface TimeClaim {
  readonly ms: number
  /** How much this claim counts when it contradicts other claims. It must be positive. */
  readonly weight: number
}

/**
 * Returns one time per write. The times never decrease and are at least `floorMs`. A write without an accepted claim
 * gets the time of the previous write. Writes before the first accepted claim get `floorMs`, or the time of that claim
 * if `floorMs` is null. Returns null if there is neither a claim nor a floor.
 */
export function timesInOrder(claims: readonly (TimeClaim | null)[], floorMs: number | null): number[] | null {
  const accepted = acceptedTimes(claims)
  const first = accepted.find((ms) => !Number.isNaN(ms))
  let runningMs = floorMs ?? first
  if (runningMs === undefined) return null
  const times: number[] = new Array(claims.length)
  for (let i = 0; i < claims.length; i++) {
    const ms = accepted[i] ?? Number.NaN
    if (ms > runningMs) runningMs = ms
    times[i] = runningMs
  }
  return times
}

/** Accepts the non-decreasing claims of greatest total weight. Other writes get NaN. Earlier times win a tie. */
export function acceptedTimes(claims: readonly (TimeClaim | null)[]): Float64Array {
  const values = Float64Array.from(new Set(claims.flatMap((claim) => (claim === null ? [] : [claim.ms])))).sort()
  const rankOf = new Map(Array.from(values, (ms, rank) => [ms, rank]))
  // A Fenwick tree over the sorted times. Each node stores the last claim of the heaviest sequence ending in its range.
  const bestEnd = new Int32Array(values.length + 1).fill(-1)
  const weight = new Float64Array(claims.length)
  const before = new Int32Array(claims.length).fill(-1)
  const isBetter = (a: number, b: number) => {
    if (a === -1 || b === -1) return b === -1
    const [heavier, lighter] = [weight[a] ?? 0, weight[b] ?? 0]
    return heavier !== lighter ? heavier > lighter : (claims[a]?.ms ?? 0) < (claims[b]?.ms ?? 0)
  }
  let end = -1
  claims.forEach((claim, i) => {
    if (claim === null) return
    const position = (rankOf.get(claim.ms) ?? 0) + 1
    let previous = -1
    for (let node = position; node > 0; node -= node & -node) {
      const candidate = bestEnd[node] ?? -1
      if (candidate !== -1 && isBetter(candidate, previous)) previous = candidate
    }
    before[i] = previous
    weight[i] = claim.weight + (previous === -1 ? 0 : (weight[previous] ?? 0))
    for (let node = position; node < bestEnd.length; node += node & -node) {
      if (isBetter(i, bestEnd[node] ?? -1)) bestEnd[node] = i
    }
    if (isBetter(i, end)) end = i
  })
  const accepted = new Float64Array(claims.length).fill(Number.NaN)
  for (let i = end; i !== -1; i = before[i] ?? -1) accepted[i] = claims[i]?.ms ?? Number.NaN
  return accepted
}
