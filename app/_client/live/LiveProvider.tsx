'use client'

import { type Query, type QueryClient, useQueryClient } from '@tanstack/react-query'
import { usePathname } from 'next/navigation'
import { createContext, type ReactNode, useContext, useEffect, useState } from 'react'
import type { ChangedFrame } from '@/lib/contract'
import { basePath } from '@/lib/core/basePath'
import { useUrlState } from '../useUrlState'
import { contact, useContact } from './contact'
import { type HeardFrame, mergeFrames, planRefresh, type WatchedQuery } from './refresh'
import { type Channel, shareStream } from './sharedStream'

/**
 * After a quiet period, a frame triggers a refetch immediately, so a write is visible within 150 ms. After that,
 * refetches happen at most once per interval.
 */
const COALESCE_MS = 180
/** A dead collector sends no frames, so cluster state is also polled at this interval. */
const SILENCE_MS = 10_000
/** The stream stays open this long after the tab is hidden. */
const HIDDEN_MS = 15_000

export type StreamState = 'connecting' | 'open' | 'polling' | 'lost' | 'paused'

const StreamContext = createContext<Exclude<StreamState, 'lost' | 'paused'>>('connecting')

/** The state of the live indicator. `polling` means that the server responds, but the stream is broken. */
export function useStreamState(): StreamState {
  const stream = useContext(StreamContext)
  const { asOfMs } = useContact()
  const [{ pausedAtMs }] = useUrlState()
  return pausedAtMs !== null ? 'paused' : asOfMs !== null ? 'lost' : stream
}

/** A counter that orders received frames and started requests. Timestamps are too coarse for this. */
let order = 0
const askedOrders = new WeakMap<Query, number>()

/** Records the sequence number of every fetch. Returns a function that stops it. */
const noteRequests = (client: QueryClient) =>
  client.getQueryCache().subscribe((event) => {
    if (event.type === 'updated' && event.action.type === 'fetch') askedOrders.set(event.query, ++order)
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
        seldom: query.meta?.seldom,
        updatedAtMs: query.state.dataUpdatedAt,
        askedOrder: askedOrders.get(query) ?? 0,
        fetching: query.state.fetchStatus === 'fetching',
      }),
    )
}

/** Batches frames and refetches the queries that they affect. */
function createRounds(client: QueryClient) {
  let frames: readonly HeardFrame[] = []
  let timer: ReturnType<typeof setTimeout> | undefined
  let dueMs = Number.POSITIVE_INFINITY
  let lastRoundMs = 0
  const runRound = () => {
    dueMs = Number.POSITIVE_INFINITY
    lastRoundMs = Date.now()
    const plan = planRefresh(frames, activeQueries(client), lastRoundMs)
    frames = plan.waiting
    for (const { query } of plan.now)
      void client.invalidateQueries({ queryKey: query.queryKey, exact: true }, { cancelRefetch: false })
    if (plan.laterMs !== null) runBy(lastRoundMs + plan.laterMs)
  }
  /** Keeps the earliest due time, so that a throttled query never delays an urgent one. */
  const runBy = (wishedMs: number) => {
    if (wishedMs >= dueMs) return
    dueMs = wishedMs
    clearTimeout(timer)
    timer = setTimeout(runRound, Math.max(0, dueMs - Date.now()))
  }
  return {
    take(frame: ChangedFrame) {
      frames = mergeFrames([...frames, { ...frame, order: ++order }])
      const nowMs = Date.now()
      if (lastRoundMs + COALESCE_MS > nowMs) return runBy(lastRoundMs + COALESCE_MS)
      clearTimeout(timer)
      runRound()
    },
    end: () => clearTimeout(timer),
  }
}

/** The stream position to resume from. It starts at the position when the server rendered the page. */
let position = ''

/** Subscribes to the stream. Returns a function that unsubscribes. */
function follow(client: QueryClient, onState: (state: 'open' | 'polling') => void): () => void {
  const rounds = createRounds(client)
  const endNotes = noteRequests(client)
  // Instances under different paths of one origin must not share a stream.
  const channel = typeof BroadcastChannel === 'undefined' ? null : new BroadcastChannel(`etcdscope-stream${basePath}`)
  const refetch = () => void client.invalidateQueries()
  const silence = setInterval(() => rounds.take({ topic: 'state', cluster: '', cursor: '' }), SILENCE_MS)
  let broken = false
  const stream = shareStream(
    {
      onFrame: rounds.take,
      onResync: refetch,
      onOpen: () => {
        contact.heard()
        onState('open')
        // No frame would retry the requests that failed during the interruption.
        if (broken) refetch()
        broken = false
      },
      onFailed: (nextTryAtMs) => {
        broken = true
        onState('polling')
        // The refetch reveals whether the server is down, the session has expired or only the stream is broken.
        contact.trying(nextTryAtMs)
        refetch()
      },
    },
    { position, channel: channel as Channel | null },
  )
  const again = () => stream.retryNow()
  window.addEventListener('online', again)
  window.addEventListener(retryEvent, again)
  return () => {
    window.removeEventListener('online', again)
    window.removeEventListener(retryEvent, again)
    position = stream.position()
    stream.close()
    clearInterval(silence)
    rounds.end()
    endNotes()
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
  const isSeen = useSeen()
  useEffect(() => {
    if (!hasClusters || paused || !isSeen) return
    if (position === '') position = streamPosition
    return follow(client, setState)
  }, [client, paused, hasClusters, isSeen, streamPosition])
  return <StreamContext value={state}>{children}</StreamContext>
}

/** Whether the page is visible, or was within the last `HIDDEN_MS`. */
function useSeen(): boolean {
  const [isSeen, setSeen] = useState(true)
  useEffect(() => {
    let timer: ReturnType<typeof setTimeout> | undefined
    const look = () => {
      clearTimeout(timer)
      if (document.visibilityState === 'visible') setSeen(true)
      else timer = setTimeout(() => setSeen(false), HIDDEN_MS)
    }
    look()
    document.addEventListener('visibilitychange', look)
    return () => {
      clearTimeout(timer)
      document.removeEventListener('visibilitychange', look)
    }
  }, [])
  return isSeen
}
