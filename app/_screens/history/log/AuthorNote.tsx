'use client'

import { useAuthor } from '../change/useAuthor'
import { type HistoryFilters, selectsAuthors } from '../filters/historyFilters'
import type { ChangeLog } from './mergePages'

/** Says what a filter by author did with the changes whose user is unknown. */
export function AuthorNote({
  cluster,
  filters,
  log,
}: {
  cluster: string
  filters: HistoryFilters
  log: ChangeLog | undefined
}) {
  const unknown = selectsAuthors(filters) ? log?.items.find(({ by }) => by === undefined) : undefined
  const { data } = useAuthor(cluster, unknown ?? null)
  if (unknown === undefined || data === undefined) return null
  return (
    <p className="mid" role="status">
      {data.known
        ? 'The audit log names no author for some of these changes. They are listed, because a person can have made them. The newest ones leave the list if their author arrives and does not match. Outside the time of the log, field managers decide.'
        : 'This cluster has no audit log, so field managers stand in for authors. A client chooses its own field manager, and a deletion has none.'}
    </p>
  )
}
