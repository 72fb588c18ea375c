'use client'

import { type Query, type QueryClient, useQueryClient } from '@tanstack/react-query'
import { usePathname } from 'next/navigation'
import { createContext, type ReactNode, useContext, useEffect, useState } from 'react'
import type { ChangedFrame } from '@/lib/contract'
import { basePath } from '@/lib/core/basePath'
import { probeServer } from '../api'
import { useUrlState } from '../useUrlState'
import { connectivity, useConnectivity } from './connectivity'
import { forgetPurged } from './purges'
import { mergeFrames, planRefresh, type ReceivedFrame, type WatchedQuery } from './refresh'
import { shareStream, type TabChannel } from './sharedStream'

/**
 * The minimum interval between refetches. A frame is the stream's message that something changed. The first frame after
 * a quiet period triggers a refetch immediately, so a write is visible within 150 ms.
 */
const COALESCE_MS = 180
/** A dead collector sends no frames, so cluster state is also polled at this interval. */
const STATE_POLL_MS = 10_000
/** The stream stays open this long after the tab is hidden. */
const HIDDEN_MS = 15_000

export type StreamState = 'connecting' | 'open' | 'polling' | 'lost' | 'paused'

const StreamContext = createContext<Exclude<StreamState, 'lost' | 'paused'>>('connecting')

/** The state of the live indicator. `polling` means that the server responds, but the stream is broken. */
export function useStreamState(): StreamState {
  const stream = useContext(StreamContext)
  const { asOfMs } = useConnectivity()
  const [{ pausedAtMs }] = useUrlState()
  return pausedAtMs !== null ? 'paused' : asOfMs !== null ? 'lost' : stream
}

/** A counter that orders received frames and started requests. Timestamps are too coarse for this. */
let order = 0
const lastFetchOrders = new WeakMap<Query, number>()

/** Records the value of `order` at the start of every fetch. Returns a function that stops the recording. */
const trackFetches = (client: QueryClient) =>
  client.getQueryCache().subscribe((event) => {
    if (event.type === 'updated' && event.action.type === 'fetch') lastFetchOrders.set(event.query, ++order)
  })

interface ActiveQuery extends WatchedQuery {
  readonly query: Query
}

function activeQueries(client: QueryClient): ActiveQuery[] {
  return client
    .getQueryCache()
    .getAll()
    .filter((query) => query.isActive())
    .map(
      (query): ActiveQuery => ({
        query,
        key: query.queryKey,
        topics: query.meta?.topics ?? [],
        everyMs: query.meta?.everyMs ?? 0,
        everyMsByTopic: query.meta?.everyMsByTopic,
        updatedAtMs: query.state.dataUpdatedAt,
        lastFetchOrder: lastFetchOrders.get(query) ?? 0,
        fetching: query.state.fetchStatus === 'fetching',
      }),
    )
}

/** Batches frames and refetches the queries that they affect. */
function createRefetchScheduler(client: QueryClient) {
  let frames: readonly ReceivedFrame[] = []
  let timer: ReturnType<typeof setTimeout> | undefined
  let dueMs = Number.POSITIVE_INFINITY
  let lastRefetchMs = Number.NEGATIVE_INFINITY
  const refetchDue = () => {
    dueMs = Number.POSITIVE_INFINITY
    lastRefetchMs = performance.now()
    const plan = planRefresh(frames, activeQueries(client), Date.now())
    for (const { query } of plan.now)
      void client.invalidateQueries({ queryKey: query.queryKey, exact: true }, { cancelRefetch: false })
    if (plan.laterMs !== null) runBy(lastRefetchMs + plan.laterMs)
  }
  /** Schedules a refetch for `atMs` unless an earlier one is scheduled, so a throttled query never delays another. */
  const runBy = (atMs: number) => {
    if (atMs >= dueMs) return
    dueMs = atMs
    clearTimeout(timer)
    timer = setTimeout(refetchDue, Math.max(0, dueMs - performance.now()))
  }
  // A prefetched or cached query has missed the frames since its request.
  const stopListening = client.getQueryCache().subscribe(({ type }) => {
    if (type === 'observerAdded' && frames.length > 0) runBy(performance.now() + COALESCE_MS)
  })
  return {
    take(frame: ChangedFrame) {
      frames = mergeFrames([...frames, { ...frame, order: ++order }])
      const nowMs = performance.now()
      if (lastRefetchMs + COALESCE_MS > nowMs) return runBy(lastRefetchMs + COALESCE_MS)
      clearTimeout(timer)
      refetchDue()
    },
    end() {
      stopListening()
      clearTimeout(timer)
    },
  }
}

/** The stream position to resume from. Its first value is the position at which the server rendered the page. */
let position = ''

/** Subscribes to the stream. Returns a function that unsubscribes. */
function follow(client: QueryClient, onState: (state: 'open' | 'polling') => void): () => void {
  const scheduler = createRefetchScheduler(client)
  const stopTracking = trackFetches(client)
  // Instances under different paths of one origin must not share a stream.
  const channel = typeof BroadcastChannel === 'undefined' ? null : new BroadcastChannel(`etcdscope-stream${basePath}`)
  const refetch = () => void client.invalidateQueries()
  const needsSignIn = () => connectivity.current().needsSignIn
  let hasSkippedFrames = false
  // One request shows whether the server is down, the session has expired or only the stream is broken.
  const refetchIfReachable = async () => {
    if (!(await probeServer())) return
    hasSkippedFrames = false
    refetch()
  }
  const statePoll = setInterval(() => {
    if (needsSignIn() || hasSkippedFrames) void refetchIfReachable()
    else scheduler.take({ topic: 'state', cluster: '', cursor: '' })
  }, STATE_POLL_MS)
  let broken = false
  const stream = shareStream(
    {
      onFrame: (frame) => {
        // An open stream outlives a proxy's session, and each of its frames would cause requests that fail.
        if (needsSignIn()) hasSkippedFrames = true
        else if (frame.topic === 'purges') forgetPurged(client)
        else scheduler.take(frame)
      },
      onResync: refetch,
      onOpen: () => {
        if (!needsSignIn()) connectivity.markConnected()
        onState('open')
        // Retry the requests that failed during the interruption, because no frame may arrive to trigger them.
        if (broken) refetch()
        broken = false
      },
      onFailed: (nextTryAtMs) => {
        broken = true
        onState('polling')
        connectivity.setNextAttempt(nextTryAtMs)
        void refetchIfReachable()
      },
    },
    { position, channel: channel as TabChannel | null },
  )
  const reconnect = () => stream.retryNow()
  window.addEventListener('online', reconnect)
  window.addEventListener(retryEvent, reconnect)
  return () => {
    window.removeEventListener('online', reconnect)
    window.removeEventListener(retryEvent, reconnect)
    position = stream.position()
    stream.close()
    clearInterval(statePoll)
    scheduler.end()
    stopTracking()
  }
}

const retryEvent = 'etcdscope-retry'
/** Reconnects immediately. The retry button calls it. */
export const retryNow = () => window.dispatchEvent(new Event(retryEvent))

/** Keeps queries up to date. A paused page or a hidden tab makes no requests, and catches up when it resumes. */
export function LiveProvider({ streamPosition, children }: { streamPosition: string; children: ReactNode }) {
  const client = useQueryClient()
  const [url] = useUrlState()
  const [state, setState] = useState<'connecting' | 'open' | 'polling'>('connecting')
  const paused = url.pausedAtMs !== null
  const hasClusters = !usePathname().startsWith('/sign-in')
  const isVisible = useRecentlyVisible()
  useEffect(() => {
    if (!hasClusters || paused || !isVisible) return
    if (position === '') position = streamPosition
    return follow(client, setState)
  }, [client, paused, hasClusters, isVisible, streamPosition])
  return <StreamContext value={state}>{children}</StreamContext>
}

/** Whether the page is visible, or was within the last `HIDDEN_MS`. */
function useRecentlyVisible(): boolean {
  const [isVisible, setVisible] = useState(true)
  useEffect(() => {
    let timer: ReturnType<typeof setTimeout> | undefined
    const onVisibilityChange = () => {
      clearTimeout(timer)
      if (document.visibilityState === 'visible') setVisible(true)
      else timer = setTimeout(() => setVisible(false), HIDDEN_MS)
    }
    onVisibilityChange()
    document.addEventListener('visibilitychange', onVisibilityChange)
    return () => {
      clearTimeout(timer)
      document.removeEventListener('visibilitychange', onVisibilityChange)
    }
  }, [])
  return isVisible
}
