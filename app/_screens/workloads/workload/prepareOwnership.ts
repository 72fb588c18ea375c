import type { OwnedObject, WorkloadResponse } from '@/lib/contract'
import { groupBy } from '@/lib/core/groupBy'

/** A row of the ownership tree. Owners are above the workload, and owned and related objects are below it. */
export interface OwnershipRow {
  readonly id: string
  readonly depth: number
  /** Null for the workload itself. */
  readonly object: OwnedObject | null
  readonly kind: string
  readonly namespace: string | null
  readonly name: string
  readonly group: string
  readonly key: string
  /** The Node that a pod runs on. */
  readonly node: OwnedObject | null
  readonly gone: boolean
}

type Root = Pick<WorkloadResponse, 'key' | 'kind' | 'namespace' | 'name' | 'group' | 'ownership'>

/** Limits the traversal, because stored owner references can form a cycle. */
const MAX_DEPTH = 8

/** Flattens the ownership tree to rows, with deleted siblings last. A Node gets no row and appears in its pod's row. */
export function prepareOwnership(root: Root): readonly OwnershipRow[] {
  const owners = ownersOf(root)
  const below = root.ownership.filter(({ relation }) => relation !== 'owner' && relation !== 'node')
  const children = groupBy(below, (object) => object.of)
  const nodes = new Map<string, OwnedObject>()
  for (const object of root.ownership) {
    if (object.relation === 'node' && (nodes.get(object.of)?.to ?? '') !== null) nodes.set(object.of, object)
  }
  const rows: OwnershipRow[] = []
  const add = (object: OwnedObject | null, named: Omit<Root, 'ownership'>, depth: number) => {
    const { key, kind, namespace, name, group } = named
    rows.push({
      id: `${rows.length} ${key}`,
      depth,
      object,
      kind,
      namespace,
      name,
      group,
      key,
      node: nodes.get(key) ?? null,
      gone: object !== null && object.to !== null,
    })
  }
  const walk = (key: string, depth: number) => {
    const own = children.get(key) ?? []
    const sorted = [...own.filter(({ to }) => to === null), ...own.filter(({ to }) => to !== null)]
    for (const child of sorted) {
      add(child, child, depth)
      if (depth < MAX_DEPTH) walk(child.key, depth + 1)
    }
  }
  owners.forEach((owner, index) => {
    add(owner, owner, index)
  })
  add(null, root, owners.length)
  walk(root.key, owners.length + 1)
  return rows
}

/** Returns the owners from the topmost to the direct one. */
function ownersOf(root: Root): readonly OwnedObject[] {
  const found: OwnedObject[] = []
  let key = root.key
  while (found.length < MAX_DEPTH) {
    const owner = root.ownership.find((one) => one.relation === 'owner' && one.of === key)
    if (owner === undefined || found.includes(owner)) break
    found.unshift(owner)
    key = owner.key
  }
  return found
}

/** Removes deleted objects and their descendants. */
export function withoutDeleted(rows: readonly OwnershipRow[]): readonly OwnershipRow[] {
  const shown: OwnershipRow[] = []
  let hiddenDepth = Number.POSITIVE_INFINITY
  for (const row of rows) {
    if (row.depth > hiddenDepth) continue
    hiddenDepth = row.gone ? row.depth : Number.POSITIVE_INFINITY
    if (!row.gone) shown.push(row)
  }
  return shown
}
