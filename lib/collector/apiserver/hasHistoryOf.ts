import { isAboutResource, type ReadContext, RestoredError, verifyChange } from '../../apiserver'
import type { Cursor, StoreWriter } from '../../store'
import type { ApiInventory } from './apiInventory'
import { lacksRecordedObjects } from './lacksRecordedObjects'
import { prefixOf } from './resourceScope'
import type { SourceContext } from './sourceContext'
import { comparedObjects } from './verifyHistory'

/** Whether the cluster behind an API server continues the history of an epoch. Without IDs, its objects decide. */
export async function hasHistoryOf(
  source: Pick<SourceContext, 'cluster' | 'settings'> & { writer: Pick<StoreWriter, 'lastChanged' | 'liveKeys'> },
  inventory: ApiInventory & { readonly clusterId: string | null },
  cursor: Cursor,
  context: ReadContext,
): Promise<boolean> {
  const { clusterId, head, served } = inventory
  if (head.latest < cursor.revision) return false
  const isOther =
    clusterId === null || cursor.etcdClusterId === null
      ? await lacksRecordedObjects(source, inventory, cursor, true, context)
      : clusterId !== cursor.etcdClusterId
  if (isOther) return false
  const resources = [...served.values()].map((resource) => ({
    resource,
    keyPrefix: prefixOf(source.settings, resource),
  }))
  for (const change of await source.writer.lastChanged(
    source.cluster,
    cursor.epoch,
    cursor.revision,
    comparedObjects,
  )) {
    try {
      await verifyChange(resources, change, { ...context, compareWith: head.read })
    } catch (error) {
      if (error instanceof RestoredError) return false
      if (!isAboutResource(error)) throw error
    }
  }
  return true
}
