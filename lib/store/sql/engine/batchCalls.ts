/**
 * Batches calls that are made in the same tick, as with `Promise.all`, so that they share round trips. `prepare` reads
 * what all calls need and returns a function that finishes one call. If that function throws, only its call fails.
 */
export function batchCalls<Call extends unknown[], Result>(
  prepare: (calls: readonly Call[]) => (at: number, ...call: Call) => Result,
): (...call: Call) => Promise<Result> {
  let calls: Call[] = []
  let prepared: Promise<ReturnType<typeof prepare>> | null = null
  return (...call) => {
    const at = calls.push(call) - 1
    prepared ??= Promise.resolve().then(() => {
      const all = calls
      calls = []
      prepared = null
      return prepare(all)
    })
    return prepared.then((finish) => finish(at, ...call))
  }
}
