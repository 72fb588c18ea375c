import { isJsonObject } from '../../kubernetes/decode/decodeObject'
import { requiredObjectsOf } from '../../kubernetes/restore/needs'
import { restorableObject } from '../../kubernetes/restore/restorableObject'
import { isShortLivedResource } from '../../kubernetes/restore/restoreOrder'
import type { ValueRow } from '../../store/store'
import type { Scope } from '../common/scope'
import { isOfApp, recordedObject } from './recordedObject'
import { liveOf, type Place, readRow, rowsIn, type Then } from './rowsThen'

/** The objects of an application, as `resource/name`. Null means that all objects are selected. */
export type Members = ReadonlySet<string> | null

/**
 * Collects the objects that belong to the application and the Secrets, ConfigMaps, service accounts and claims that
 * they reference. The namespace is included if it was deleted. `owned` includes objects that a controller re-creates.
 */
export async function membersOf(scope: Scope, then: Then, owned: boolean): Promise<Members> {
  const { app } = then
  if (app === null) return null
  const members = new Set<string>()
  const needs = new Map<string, ReadonlySet<string>>()
  for (const place of then.places.filter(({ volumesOf }) => volumesOf === undefined)) {
    for await (const key of rowsIn(scope, then, place)) {
      const row = !owned && isShortLivedResource(key.key) ? null : await readRow(scope, then, key)
      if (row === null) continue
      const object = recordedObject(row)
      const isMade = object !== null && !owned && restorableObject(object, null)?.leftOut !== null
      if (object !== null && !isMade) needs.set(idOf(row), requiredObjectsOf(object))
      if (isOfApp(row, app) || (row.resource === 'namespaces' && !(await liveOf(scope, then, row)).isThere)) {
        members.add(idOf(row))
      }
    }
  }
  // Iterating a Set also visits entries added during the loop, so this follows references transitively.
  for (const member of members) for (const need of needs.get(member) ?? []) members.add(need)
  return members
}

const idOf = ({ resource, name }: Pick<ValueRow, 'resource' | 'name'>) => `${resource}/${name}`

/** Whether a version that was listed for a key selection belongs in the export. */
export function isMeant(row: ValueRow, { volumesOf }: Place, members: Members): boolean {
  if (volumesOf === undefined) return isMember(row, members)
  const spec = recordedObject(row)?.spec
  const claim = isJsonObject(spec) ? spec.claimRef : undefined
  if (!isJsonObject(claim) || claim.namespace !== volumesOf) return false
  return isMember({ resource: 'persistentvolumeclaims', name: String(claim.name) }, members)
}

function isMember(row: Pick<ValueRow, 'resource' | 'name'>, members: Members): boolean {
  return members === null || members.has(idOf(row)) || members.has(idOf(row).replace(/\d+$/, '#'))
}
