import { createBoundedCache } from '../../core/boundedCache'
import { prefixRange } from '../../core/text/keyBytes'
import { keptValueAt } from '../../history/common/keptValue'
import { perReader } from '../../history/common/readerCache'
import { decodeStored } from '../../kubernetes/decode/decodedObjectCache'
import { textIn } from '../../kubernetes/dependencies/paths'
import { scopeIdOf } from '../../kubernetes/dependencies/rbacAccess'
import type { Permission } from '../../kubernetes/describe/permissions'
import type { RbacSource } from './rbacHistory'

const maxDefinitions = 5_000
/** A definition can have megabytes, and the role `edit` can name hundreds, so each version is read only once. */
const scopesOf = perReader(() => createBoundedCache<string, string>(1024 * 1024))

/**
 * Returns the custom and aggregated resources of the permissions that are known to be cluster-scoped. The recorded
 * definition at the revision decides, and otherwise the last discovery.
 */
export async function clusterScopedAmong(
  { reader, cluster, epoch, root }: RbacSource,
  revision: bigint,
  permissions: readonly Permission[],
): Promise<string[]> {
  // The group of a custom resource must contain a dot.
  const ids = new Set(permissions.filter(({ group }) => group?.includes('.')).map(scopeIdOf))
  if (ids.size === 0) return []
  const prefix = `${root}/apiextensions.k8s.io/customresourcedefinitions/`
  const [served, keys] = await Promise.all([
    reader.apiResources(cluster),
    reader.keysAt(cluster, epoch, revision, prefixRange(prefix), { limit: maxDefinitions, afterKey: null }),
  ])
  const definitions = new Map(keys.map((one) => [Buffer.from(one.key).toString().slice(prefix.length), one]))
  const discovered = new Set(served.filter(({ namespaced }) => !namespaced).map(({ resource }) => resource))

  async function definedScope(name: string): Promise<string> {
    const definition = definitions.get(name)
    if (definition === undefined) return ''
    const id = `${cluster.id} ${epoch} ${definition.modRevision} ${name}`
    const known = scopesOf(reader).get(id)
    if (known !== undefined) return known
    const row = await keptValueAt(reader, cluster, epoch, definition.key, definition.modRevision)
    const scope = row?.value ? textIn(decodeStored(row.value).object, 'spec.scope') : ''
    scopesOf(reader).set(id, scope, id.length)
    return scope
  }

  const found: string[] = []
  for (const id of ids) {
    const name = id.split('/').reverse().join('.')
    const scope = await definedScope(name)
    if (scope === 'Cluster' || (scope === '' && discovered.has(name))) found.push(id)
  }
  return found
}
