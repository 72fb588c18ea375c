import { isJsonObject, type JsonObject } from '../../kubernetes/decode/decodeObject'
import { presentValue } from '../../kubernetes/decode/presentValue'
import { keptValueAt } from '../../query/common/keptValue'
import { structuralDiff } from '../../query/values/structuralDiff'
import type { ChangeRow, ClusterRef, StoreReader } from '../../store'
import { widensAccess } from './rbacWidening'

/** Tests of a change that need its old and new value: whether a path changed, and whether RBAC access widened. */

type Reader = Pick<StoreReader, 'valueAt'>

/**
 * Tests whether a change affects `path`, which uses the notation of `structuralDiff`. For example, `spec.template`
 * matches a change to `spec.template.spec`, and also a change that replaces all of `spec`.
 */
export function changedPath(
  reader: Reader,
  cluster: ClusterRef,
  path: string,
): (change: ChangeRow) => Promise<boolean> {
  const bare = path.replace(/^\.+/, '')
  return async (change) => {
    const [before, after] = await valuesBeforeAndAfter(reader, cluster, change)
    return structuralDiff(before, after).some((difference) => {
      // The whole object was created or deleted, so the change matches if the object contains the path.
      if (difference.path === '') return containsPath(difference.before ?? difference.after, bare)
      if (!difference.path.startsWith(bare))
        return bare.startsWith(difference.path) && /^[.[]/.test(bare.slice(difference.path.length))
      return difference.path.length === bare.length || /^[.[]/.test(difference.path.slice(bare.length))
    })
  }
}

export function widenedAccess(reader: Reader, cluster: ClusterRef): (change: ChangeRow) => Promise<boolean> {
  return async (change) => {
    if (change.op === 'delete') return false
    const [before, after] = await valuesBeforeAndAfter(reader, cluster, change)
    return isJsonObject(after) && widensAccess(isJsonObject(before) ? before : null, after)
  }
}

async function valuesBeforeAndAfter(
  reader: Reader,
  cluster: ClusterRef,
  change: ChangeRow,
): Promise<[unknown, unknown]> {
  const valueAtRevision = async (revision: bigint) => {
    const row = (await keptValueAt(reader, cluster, change.epoch, change.key, revision)) ?? null
    if (row === null || row.value === null || row.op === 'delete') return undefined
    const shown = presentValue(row.key, row.value, row.revision)
    if (!isJsonObject(shown.object)) return shown.object
    // These fields change with every write, so they are ignored.
    const metadata: JsonObject = isJsonObject(shown.object.metadata) ? { ...shown.object.metadata } : {}
    delete metadata.managedFields
    delete metadata.resourceVersion
    return { ...shown.object, metadata }
  }
  return await Promise.all([valueAtRevision(change.revision - 1n), valueAtRevision(change.revision)])
}

function containsPath(object: unknown, path: string): boolean {
  let current: unknown = object
  for (const name of path.split('.')) {
    const field = name.replace(/\[.*$/, '')
    if (!isJsonObject(current) || !Object.hasOwn(current, field)) return false
    current = current[field]
  }
  return true
}
