import { type EscapedText, showKey } from '@/app/_client/keyName'
import { compareValues, type Sort, type SortValue } from '@/app/_ui/table'
import type { KeyItem, KeyName } from '@/lib/contract'
import { type BranchName, branchId, type Level } from './keysQueries'

/** Flattens the loaded levels of the keyspace into the rows of the tree. */

interface Node {
  readonly id: string
  readonly label: EscapedText
  readonly valueBytes: number
  /** The node's value bytes as a fraction of the total for all loaded nodes in its level. */
  readonly share: number
  readonly isUncertain?: true
}
export interface BranchNode extends Node {
  readonly kind: 'branch'
  readonly name: BranchName
  readonly count: number
}
export interface KeyNode extends Node {
  readonly kind: 'key'
  readonly name: KeyName
  readonly modRevision: string
  readonly leaseId: string | null
}
export type TreeNode = BranchNode | KeyNode

interface RowPosition {
  readonly depth: number
  /** The 1-based position among its siblings, for assistive technology. */
  readonly position: number
  readonly siblings: number
}
export type TreeRow =
  | (RowPosition & { readonly kind: 'branch'; readonly id: string; readonly node: BranchNode; readonly open: boolean })
  | (RowPosition & { readonly kind: 'key'; readonly id: string; readonly node: KeyNode })
  | (RowPosition & {
      readonly kind: 'more'
      readonly id: string
      readonly branch: string
      readonly shown: number
      readonly sorted: boolean
    })
  | (RowPosition & { readonly kind: 'loading'; readonly id: string })
  | (RowPosition & { readonly kind: 'failed'; readonly id: string; readonly branch: string; readonly error: unknown })

export interface LoadedLevel {
  readonly level: Level | null
  readonly error: unknown
}

export const sortable = ['name', 'keys', 'bytes', 'revision'] as const
export const byName: Sort = { column: 'name', descending: false }

const sortValues: Readonly<Record<string, (node: TreeNode) => SortValue>> = {
  keys: (node) => (node.kind === 'branch' ? node.count : 1),
  bytes: (node) => node.valueBytes,
  revision: (node) => (node.kind === 'key' ? BigInt(node.modRevision) : null),
}

/** Labels and sorts the children of one branch. The API returns them in key order. */
export function prepareLevel(level: Level, sort: Sort): readonly TreeNode[] {
  const total = level.items.reduce((sum, item) => sum + item.valueBytes, 0)
  const nodes = level.items.map((item) => ({
    ...nodeOf(item, total),
    ...(item.uncertain && { isUncertain: true as const }),
  }))
  const sortValueOf = sortValues[sort.column]
  if (sortValueOf !== undefined)
    return nodes.sort((a, b) => compareValues(sortValueOf(a), sortValueOf(b), sort.descending))
  return sort.descending ? nodes.reverse() : nodes
}

function nodeOf(item: KeyItem, total: number): TreeNode {
  const share = total === 0 ? 0 : item.valueBytes / total
  if ('prefix' in item) {
    const name: BranchName = { prefix: item.prefix, prefixBase64: item.prefixBase64 }
    const label = labelOf(keyOfBranch(name), 'branch')
    return {
      kind: 'branch',
      id: `b ${branchId(name)}`,
      name,
      label,
      count: item.count,
      valueBytes: item.valueBytes,
      share,
    }
  }
  const name: KeyName = item.keyBase64 === undefined ? { key: item.key } : { keyBase64: item.keyBase64 }
  return {
    kind: 'key',
    id: keyNodeId(name),
    name,
    label: labelOf(name, 'key'),
    valueBytes: item.valueBytes,
    share,
    modRevision: item.modRevision,
    leaseId: item.leaseId,
  }
}

export const keyOfBranch = ({ prefix, prefixBase64 }: BranchName): KeyName =>
  prefixBase64 === undefined ? { key: prefix } : { keyBase64: prefixBase64 }

/** A label is a complete segment, so the prefix `/a/we` shows the key `/a/web` as "web", not "b". */
function labelOf(name: KeyName, kind: TreeNode['kind']): EscapedText {
  const { text, escaped } = showKey(name)
  const start = (kind === 'branch' ? text.slice(0, -1) : text).lastIndexOf('/') + 1
  return { text: text.slice(start), escaped: escaped && text.includes('\\', start) }
}

export const keyNodeId = (name: KeyName): string =>
  name.keyBase64 === undefined ? `k ${name.key ?? ''}` : `x ${name.keyBase64}`

/** Caches prepared levels per response, so that opening a branch does not label and sort 100,000 keys again. */
export function createLevelCache(): (level: Level, sort: Sort) => readonly TreeNode[] {
  const prepared = new WeakMap<Level, { readonly sort: string; readonly nodes: readonly TreeNode[] }>()
  return (level, sort) => {
    const text = `${sort.column} ${sort.descending}`
    const cached = prepared.get(level)
    if (cached?.sort === text) return cached.nodes
    const nodes = prepareLevel(level, sort)
    prepared.set(level, { sort: text, nodes })
    return nodes
  }
}

export interface TreeInput {
  readonly root: string
  readonly levels: ReadonlyMap<string, LoadedLevel>
  readonly open: ReadonlySet<string>
  readonly sort: Sort
  readonly nodesOf: (level: Level, sort: Sort) => readonly TreeNode[]
}

export function flattenTree(input: TreeInput): readonly TreeRow[] {
  const rows: TreeRow[] = []
  appendLevel(rows, input, input.root, 1)
  return rows
}

function appendLevel(rows: TreeRow[], input: TreeInput, branch: string, depth: number): void {
  const { level, error } = input.levels.get(branch) ?? { level: null, error: null }
  const onlyChild = { depth, position: 1, siblings: 1 }
  if (level === null) {
    rows.push(
      error === null || error === undefined
        ? { kind: 'loading', id: `… ${branch}`, ...onlyChild }
        : { kind: 'failed', id: `! ${branch}`, branch, error, ...onlyChild },
    )
    return
  }
  const nodes = input.nodesOf(level, input.sort)
  const hasMore = level.nextCursor !== null
  const siblings = nodes.length + (hasMore ? 1 : 0)
  nodes.forEach((node, index) => {
    const rowPosition = { id: node.id, depth, position: index + 1, siblings }
    if (node.kind === 'key') {
      rows.push({ kind: 'key', node, ...rowPosition })
      return
    }
    const id = branchId(node.name)
    const open = input.open.has(id)
    rows.push({ kind: 'branch', node, open, ...rowPosition })
    if (open) appendLevel(rows, input, id, depth + 1)
  })
  if (!hasMore) return
  const sorted = input.sort.column !== byName.column || input.sort.descending
  rows.push({
    kind: 'more',
    id: `+ ${branch}`,
    branch,
    shown: nodes.length,
    sorted,
    depth,
    position: siblings,
    siblings,
  })
}

/** Totals the keys and bytes of a level. If `more` is true, it is partly loaded and the totals are lower bounds. */
export function levelTotals(level: Level): {
  readonly keys: number
  readonly valueBytes: number
  readonly more: boolean
} {
  return {
    keys: level.items.reduce((sum, item) => sum + ('prefix' in item ? item.count : 1), 0),
    valueBytes: level.items.reduce((sum, item) => sum + item.valueBytes, 0),
    more: level.nextCursor !== null,
  }
}

/** If the root has at most this many branches, they start expanded so that the first view is not nearly empty. */
const maxInitiallyOpen = 4

export function initiallyOpenBranches(level: Level): readonly string[] {
  const branches = level.items.flatMap((item) => ('prefix' in item ? [branchId(item)] : []))
  return branches.length <= maxInitiallyOpen ? branches : []
}
