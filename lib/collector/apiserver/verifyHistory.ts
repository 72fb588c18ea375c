import { type ApiClient, type ApiLimits, type ObjectStream, RestoredError, verifyChange } from '../../apiserver'
import type { Clock } from '../../core/clock'
import { isTransient } from '../../core/errors'
import type { ClusterRef, StoreWriter } from '../../store'
import { mapConcurrently } from './apiInventory'

interface Context {
  readonly client: ApiClient
  readonly limits: ApiLimits
  readonly clock: Clock
  readonly cluster: ClusterRef
  readonly writer: Pick<StoreWriter, 'cursor' | 'lastChanged'>
}

/** This many live objects are compared, and as many deleted ones. The newest few are usually Leases. */
const comparedObjects = 8
/** An API server that has just started rejects some requests while its caches fill. */
const attempts = 5

/**
 * Checks that the cluster still has the newest recorded changes, and rejects with a `RestoredError` otherwise. After a
 * restore without a revision bump, a watch resumes without an error once the cluster has reached its revision again.
 */
export async function verifyHistory(
  { client, limits, clock, cluster, writer }: Context,
  streams: readonly ObjectStream[],
  readHead: () => Promise<bigint>,
  signal: AbortSignal,
): Promise<void> {
  const { epoch, revision } = await writer.cursor(cluster)
  const changes = await writer.lastChanged(cluster, epoch, revision, comparedObjects)
  for (let attempt = 1; ; attempt++) {
    try {
      const head = await readHead()
      if (head < revision) throw new RestoredError(`the newest revision fell from ${revision} to ${head}`)
      await mapConcurrently(changes, limits.requests, (change) => verifyChange(client, streams, change, signal))
      return
    } catch (error) {
      if (error instanceof RestoredError || !isTransient(error) || attempt === attempts || signal.aborted) throw error
      await clock.sleep(limits.holdMs, signal)
    }
  }
}
