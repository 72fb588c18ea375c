import { isAboutResource, keyTail, listResource, type ReadContext } from '../../apiserver'
import { AppError } from '../../core/errors'
import { minBigInt } from '../../core/int64'
import type { Cursor, StoreWriter } from '../../store'
import type { ApiInventory } from './apiInventory'
import { resourceSpan } from './apiPages'
import { prefixOf } from './resourceScope'
import type { SourceContext } from './sourceContext'

/** Every namespace has an object of these resources that does not change, such as the ServiceAccount `default`. */
const stableResources = ['namespaces', 'serviceaccounts', 'configmaps']

/**
 * Recognizes another cluster whose ID cannot be read: it has none of the recorded objects at its recorded revision.
 * All Pods or Leases can also change in the same cluster, so they suffice only if the server or CA has changed too.
 */
export async function lacksRecordedObjects(
  {
    writer,
    cluster,
    settings,
  }: Pick<SourceContext, 'cluster' | 'settings'> & { writer: Pick<StoreWriter, 'liveKeys'> },
  { served, head }: ApiInventory,
  { epoch, revision }: Cursor,
  hasMoved: boolean,
  context: ReadContext,
): Promise<boolean> {
  let hasCompared = false
  for (const resource of served.values()) {
    const keyPrefix = prefixOf(settings, resource)
    const [live = []] = await writer.liveKeys(cluster, epoch, [resourceSpan(keyPrefix, resource)])
    if (live.length === 0) continue
    const recorded = new Map(live.map(({ key, modRevision }) => [Buffer.from(key).toString('utf8'), modRevision]))
    async function hasRecordedAt(pinned: bigint): Promise<boolean> {
      for await (const { objects } of listResource(resource, pinned, { ...context, compareWith: head.read })) {
        if (objects.some((object) => recorded.get(keyPrefix + keyTail(object)) === object.revision)) return true
      }
      return false
    }
    const atHeadIfCompacted = (error: unknown) =>
      error instanceof AppError && error.code === 'NOT_COVERED' ? hasRecordedAt(head.latest) : Promise.reject(error)
    try {
      if (await hasRecordedAt(minBigInt(revision, head.latest)).catch(atHeadIfCompacted)) return false
      hasCompared ||= hasMoved || stableResources.includes(resource.plural)
    } catch (error) {
      if (!isAboutResource(error)) throw error
      // This rejects if the whole server fails, so that the comparison is repeated.
      await head.read()
    }
  }
  return hasCompared
}
