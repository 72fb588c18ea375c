import { z } from 'zod'
import { type Alert, type AnswerOf, isEtcdGrant } from '../../contract'
import { operationPauseMs } from '../../core/cluster/operations'
import { groupBy } from '../../core/groupBy'
import { distinctAuthors } from '../../format/notice'
import { operationsOfChanges } from '../../history/changes/operationsOfChanges'
import { readCursor, writeCursor } from '../../history/common/pageCursor'
import type { Scope } from '../../history/common/scope'
import type { AcknowledgeableAlert, AlertFilter } from '../../store'
import { alertContext } from './alertContext'
import { alertItem } from './alertItem'

/**
 * Lists alerts with one item for the notices that a rule has about one operation. Operations overlap in time, so the
 * alerts are grouped in batches. An operation that can continue in another batch says that its count is partial.
 */

/** Grouping reads each change, so this bounds the work of a request. */
const changesPerBatch = 1_000
const longestPauseMs = Math.max(...Object.values(operationPauseMs))

/** Where the batch starts, how many of its items have been listed, and whether a batch precedes it. */
const position = z.tuple([z.number().int(), z.string().max(200), z.number().int().min(0), z.boolean()])

interface Entry {
  readonly newest: AcknowledgeableAlert
  readonly operation?: Alert['operation']
}

export async function onePerOperation(
  scope: Scope,
  filter: AlertFilter,
  { limit, cursor }: { readonly limit: number; readonly cursor?: string | undefined },
): Promise<AnswerOf<'alerts'>> {
  const start = readCursor(cursor, 'operation-alerts', position)
  const [, , listed = 0, isContinued = false] = start ?? []
  const after = start && { activeMs: start[0], id: start[1] }
  const rows = await scope.reader.alerts(filter, { limit: changesPerBatch + 1, after, withoutQuotes: true })
  let changes = 0
  const batch = rows.filter((row) => {
    changes += Math.max(1, changesOf(row).length)
    return changes <= changesPerBatch
  })
  const [first, last, next] = [batch[0], batch.at(-1), rows[batch.length]]
  if (first === undefined || last === undefined) return { items: [], nextCursor: null }
  const cutsMs = [...(isContinued && after ? [after.activeMs] : []), ...(next ? [next.activeMs] : [])]
  const entries = await entriesOf(scope, batch.toSorted(newestFirst), cutsMs)
  // Only a few of the present notices are shown, so edits could hide a grant.
  if (filter.isNotice && filter.phases?.every((phase) => phase === 'firing'))
    entries.sort((a, b) => Number(hasGrant(b)) - Number(hasGrant(a)))
  // New alerts must not move the start of a batch that is partly listed.
  const from = after ?? { activeMs: first.activeMs + 1, id: '' }
  const rest =
    listed + limit < entries.length
      ? [from.activeMs, from.id, listed + limit, isContinued]
      : next && [last.activeMs, last.id, 0, true]
  return {
    items: await itemsOf(scope, entries.slice(listed, listed + limit)),
    nextCursor: rest ? writeCursor('operation-alerts', rest) : null,
  }
}

/** The notices of one evaluation have the same start. */
const newestFirst = (a: AcknowledgeableAlert, b: AcknowledgeableAlert) =>
  b.activeMs - a.activeMs || (b.change?.atMs ?? 0) - (a.change?.atMs ?? 0)

const hasGrant = ({ newest, operation }: Entry) =>
  operation?.widensAccess === true || newest.change?.widensAccess === true || isEtcdGrant(newest)

/** Returns all changes of a notice, or none if it has only counted some of them. */
function changesOf({ change, recentChanges = [], labels }: AcknowledgeableAlert) {
  return change?.number === recentChanges.length && labels.omitted === undefined ? recentChanges : []
}

/** `cutsMs` has the times at which the list continues outside `alerts`. */
async function entriesOf(scope: Scope, alerts: readonly AcknowledgeableAlert[], cutsMs: readonly number[]) {
  const operationOf = new Map<AcknowledgeableAlert, { readonly id: string; readonly title: string }>()
  for (const [cluster, own] of groupBy(alerts, ({ cluster }) => cluster.name)) {
    const ids = own.flatMap(changesOf).map(({ id }) => id)
    const operations = await operationsOfChanges(scope, cluster, ids)
    for (const alert of own) {
      // A notice that counts the changes of several operations stays an item of its own.
      const [operation, ...others] = changesOf(alert).map(({ id }) => operations.get(id))
      if (operation && others.every((other) => other?.id === operation.id)) operationOf.set(alert, operation)
    }
  }
  const groups = groupBy(alerts, (alert) =>
    JSON.stringify([alert.cluster.id, alert.ruleId, alert.severity, operationOf.get(alert)?.id ?? [alert.id]]),
  )
  const isNearCut = ({ activeMs }: AcknowledgeableAlert) =>
    cutsMs.some((cutMs) => Math.abs(activeMs - cutMs) <= longestPauseMs)
  return [...groups.values()].flatMap((group): Entry | [] => {
    const [newest] = group
    if (newest === undefined) return []
    const operation = operationOf.get(newest)
    const changes = [...new Map(group.flatMap(changesOf).map((change) => [change.id, change])).values()]
    if (operation === undefined || changes.length < 2) return { newest }
    return {
      newest,
      operation: {
        changeId: operation.id,
        title: operation.title,
        authors: distinctAuthors(changes.map(({ author }) => author)),
        changes: changes.length,
        isPartial: group.some(isNearCut),
        widensAccess: changes.some(({ widensAccess }) => widensAccess),
      },
    }
  })
}

/** Only the listed alerts are read with their quotes. */
async function itemsOf(scope: Scope, entries: readonly Entry[]): Promise<Alert[]> {
  const ids = entries.map(({ newest }) => newest.id)
  const rows = await scope.reader.alerts({ ids }, { limit: ids.length, after: null })
  const found = await (await alertContext(scope))(rows)
  const items = new Map(found.map(({ row, context }) => [row.id, alertItem(row, context)]))
  return entries.flatMap(({ newest, operation }) => {
    const item = items.get(newest.id)
    return item === undefined ? [] : { ...item, ...(operation && { operation }) }
  })
}
