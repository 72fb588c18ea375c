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
 * Keeps what is shown up to date. A frame in a quiet period refetches at once (that is what makes a put visible within
 * 150 ms); after that at most one round in COALESCE_MS. A page paused by its reader, and a tab that nobody sees, asks for
 * nothing, and afterwards for what has moved meanwhile.
 */
const COALESCE_MS = 180
/** A collector that is gone sends no frame: whether clusters still report is asked this often. */
const SILENCE_MS = 10_000
/** Looking at another tab for a moment ends nothing. */
const HIDDEN_MS = 15_000

export type StreamState = 'connecting' | 'open' | 'polling' | 'lost' | 'paused'

const StreamContext = createContext<Exclude<StreamState, 'lost' | 'paused'>>('connecting')

/** What the live switch shows. `polling`: the server answers, but something between here and there breaks the stream. */
export function useStreamState(): StreamState {
  const stream = useContext(StreamContext)
  const { asOfMs } = useContact()
  const [{ pausedAtMs }] = useUrlState()
  return pausedAtMs !== null ? 'paused' : asOfMs !== null ? 'lost' : stream
}

/** Counts frames heard and requests begun, to tell which came first: a clock is too coarse for it. */
let order = 0
const askedOrders = new WeakMap<Query, number>()

/** Notes when each query is asked, by whomever; the returned function ends it. */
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
    .map((query) => ({
      query,
      key: query.queryKey,
      topics: query.meta?.topics ?? [],
      everyMs: query.meta?.everyMs ?? 0,
      seldom: query.meta?.seldom,
      updatedAtMs: query.state.dataUpdatedAt,
      askedOrder: askedOrders.get(query) ?? 0,
      fetching: query.state.fetchStatus === 'fetching',
    }))
}

/** Refetches what frames concern, in rounds. */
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
  /** The earliest wish counts: what may wait never delays what may not. */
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

/** Where the stream stood when the server made this page: what was asked since is not asked again. */
let position = ''

/** Follows the stream until stopped; the returned function ends it. */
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
        // Requests that failed meanwhile are not asked again by any frame.
        if (broken) refetch()
        broken = false
      },
      onFailed: (nextTryAtMs) => {
        broken = true
        onState('polling')
        // Tells why: the server is away, the session has ended, or only the stream is broken.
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
/** For the button beside "trying again". */
export const retryNow = () => window.dispatchEvent(new Event(retryEvent))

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

/** Whether somebody can see the page, or could a moment ago. */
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
