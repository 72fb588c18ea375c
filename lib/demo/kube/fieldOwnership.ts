import type { KubeObject, ManagedFields } from './objects'

/** The writer, as `metadata.managedFields` identifies it. */
export interface Actor {
  readonly manager: string
  readonly operation?: 'Apply' | 'Update'
  readonly subresource?: 'status' | 'scale'
}

/** Caches the result of `leavesOf` for the next write of the object. Written objects are never modified. */
const leavesAtWrite = new WeakMap<KubeObject, Map<string, string>>()

/** Caches the paths of each `fieldsV1` tree, because most writes keep most trees. */
const pathsOfTree = new WeakMap<object, readonly string[]>()

/**
 * Computes managedFields after a write. Changed fields move to the actor, and removed fields lose their owner.
 * Timestamps have one-second precision, as in the API server.
 */
export function managedFieldsAfterWrite(
  before: KubeObject | null,
  after: KubeObject,
  actor: Actor,
  time: string,
): ManagedFields[] {
  const old = before === null ? new Map<string, string>() : (leavesAtWrite.get(before) ?? leavesOf(before))
  const now = leavesOf(after)
  leavesAtWrite.set(after, now)
  const changed = new Set<string>()
  for (const [path, value] of now) if (old.get(path) !== value) changed.add(path)
  const operation = actor.operation ?? 'Update'
  const entries: ManagedFields[] = []
  let actorPaths: Set<string> = changed
  let actorTree: ManagedFields['fieldsV1'] | null = null
  for (const entry of before?.metadata.managedFields ?? []) {
    const owned = pathsOfTree.get(entry.fieldsV1) ?? pathsOf(entry.fieldsV1)
    pathsOfTree.set(entry.fieldsV1, owned)
    const paths = owned.filter((path) => now.has(path))
    if (entry.manager === actor.manager && entry.operation === operation && entry.subresource === actor.subresource) {
      actorPaths = new Set([...paths, ...changed])
      if (actorPaths.size === owned.length && paths.length === owned.length) actorTree = entry.fieldsV1
      if (changed.size === 0) entries.push(entry)
      continue
    }
    const kept = paths.filter((path) => !changed.has(path))
    if (kept.length === owned.length) entries.push(entry)
    else if (kept.length > 0) entries.push({ ...entry, fieldsV1: treeOf(kept) })
  }
  if (changed.size === 0) return entries
  const entry: ManagedFields = {
    manager: actor.manager,
    operation,
    apiVersion: after.apiVersion,
    time,
    fieldsType: 'FieldsV1',
    fieldsV1: actorTree ?? treeOf(actorPaths),
  }
  return [...entries, actor.subresource === undefined ? entry : { ...entry, subresource: actor.subresource }]
}

/** Joins path segments. No field name contains this character. */
const separator = '\u0001'
const notOwned = new Set(['apiVersion', 'kind'])
const ownedMetadata = ['labels', 'annotations', 'ownerReferences', 'finalizers', 'generateName']

/** Maps each owned field's path to its JSON text. A list is one field, unless its items have merge keys. */
function leavesOf(object: KubeObject): Map<string, string> {
  const leaves = new Map<string, string>()
  for (const [name, value] of Object.entries(object)) {
    if (notOwned.has(name)) continue
    const part = name === 'metadata' ? pickOwned(value) : value
    if (part !== undefined) addLeaves(leaves, `f:${name}`, part)
  }
  return leaves
}

function pickOwned(metadata: unknown): unknown {
  if (typeof metadata !== 'object' || metadata === null) return undefined
  const owned = Object.entries(metadata).filter(([name]) => ownedMetadata.includes(name))
  return owned.length === 0 ? undefined : Object.fromEntries(owned)
}

function addLeaves(leaves: Map<string, string>, path: string, value: unknown): void {
  if (Array.isArray(value)) {
    const keys = value.map(itemKey)
    if (value.length === 0 || keys.includes(null)) leaves.set(path, JSON.stringify(value))
    else {
      value.forEach((item, index) => {
        const itemPath = `${path}${separator}k:${keys[index]}`
        leaves.set(`${itemPath}${separator}.`, '')
        addLeaves(leaves, itemPath, item)
      })
    }
  } else if (typeof value === 'object' && value !== null) {
    const entries = Object.entries(value)
    if (entries.length === 0) leaves.set(path, '{}')
    for (const [name, item] of entries) if (item !== undefined) addLeaves(leaves, `${path}${separator}f:${name}`, item)
  } else {
    leaves.set(path, JSON.stringify(value))
  }
}

/** Returns the item's merge key, or null if its list is atomic. */
function itemKey(item: unknown): string | null {
  if (typeof item !== 'object' || item === null) return null
  if ('uid' in item && 'kind' in item) return JSON.stringify({ uid: item.uid })
  if ('containerPort' in item && 'protocol' in item) {
    return JSON.stringify({ containerPort: item.containerPort, protocol: item.protocol })
  }
  if ('port' in item && 'protocol' in item) return JSON.stringify({ port: item.port, protocol: item.protocol })
  if ('mountPath' in item) return JSON.stringify({ mountPath: item.mountPath })
  if ('ip' in item) return JSON.stringify({ ip: item.ip })
  if ('type' in item && 'status' in item) return JSON.stringify({ type: item.type })
  if ('name' in item && !('configMapRef' in item)) return JSON.stringify({ name: item.name })
  return null
}

function pathsOf(tree: object, prefix = ''): string[] {
  return Object.entries(tree).flatMap(([segment, below]) => {
    const path = prefix === '' ? segment : `${prefix}${separator}${segment}`
    if (typeof below !== 'object' || below === null || Object.keys(below).length === 0) return [path]
    return pathsOf(below, path)
  })
}

type Tree = { [segment: string]: Tree }

function treeOf(paths: Iterable<string>): Tree {
  const root: Tree = {}
  for (const path of paths) {
    let node = root
    for (const segment of path.split(separator)) {
      node[segment] ??= {}
      node = node[segment]
    }
  }
  return root
}
