import { isAboutResource, keyTail, listResource, namespacedPrefix, type ReadContext } from '../../apiserver'
import type { ApiInventory } from './apiInventory'
import { prefixEnd } from './apiPages'
import { prefixOf } from './resourceScope'
import type { SourceContext } from './sourceContext'

/** Recognizes another cluster whose ID cannot be read: it has none of the recorded objects at its recorded revision. */
export async function lacksRecordedObjects(
  { writer, cluster, settings }: SourceContext,
  { served, head }: ApiInventory,
  epoch: number,
  context: ReadContext,
): Promise<boolean> {
  let hasCompared = false
  for (const resource of served.values()) {
    const keyPrefix = prefixOf(settings, resource)
    const start = namespacedPrefix(keyPrefix, resource)
    const live = await writer.liveKeys(cluster, epoch, Buffer.from(start), prefixEnd(start))
    if (live.length === 0) continue
    const recorded = new Map(live.map(({ key, modRevision }) => [Buffer.from(key).toString('utf8'), modRevision]))
    try {
      for await (const { objects } of listResource(resource, head.latest, { ...context, compareWith: head.read })) {
        if (objects.some((object) => recorded.get(keyPrefix + keyTail(object)) === object.revision)) return false
      }
      hasCompared = true
    } catch (error) {
      if (!isAboutResource(error)) throw error
      // This rejects if the whole server fails, so that the comparison is repeated.
      await head.read()
    }
  }
  return hasCompared
}
