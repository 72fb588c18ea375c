import type { Query } from '@tanstack/react-query'

/** The parameters that select a time, a page or a level of detail. The rest of a query key is its subject: what the data is about. */
const viewParams: ReadonlySet<string> = new Set(['from', 'to', 'step', 'at', 'offset', 'sort', 'fit', 'detail'])

/** Skips the first element of a query key. That element is the live update topic, which only controls refetching. */
const subjectOf = ([, ...subject]: readonly unknown[]): string =>
  JSON.stringify(subject, (name, value) => (viewParams.has(name) ? undefined : value))

/**
 * Keeps a query's previous data on screen while a new time range loads. Data for a different subject is never kept,
 * because it would appear under the wrong name.
 */
export function keepAcrossRanges<T extends { readonly queryKey: readonly unknown[] }>(query: T) {
  const subject = subjectOf(query.queryKey)
  const placeholderData = <D>(previous: D | undefined, previousQuery?: Pick<Query, 'queryKey'>): D | undefined =>
    previousQuery !== undefined && subjectOf(previousQuery.queryKey) === subject ? previous : undefined
  return { ...query, placeholderData }
}
