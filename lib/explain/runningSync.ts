import { runningSyncIn, type SyncSource } from '../kubernetes/dependencies/syncs'
import { keyTextOf, type ObjectHistory } from './objectHistory'

/** The sync that an Application or Kustomization reports as running at a revision. Null if none is recorded. */
export async function runningSync(history: ObjectHistory, source: SyncSource, revision: bigint) {
  const { resource, namespace, name } = source
  const filter = { resources: [resource], name, toRevision: revision, ...(namespace && { namespaces: [namespace] }) }
  const [row] = await history.changes(filter, 1)
  const version = row && (await history.at(keyTextOf(row), row.revision))
  const id = version && runningSyncIn(version.object)
  return version && id ? { key: version.key, id } : null
}
