import type { ClusterRef } from '../store'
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

export function createSharedCommits(engine: Database['engine'], write: Write) {
  /** PostgreSQL writes clusters concurrently, so each cluster gets its own transaction and blocks no other. */
  const groupOf = (cluster?: ClusterRef) => (engine === 'postgresql' ? (cluster?.id ?? 0) : 0)
  const groups = new Map<number, Waiting[]>()

  function commit(waiting: readonly Waiting[]): void {
    const alone = engine === 'postgresql' || waiting.length === 1 ? waiting[0]?.cluster : undefined
    try {
      const results = write(() => waiting.map(({ work }) => work()), alone)
      for (const [at, { done }] of waiting.entries()) done(results[at])
    } catch (error) {
      // Retries each write separately, so that one failure does not fail the others.
      for (const one of waiting) waiting.length === 1 ? one.failed(error) : commit([one])
    }
  }

  return <T>(work: () => T, cluster?: ClusterRef): Promise<T> =>
    new Promise((resolve, reject) => {
      const group = groupOf(cluster)
      const waiting = groups.get(group) ?? []
      if (waiting.length === 0) setImmediate(() => groups.delete(group) && commit(waiting))
      groups.set(group, waiting)
      waiting.push({ cluster, work, done: (result) => resolve(result as T), failed: reject })
    })
}
