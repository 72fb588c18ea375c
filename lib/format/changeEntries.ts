import type { Change } from '../contract'
import { candidatesOf, filterWaitMs } from '../contract/plain'
import { operationPauseMs, pauseMsOf, splitIntoOperations } from '../core/cluster/operations'
import { groupBy } from '../core/groupBy'
import { burstsIn, seriesIn } from './keySeries'
import { sustained } from './sustained'

/** Turns a list of changes into the entries that are displayed. Every change is in exactly one entry. */

export interface ChangeEntry<T extends Change = Change> {
  /**
   * A `batch` changes the same fields of many objects once, creates or deletes many similar keys at once, or is a
   * person's loop. Nothing shows that it is noise. A `series` creates or deletes such keys steadily.
   */
  readonly kind: 'change' | 'operation' | 'batch' | 'rewrites' | 'series' | 'first-read' | 'events'
  /** The newest of `changes`, which gives the entry its place in the list. */
  readonly change: T
  /** Newest first. */
  readonly changes: readonly T[]
}

/** How often an object's fields must be rewritten to be folded. Writes that a person can have made need more. */
export const minRewrites = { automation: 3, other: 10 }
/** Noise is a rate. Writes that are further apart are edits, however many there are. */
export const maxRewritePauseMs = 600_000
/** Writes that have gone on for this long without being folded are not noise. */
export const foldedWithinMs = minRewrites.other * maxRewritePauseMs
/** An operator with many objects fills a page before it returns to the first one. */
const minRewrittenObjects = 20
/** Two quick commands look like one, and two rows say more than their count. */
const minWrites = { helm: 2, sync: 2, command: 3, drain: 2, renewal: 2, transaction: 2 }
/** A search that finds one or two objects of the first read shows their names. */
const minFirstRead = 3

const keyOf = (change: Change): string => change.key ?? change.keyBase64 ?? ''

/** Kubernetes writes the same Event again each time that it repeats. A list of several clusters names each change's. */
const eventIdOf = (change: Change & { readonly cluster?: string }): string | undefined =>
  change.resource === 'events' ? `${change.cluster} ${change.epoch} ${keyOf(change)}` : undefined

export const countObjects = (changes: readonly Change[]): number => new Set(changes.map(keyOf)).size

function groupsOf<T>(items: readonly T[], idOf: (item: T) => string | undefined): T[][] {
  const groups = groupBy(items, idOf)
  groups.delete(undefined)
  return [...groups.values()]
}

/** Returns the operations with several writes. `changes` and each operation are sorted newest first. */
export const operationsIn = <T extends Change>(changes: readonly T[]): T[][] =>
  operationsOfAnySize(changes).filter(
    (writes) => writes.length >= minWrites[writes[0]?.grouping?.operation?.tool ?? 'command'],
  )

export function operationsOfAnySize<T extends Change>(changes: readonly T[]): T[][] {
  const byWriter = groupBy(changes, ({ grouping }) => grouping?.operation?.writer)
  const hasEviction = (drain: string, atMs: number) =>
    byWriter.get(drain)?.some(({ at }) => Math.abs(Date.parse(at) - atMs) <= operationPauseMs.drain)
  return splitIntoOperations(changes.toReversed(), (change) => {
    const { operation, drain } = change.grouping ?? {}
    // Without an eviction, a cordon belongs to its command.
    if (drain !== undefined && hasEviction(drain, Date.parse(change.at)))
      return { writer: drain, tool: 'drain', atMs: Date.parse(change.at), key: keyOf(change), isCreation: false }
    const isCreation = change.op === 'create'
    return operation === undefined ? null : { ...operation, key: keyOf(change), isCreation }
  })
    .flatMap(byKnownAuthor)
    .map((writes) => writes.reverse())
}

/** A release or a sync stays whole if the audit log lacks some of its writes. But anyone can use its field manager. */
function byKnownAuthor<T extends Change>(writes: T[]): T[][] {
  const authorOf = ({ by }: T) => (by === undefined || by.certainty === 'oneOf' ? '' : `${by.user} ${by.actingAs}`)
  const authors = groupBy(writes, authorOf)
  return authors.size - Number(authors.has('')) > 1 ? [...authors.values()] : [writes]
}

/** The newest writes wait for their author. Until it arrives, they count for the automation that wrote before them. */
function byAuthor<T extends Change>(similar: readonly T[]): T[][] {
  const known = similar.findIndex(({ by }) => by !== undefined)
  const [newest, expected] = [similar[0], similar[known]]
  const isPending = (change: T, at: number) =>
    at < known &&
    !expected?.grouping?.rewrite?.isByPerson &&
    Date.parse(newest?.at ?? '') - Date.parse(change.at) < filterWaitMs
  const authors = new Map(similar.map((change, at) => [change, isPending(change, at) ? expected?.by : change.by]))
  const idOf = (by: Change['by']) =>
    JSON.stringify(by && candidatesOf(by).map(({ user, actingAs }) => [user, actingAs]))
  return groupsOf(similar, (change) => idOf(authors.get(change)) ?? '')
}

function rewritesIn<T extends Change>(changes: readonly T[]): T[][] {
  const isAutomation = ({ grouping, manager }: T) =>
    grouping?.operation === undefined && !grouping?.rewrite?.isByPerson && manager !== null
  const bursts = groupsOf(changes, ({ grouping }) => grouping?.rewrite?.id)
    .flatMap(byAuthor)
    .flatMap((similar) => sustained(similar, maxRewritePauseMs))
  return bursts.map((similar) => {
    const byObject = groupsOf(similar, keyOf)
    const writer = similar.every(isAutomation) ? 'automation' : 'other'
    if (writer === 'automation' && byObject.length >= minRewrittenObjects) return similar
    const repeated = new Set(
      byObject
        .flatMap((own) => sustained(own, maxRewritePauseMs))
        .filter(({ length }) => length >= minRewrites[writer])
        .flat(),
    )
    return similar.filter((change) => repeated.has(change))
  })
}

const isNoise = (group: readonly Change[]) =>
  group.length >= 2 * countObjects(group) && !group.some(({ grouping }) => grouping?.rewrite?.isByPerson)

/** Whether an entry is what a program keeps writing. It is no edit, and a short list puts it last. */
export const isNoiseEntry = (entry: Pick<ChangeEntry, 'kind'> | undefined): boolean =>
  entry?.kind === 'rewrites' || entry?.kind === 'series'

/** `changes` must be sorted newest first. */
export function entriesOf<T extends Change>(changes: readonly T[]): ChangeEntry<T>[] {
  const groups = new Map<T, ChangeEntry<T>>()
  const add = (kind: ChangeEntry['kind'], group: readonly T[]) => {
    const entry = group[0] && { kind, change: group[0], changes: group }
    if (entry !== undefined) for (const change of group) groups.set(change, entry)
  }
  const related = changes.filter(({ grouping }) => grouping !== undefined)
  for (const group of groupsOf(related, ({ grouping }) => grouping?.firstRead))
    if (group.length >= minFirstRead) add('first-read', group)
  // Rewrites come first, because each round of a script that runs kubectl is also a command.
  for (const group of rewritesIn(related)) add(isNoise(group) ? 'rewrites' : 'batch', group)
  const isLeft = (change: T) => !groups.has(change)
  // A program can write each of its results in a transaction.
  for (const group of seriesIn(changes.filter(isLeft))) add('series', group)
  for (const group of operationsIn(related.filter(isLeft))) add('operation', group)
  for (const group of burstsIn(changes.filter(isLeft))) add('batch', group)
  for (const group of groupsOf(changes, (change) => (groups.has(change) ? undefined : eventIdOf(change))))
    if (group.length > 1) add('events', group)
  return changes
    .filter((change) => (groups.get(change)?.change ?? change) === change)
    .map((change) => groups.get(change) ?? { kind: 'change', change, changes: [change] })
}

/** Whether an entry can have more changes before `oldest`, at which a partly loaded list ends. */
export function mayContinue({ kind, changes }: ChangeEntry, oldest: Change | undefined): boolean {
  const first = changes.at(-1)
  if (first === undefined || oldest === undefined) return false
  if (kind === 'first-read') return true
  if (kind === 'events') return first.op !== 'create'
  const operation = first.grouping?.operation
  if (kind !== 'operation' || operation === undefined)
    return Date.parse(first.at) - Date.parse(oldest.at) <= maxRewritePauseMs
  if (operation.tool === 'transaction') return first.revision === oldest.revision && first.ordinal > 0
  // A run of Helm begins with the creation of its Secret.
  if (changes.some(({ op, name }) => op === 'create' && name?.startsWith('sh.helm.release.'))) return false
  return Date.parse(first.at) - Date.parse(oldest.at) <= pauseMsOf(operation)
}

/** Whether an entry is many similar keys that came or went, steadily or at once. */
export const isOfNewKeys = ({ kind, change }: ChangeEntry): boolean =>
  kind === 'series' || (kind === 'batch' && change.op !== 'update')

/** The lines of a cluster's configuration that name a rewrite as a heartbeat. Null if the setting cannot apply. */
export function heartbeatLines({
  change: { manager, grouping },
  changes,
}: Pick<ChangeEntry, 'change' | 'changes'>): string | null {
  if (grouping?.rewrite?.heartbeat !== 'possible') return null
  const listOf = (items: readonly string[]) => items.map((item) => `      - ${JSON.stringify(item)}`)
  const { fields } = grouping.rewrite
  const subject =
    manager === null
      ? ['  - keys:', ...listOf([...new Set(changes.map(keyOf))].sort())]
      : [`  - manager: ${JSON.stringify(manager)}`]
  return ['heartbeats:', ...subject, ...(fields.length > 0 ? ['    fields:', ...listOf(fields)] : [])].join('\n')
}
