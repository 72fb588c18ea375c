/**
 * Calls that are made side by side, as with `Promise.all`, share their ways to the database. `prepare` reads what all of
 * them need, and answers how to finish each: one that throws there fails alone.
 */
export function gathered<Call extends unknown[], Answer>(
  prepare: (calls: readonly Call[]) => (at: number, ...call: Call) => Answer,
): (...call: Call) => Promise<Answer> {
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
