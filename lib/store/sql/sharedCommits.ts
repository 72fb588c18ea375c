import type { ClusterRef } from '../store'
import { batchCalls } from './engine/batchCalls'
import type { Database } from './engine/database'

/**
 * Group commit. Small writes that start in the same event loop iteration share a transaction, because a commit costs
 * more than they do. Each commit waits for the disk.
 */

type Write = <T>(work: () => T, cluster?: ClusterRef) => T

interface Waiting {
  readonly cluster: ClusterRef | undefined
  readonly work: () => unknown
  readonly done: (result: unknown) => void
  readonly failed: (error: unknown) => void
}

/** Limits how long a PostgreSQL transaction locks the change counters, because that lock blocks history writers. */
const maxWritesPerCommit = 64

/** The writes of different clusters share a transaction too. `write` receives the cluster of the first one. */
export function createSharedCommits(engine: Database['engine'], write: Write) {
  const queue: Waiting[] = []

  function commit(waiting: readonly Waiting[]): void {
    try {
      const results = write(() => waiting.map(({ work }) => work()), waiting[0]?.cluster)
      for (const [at, { done }] of waiting.entries()) done(results[at])
    } catch (error) {
      // Retries each write separately, so that one failure does not fail the others.
      for (const one of waiting) waiting.length === 1 ? one.failed(error) : commit([one])
    }
  }

  function commitQueued(): void {
    const waiting = queue.splice(0, engine === 'postgresql' ? maxWritesPerCommit : queue.length)
    if (queue.length > 0) setImmediate(commitQueued)
    commit(waiting)
  }

  return <T>(work: () => T, cluster?: ClusterRef): Promise<T> =>
    new Promise((resolve, reject) => {
      if (queue.length === 0) setImmediate(commitQueued)
      queue.push({ cluster, work, done: (result) => resolve(result as T), failed: reject })
    })
}

/** Defines a method whose calls of one tick also share their statements. `writeAll` may return a result for each. */
export function sharingStatements<Call extends [ClusterRef, ...unknown[]], Result = void>(
  writeShared: ReturnType<typeof createSharedCommits>,
  writeAll: (calls: readonly Call[]) => readonly Result[] | undefined,
): (...call: Call) => Promise<Result> {
  const write = (calls: readonly Call[]) => writeShared(() => writeAll(calls) ?? [], calls[0]?.[0])
  const batched = batchCalls<Call, Promise<Result | undefined>>((calls) => {
    const together = write(calls)
    return (at, ...call) =>
      together.then(
        (results) => results[at],
        async (error) => (calls.length === 1 ? Promise.reject(error) : (await write([call]))[0]),
      )
  })
  return async (...call) => (await batched(...call)) as Result
}
