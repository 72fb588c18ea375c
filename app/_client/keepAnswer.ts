import type { Query } from '@tanstack/react-query'

/** Queries that differ only in these time parameters have the same subject. */
const ofTime: ReadonlySet<string> = new Set(['from', 'to', 'stepMs', 'at'])

/** Skips the first element, the stream topic, which only controls refetching. */
const questionOf = ([, ...question]: readonly unknown[]): string =>
  JSON.stringify(question, (name, value) => (ofTime.has(name) ? undefined : value))

/**
 * Keeps a query's previous data on screen while a new time range loads. Data for a different subject is never kept,
 * because it would appear under the wrong name.
 */
export function keepAnswer<T extends { readonly queryKey: readonly unknown[] }>(query: T) {
  const question = questionOf(query.queryKey)
  const placeholderData = <D>(previous: D | undefined, asked?: Pick<Query, 'queryKey'>): D | undefined =>
    asked !== undefined && questionOf(asked.queryKey) === question ? previous : undefined
  return { ...query, placeholderData }
}
