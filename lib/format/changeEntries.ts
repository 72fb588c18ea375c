import type { Change } from '../contract'
import { operationPauseMs, splitIntoOperations } from '../core/cluster/operations'
import { groupBy } from '../core/groupBy'

/** Turns a list of changes into the entries that are displayed. Every change is in exactly one entry. */

export interface ChangeEntry<T extends Change = Change> {
  /** A `batch` changes the same fields of many objects, most of them only once. Nothing shows that it is noise. */
  readonly kind: 'change' | 'operation' | 'batch' | 'rewrites'
  /** The newest of `changes`, which gives the entry its place in the list. */
  readonly change: T
  /** Newest first. */
  readonly changes: readonly T[]
}

/** How often an object's fields must be rewritten to be folded. Writes that a person can have made need more. */
const minRewrites = { automation: 3, other: 10 }
/** An operator with many objects fills a page before it returns to the first one. */
const minRewrittenObjects = 20
/** Two quick commands look like one, and two rows say more than their count. */
const minWrites = { helm: 2, sync: 2, command: 3 }

const keyOf = (change: Change): string => change.key ?? change.keyBase64 ?? ''

export const countObjects = (changes: readonly Change[]): number => new Set(changes.map(keyOf)).size

function groupsOf<T>(items: readonly T[], idOf: (item: T) => string | undefined): T[][] {
  const groups = groupBy(items, idOf)
  groups.delete(undefined)
  return [...groups.values()]
}

/** Returns the operations with several writes. `changes` and each operation are sorted newest first. */
export function operationsIn<T extends Change>(changes: readonly T[]): T[][] {
  return splitIntoOperations(changes.toReversed(), (change) => {
    const operation = change.grouping?.operation
    return operation === undefined ? null : { ...operation, key: keyOf(change), isCreation: change.op === 'create' }
  })
    .filter((writes) => writes.length >= minWrites[writes[0]?.grouping?.operation?.tool ?? 'command'])
    .map((writes) => writes.reverse())
}

function rewritesIn<T extends Change>(changes: readonly T[]): T[][] {
  const isAutomation = ({ grouping, manager }: T) => grouping?.operation === undefined && manager !== null
  return groupsOf(changes, ({ grouping }) => grouping?.rewrite?.id).map((similar) => {
    const byObject = groupsOf(similar, keyOf)
    const writer = similar.every(isAutomation) ? 'automation' : 'other'
    if (writer === 'automation' && byObject.length >= minRewrittenObjects) return similar
    const repeated = new Set(byObject.filter(({ length }) => length >= minRewrites[writer]).flat())
    return similar.filter((change) => repeated.has(change))
  })
}

/** `changes` must be sorted newest first. */
export function entriesOf<T extends Change>(changes: readonly T[]): ChangeEntry<T>[] {
  const groups = new Map<T, ChangeEntry<T>>()
  const add = (kind: ChangeEntry['kind'], group: readonly T[]) => {
    const entry = group[0] && { kind, change: group[0], changes: group }
    if (entry !== undefined) for (const change of group) groups.set(change, entry)
  }
  const related = changes.filter(({ grouping }) => grouping !== undefined)
  // Rewrites come first, because each round of a script that runs kubectl is also a command.
  for (const group of rewritesIn(related)) add(group.length >= 2 * countObjects(group) ? 'rewrites' : 'batch', group)
  for (const group of operationsIn(related.filter((change) => !groups.has(change)))) add('operation', group)
  return changes
    .filter((change) => (groups.get(change)?.change ?? change) === change)
    .map((change) => groups.get(change) ?? { kind: 'change', change, changes: [change] })
}

/** Whether an entry can have more changes before `oldest`, at which a partly loaded list ends. */
export function mayContinue({ kind, changes }: ChangeEntry, oldest: Change | undefined): boolean {
  const first = changes.at(-1)
  if (first === undefined || oldest === undefined) return false
  const tool = first.grouping?.operation?.tool
  if (kind !== 'operation' || tool === undefined) return true
  // A run of Helm begins with the creation of its Secret.
  if (changes.some(({ op, name }) => op === 'create' && name?.startsWith('sh.helm.release.'))) return false
  return Date.parse(first.at) - Date.parse(oldest.at) <= operationPauseMs[tool]
}

/** The lines of a cluster's configuration that name a rewrite as a heartbeat. Null if the setting cannot apply. */
export function heartbeatLines({ manager, grouping }: Change): string | null {
  if (manager === null || grouping?.rewrite?.heartbeat !== 'possible') return null
  const fields = grouping.rewrite.fields.map((field) => `      - ${JSON.stringify(field)}`)
  return ['heartbeats:', `  - manager: ${JSON.stringify(manager)}`, '    fields:', ...fields].join('\n')
}
