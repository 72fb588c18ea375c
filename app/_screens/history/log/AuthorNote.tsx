'use client'

import { screenHref } from '@/lib/contract/plain'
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
        ? 'Changes with an unknown author are listed too.'
        : 'This cluster has no audit log, so field managers stand in for authors.'}{' '}
      <a className="link underline" href={screenHref(cluster, 'history/requests')}>
        {data.known ? 'See what the audit log covers' : 'Connect an audit log'}
      </a>
    </p>
  )
}
