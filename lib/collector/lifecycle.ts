import { createHash } from 'node:crypto'
import type { Clock } from '../core/clock'
import { FailureLog } from '../core/failureLog'
import type { Log } from '../core/log'
import { every } from '../core/time/scheduler'
import type { ClusterLifecycleWriter, ClusterList } from '../store'
import { JobWaker } from '../store/jobWaker'

/** Archives the clusters that left the configuration, and erases those that an admin deleted (ADR 0029). */
export interface Lifecycle {
  /** Stores the configured clusters and archives the rest. It never rejects, because `run` retries a failure. */
  apply(list: ClusterList): Promise<void>
  /** Resolves when the signal aborts. */
  run(): Promise<void>
}

const listRetryMs = 2_000
const eraseRetryMs = 4_000
/** The pause between two erase steps, which gives recording priority. */
const pauseMs = 20

export function clusterListOf(clusters: readonly { readonly name: string }[]): ClusterList {
  const names = clusters.map(({ name }) => name).sort()
  return { id: createHash('sha256').update(names.join()).digest('hex').slice(0, 16), names }
}

export function createLifecycle(options: {
  readonly writer: ClusterLifecycleWriter
  readonly clock: Clock
  readonly log: Log
  readonly signal: AbortSignal
}): Lifecycle {
  const { writer, clock, log, signal } = options
  const failureLog = new FailureLog(log)
  let pending: ClusterList | null = null
  let storedId: string | null = null
  let queue = Promise.resolve()

  function storeList(): Promise<void> {
    queue = queue.then(() =>
      failureLog.run('failed to archive removed clusters', async () => {
        const list = pending
        if (list === null) return
        const isComplete = await writer.applyClusterList(list, storedId)
        storedId = list.id
        if (isComplete && pending === list) pending = null
      }),
    )
    return queue
  }

  async function erase(): Promise<boolean> {
    const erased = await writer.eraseDeletedClusters(() => clock.sleep(pauseMs, signal), signal)
    if (erased) log(`erased the history of ${erased} deleted ${erased === 1 ? 'cluster' : 'clusters'}`)
    return erased !== null
  }

  async function eraseAfterDeletions(): Promise<void> {
    const waker = new JobWaker('settings', clock, signal)
    for (await waker.nextWork(eraseRetryMs); !signal.aborted; await waker.nextWork(eraseRetryMs))
      await failureLog.run('failed to erase a deleted cluster', () => waker.runIfAnnounced(erase))
  }

  return {
    apply(list) {
      pending = list
      return storeList()
    },
    run: async () =>
      void (await Promise.all([
        every(clock, listRetryMs, signal, () => pending && storeList()),
        eraseAfterDeletions(),
      ])),
  }
}
