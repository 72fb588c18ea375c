import {
  causeOf,
  isSpecific,
  mapConcurrently,
  type ObjectStream,
  type ReadContext,
  ResourceError,
  RestoredError,
  verifyChange,
} from '../../apiserver'
import { isTransient } from '../../core/errors'
import type { ClusterRef, StoreWriter } from '../../store'

interface Context extends ReadContext {
  readonly cluster: ClusterRef
  readonly writer: Pick<StoreWriter, 'cursor' | 'lastChanged'>
}

/** This many live objects are compared, and as many deleted ones. The newest few are usually Leases. */
export const comparedObjects = 8
/** An API server that has just started rejects some requests while its caches fill. */
const attempts = 5

/**
 * Checks that the cluster still has the newest recorded changes, and rejects with a `RestoredError` otherwise. After a
 * restore without a revision bump, a watch resumes without an error once the cluster has reached its revision again.
 */
export async function verifyHistory(
  context: Context,
  streams: readonly ObjectStream[],
  readHead: () => Promise<bigint>,
): Promise<void> {
  const { limits, clock, cluster, writer, signal } = context
  const { epoch, revision } = await writer.cursor(cluster)
  const changes = await writer.lastChanged(cluster, epoch, revision, comparedObjects)
  for (let attempt = 1; ; attempt++) {
    try {
      const head = await readHead()
      if (head < revision) throw new RestoredError(`the newest revision fell from ${revision} to ${head}`, head)
      const unlessUnreadable = (error: unknown) => {
        // An unreadable resource proves nothing, and must not stop the recording of the others.
        const isFinal = attempt === attempts || error instanceof ResourceError || isSpecific(causeOf(error))
        if (error instanceof RestoredError || !isFinal) throw error
      }
      await mapConcurrently(changes, limits.requests, (change) =>
        verifyChange(streams, change, { ...context, compareWith: readHead }).catch(unlessUnreadable),
      )
      return
    } catch (error) {
      if (error instanceof RestoredError || !isTransient(error) || attempt === attempts || signal.aborted) throw error
      await clock.sleep(limits.holdMs, signal)
    }
  }
}
