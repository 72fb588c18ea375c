import type { ClusterList } from '../../interfaces/clusterLifecycle'
import { int, text } from '../engine/columns'
import type { Statements } from '../engine/statements'
import type { ChangeCounterWriter } from './changeCounters'

interface Stored {
  readonly id: number
  readonly name: string
  readonly listId: string | null
}

/** Implements `applyClusterList` inside the caller's transaction. */
export function applyClusterList(
  { statements, counters }: { readonly statements: Statements; readonly counters: ChangeCounterWriter },
  list: ClusterList,
  previousId: string | null,
  nowMs: number,
): boolean {
  const names = new Set(list.names)
  const all = statements
    .select({ id: int, name: text, listId: text.orNull, renamedFrom: text.orNull })
    .from('cluster WHERE NOT deleted')
    .all()
  const listed = all.filter(({ name }) => names.has(name))
  const awaitingName = all.filter(({ name, renamedFrom }) => !names.has(name) && names.has(renamedFrom ?? ''))
  const own = [...listed, ...awaitingName]
  // Only one configuration uses an SQLite file. On PostgreSQL, an unlisted cluster may belong to another instance.
  const wasOwn = statements.isRemote ? earlierLists(own, list, previousId) : null
  const removed = all.filter((cluster) => !own.includes(cluster) && (wasOwn?.has(cluster.listId) ?? true))

  function update(clusters: readonly Stored[], assignments: string, ...values: unknown[]): void {
    if (clusters.length === 0) return
    statements
      .run(`UPDATE cluster SET ${assignments} WHERE id ${statements.dialect.inIntegers}`)
      .run(...values, JSON.stringify(clusters.map(({ id }) => id)))
  }
  update(own, 'list_id = ?', list.id)
  update(listed, 'archived_ms = NULL, renamed_from = NULL')
  update(removed, 'archived_ms = ?, renamed_from = NULL', Math.round(nowMs))
  counters.bumpAll('state')
  return own.length >= names.size
}

/** The IDs of the cluster lists that `list` replaces. At startup, they are read from the stored clusters. */
function earlierLists(own: readonly Stored[], list: ClusterList, previousId: string | null): Set<string | null> {
  if (previousId !== null) return new Set([previousId])
  const lists = new Set(own.map(({ listId }) => listId))
  // If a cluster already has this list's ID, the restart did not change the configuration, so no list is replaced.
  // Any other list ID then belongs to another instance.
  return lists.has(list.id) ? new Set() : lists
}
