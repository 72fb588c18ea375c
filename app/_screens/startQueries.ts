import type { QueryClient } from '@tanstack/react-query'
import { resolveRange } from '@/app/_client/pageRange'
import { clustersQuery, onlyName } from '@/app/_client/queries'
import { serverNowMs } from '@/app/_client/serverClock'
import { sessionQuery } from '@/app/_client/session'
import { defaultRange, parseUrlState, type Range } from '@/app/_client/urlState'
// The chosen time zone decides when today begins.
import '@/app/_client/useTimeZone'
import type { ResponseOf } from '@/lib/contract'
import { endpointDenialReason, type RouteName, routes } from '@/lib/contract/plain'
import { type FirstQuery, firstQueries } from './firstQueries'
import { replacementOf } from './replacementOf'
import { type FoundScreen, findScreen, rangeFitOf, shownScreen } from './screenPaths'

const clustersIn = (client: QueryClient) =>
  client.getQueryData<ResponseOf<'clusters'>>(clustersQuery.queryKey)?.items ?? []

/** Starts the first queries of a screen, and returns them. There are none until the clusters and the session are known. */
export function startQueries(client: QueryClient, found: FoundScreen, search: URLSearchParams): FirstQuery[] {
  const clusters = clustersIn(client)
  const session = client.getQueryData<ResponseOf<'session'>>(sessionQuery.queryKey)
  const cluster = clusters.find(({ name }) => name === found.cluster)
  if (cluster === undefined || session === undefined || replacementOf(found, clusters) != null) return []
  const state = parseUrlState(search)
  const nowMs = serverNowMs()
  const rangeWith = (own: Range | null) =>
    resolveRange({ ...state, range: state.range ?? own ?? defaultRange(cluster, nowMs, rangeFitOf(found.path)) }, nowMs)
  const isChosen = state.range !== null || state.zoom !== null
  const address = { client, cluster, range: rangeWith(null), rangeWith, isChosen, search, parts: found.parts }
  const { user } = session
  const allowed = Object.entries(firstQueries[found.path]?.(address) ?? {}).flatMap(([name, own]) =>
    !own || (user !== null && endpointDenialReason(routes[name as RouteName], user) !== null) ? [] : own,
  )
  for (const query of allowed) void client.prefetchQuery(query)
  return allowed
}

/** Starts the queries of the page's address. The two responses that it waits for were requested with the HTML. */
export async function startQueriesOfPage(client: QueryClient): Promise<void> {
  const { pathname, search } = window.location
  if (findScreen(pathname) === null) return
  await Promise.all([client.prefetchQuery(clustersQuery), client.prefetchQuery(sessionQuery)])
  const shown = shownScreen(pathname, onlyName({ items: clustersIn(client) }))
  if (shown !== null) startQueries(client, shown, new URLSearchParams(search))
}
