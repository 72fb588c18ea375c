'use client'

import { useInfiniteQuery, useQuery } from '@tanstack/react-query'
import { useEffect } from 'react'
import { request } from '@/app/_client/api'
import { ApiProblem } from '@/app/_client/apiProblem'
import { keepAcrossRanges } from '@/app/_client/keepAnswer'
import { useCluster } from '@/app/_client/queries'
import { useRange } from '@/app/_client/range'
import { useUrlParam, writeParams } from '@/app/_client/useUrlState'
import type { Cluster, CompareItem } from '@/lib/contract'
import { momentAt, nearestMoment } from '../keys/prepareMoment'
import { isNoise } from './prepareCompare'

const PAGE_ITEMS = 500
/** Pages load automatically until this many rows are visible, up to MAX_AUTO_PAGES. After that, the user loads more. */
const ROWS_WANTED = 60
const MOST_PAGES_UNASKED = 20
const SETTLED_MS = 30_000
const HEAVY_MS = 2000

export interface Comparison {
  readonly query: ReturnType<typeof useCompareQuery>
  /** All items loaded so far, including noise. */
  readonly items: readonly CompareItem[]
  readonly shown: readonly CompareItem[]
  readonly more: boolean
}

/** The parameters of a comparison, in the form that the API takes. */
export interface Compared {
  readonly prefix: string
  readonly namespace: string | undefined
  readonly app: string | undefined
  readonly from: string
  readonly to: string
  /** The second cluster, which `to` refers to. */
  readonly other?: string | undefined
}

export function useComparison(cluster: string, given: Compared & { readonly noise: boolean }): Comparison {
  const query = useCompareQuery(cluster, given)
  const items = query.data?.pages.flatMap((page) => page.items) ?? []
  const shown = given.noise ? items : items.filter((item) => !isNoise(item))
  const { hasNextPage, isFetching, fetchNextPage } = query
  const pages = query.data?.pages.length ?? 0
  const wants = shown.length < ROWS_WANTED && hasNextPage && !isFetching && !query.isError && pages < MOST_PAGES_UNASKED
  useEffect(() => {
    if (wants) void fetchNextPage()
  }, [wants, fetchNextPage])
  return { query, items, shown, more: hasNextPage }
}

function useCompareQuery(cluster: string, { prefix, namespace, app, from, to, other }: Compared) {
  const live = from === 'now' || to === 'now'
  return useInfiniteQuery({
    ...keepAcrossRanges({
      queryKey: [live ? 'changes' : 'moment', cluster, 'compare', prefix, { namespace, app, from, to, other }],
    }),
    queryFn: ({ pageParam, signal }) =>
      request(
        'compare',
        { cluster, with: other, prefix, namespace, app, from, to, limit: PAGE_ITEMS, cursor: pageParam ?? undefined },
        signal,
      ),
    initialPageParam: null as string | null,
    getNextPageParam: (page) => page.nextCursor,
    enabled: from !== '',
    staleTime: live ? 0 : SETTLED_MS,
    meta: { everyMs: HEAVY_MS },
  })
}

/**
 * Returns the start of a history that has one epoch and no gaps, where any later time can be compared. Otherwise
 * returns null, and the server must be queried.
 */
function unbrokenSince(cluster: Cluster | undefined): number | null {
  if (cluster === undefined || cluster.firstTime === null) return null
  return cluster.epochs.length === 1 && cluster.gaps.length === 0 ? Date.parse(cluster.firstTime) : null
}

interface FirstMoments {
  readonly from: string
  readonly to: string
}

/**
 * Adds `from` and `to` to a URL that has no `from`: the earliest recorded time in the range, and the end of the range.
 * Also returns them, because the URL updates asynchronously. Returns null until they are known and once the URL has
 * them.
 */
export function useFirstMoments(cluster: string): FirstMoments | null {
  const [from] = useUrlParam('from')
  const { span, following } = useRange()
  const known = useCluster(cluster)
  const epoch = known.data?.epoch ?? null
  const unbroken = unbrokenSince(known.data)
  const start = useQuery({
    queryKey: ['moment', cluster, 'start of the range'],
    queryFn: async ({ signal }) => {
      const ms = Math.round(span.fromMs)
      const at = new Date(ms).toISOString()
      try {
        await request('compare', { cluster, from: at, to: at, limit: 1 }, signal)
        return at
      } catch (error) {
        if (!(error instanceof ApiProblem) || error.code !== 'NOT_COVERED') throw error
        const nearest = nearestMoment({ kind: 'time', ms }, error.nearest, epoch)
        return nearest === null ? at : momentAt(nearest)
      }
    },
    enabled: from === null && !known.isPending && unbroken === null,
    gcTime: 0,
  })
  const found = unbroken === null ? start.data : new Date(Math.max(unbroken, Math.round(span.fromMs))).toISOString()
  const to = following ? 'now' : new Date(Math.round(span.toMs)).toISOString()
  useEffect(() => {
    if (from !== null || found === undefined) return
    const given = new URLSearchParams(window.location.search).get('to')
    writeParams({ from: found, to: given ?? to }, 'replace')
  }, [from, found, to])
  return from !== null || found === undefined ? null : { from: found, to }
}
