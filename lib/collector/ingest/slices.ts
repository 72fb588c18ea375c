/**
 * Bulk work shares the writer thread with the writes of member health and leases. The bulk work runs in short slices,
 * so that those writes never wait for a backlog.
 */

let lastTurn: Promise<void> = Promise.resolve()

/** Resolves in a later iteration of the event loop. No two callers resume in the same iteration. */
export function nextTurn(): Promise<void> {
  lastTurn = lastTurn.then(() => new Promise((resolve) => setImmediate(resolve)))
  return lastTurn
}

interface Sized {
  readonly key: Uint8Array
  readonly value: Uint8Array | null
}

/** The work per event loop iteration. Describing this many changes takes some tens of milliseconds. */
const describeSliceLimits = { changes: 200, bytes: 512 * 1024 }

/** Splits changes into slices that end as soon as they reach one of the limits. */
export function* slicesOf<T extends Sized>(
  changes: readonly T[],
  limits: { readonly changes: number; readonly bytes: number },
): Generator<T[]> {
  let slice: T[] = []
  let bytes = 0
  for (const change of changes) {
    bytes += change.key.length + (change.value?.length ?? 0)
    if (slice.push(change) < limits.changes && bytes < limits.bytes) continue
    yield slice
    slice = []
    bytes = 0
  }
  if (slice.length > 0) yield slice
}

/** Maps changes in order, one slice per event loop iteration. */
export async function mapInSlices<T extends Sized, R>(changes: readonly T[], map: (change: T) => R): Promise<R[]> {
  const results: R[] = []
  for (const slice of slicesOf(changes, describeSliceLimits)) {
    if (results.length > 0) await nextTurn()
    for (const change of slice) results.push(map(change))
  }
  return results
}
