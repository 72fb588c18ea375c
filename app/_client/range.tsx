'use client'

import { createContext, type ReactNode, useCallback, useContext, useEffect, useMemo, useState } from 'react'
import type { RangeParams } from './api'
import { useContact } from './live/contact'
import { useClusters } from './queries'
import {
  type Axis,
  durationMs,
  isFollowing,
  MIN_SPAN_MS,
  type Range,
  type RangeState,
  resolveSpans,
  type Span,
  usualRange,
  zoomedOut,
} from './urlState'
import { useUrlState } from './useUrlState'

/**
 * The range of the page, resolved: one clock for all of a screen's charts, so that they move together. While the
 * page follows the clock, API parameters stay relative and its query keys stay the same.
 */
export interface PageRange {
  /** What the page shows. */
  readonly span: Span
  /** The range without its zoom. */
  readonly outer: Span
  readonly axis: Axis
  /** The end moves with the clock. */
  readonly following: boolean
  readonly nowMs: number
  readonly params: RangeParams
  readonly outerParams: RangeParams
  /** For the controls: the address, with the range that stands for none in it. */
  readonly state: RangeState
  /** False for a moment, until it is known how old the record is: nothing is asked for a range that changes at once. */
  readonly isSettled: boolean
  /** The reader has chosen; otherwise it is what the screen's question needs, and a list may go beyond. */
  readonly isChosen: boolean
  /** Zooms into a part; the back button undoes. Null goes back to the whole outer range. */
  readonly zoomTo: (span: Span | null) => void
  readonly zoomOut: () => void
}

interface Provided extends PageRange {
  readonly setOwn: (range: Range | null) => void
}

const RangeContext = createContext<Provided | null>(null)

function useProvided(): Provided {
  const range = useContext(RangeContext)
  if (range === null) throw new Error('useRange outside RangeProvider')
  return range
}

export const useRange = (): PageRange => useProvided()

/** The range that this screen opens on; null leaves the cluster's usual one. A range in the address goes before it. */
export function useOwnRange(range: Range | null): void {
  const { setOwn } = useProvided()
  const key = JSON.stringify(range)
  useEffect(() => {
    setOwn(JSON.parse(key) as Range | null)
    return () => setOwn(null)
  }, [key, setOwn])
}

/** A clock that ticks only as often as somebody would see. */
export function useClock(everyMs: number, running = true): number {
  const [nowMs, setNowMs] = useState(() => Date.now())
  useEffect(() => {
    if (!running) return
    const tick = () => setNowMs(Date.now())
    tick()
    const timer = setInterval(tick, everyMs)
    return () => clearInterval(timer)
  }, [everyMs, running])
  return nowMs
}

const absolute = (span: Span): RangeParams => ({
  from: String(Math.round(span.fromMs)),
  to: String(Math.round(span.toMs)),
})

type Fits = Parameters<typeof usualRange>[2]

/** The usual range of one cluster, or of all: that of the oldest record. */
function useUsualRange(cluster: string | null, fits: Fits): { readonly usual: Range; readonly isKnown: boolean } {
  const { data, isPending } = useClusters()
  const known = data?.filter(({ name, state }) => (cluster === null ? state !== 'archived' : name === cluster)) ?? []
  const [oldest] = known.toSorted(
    (a, b) => Date.parse(a.firstTime ?? '9999-12-31') - Date.parse(b.firstTime ?? '9999-12-31'),
  )
  const key = JSON.stringify(usualRange(oldest, Date.now(), fits))
  const usual = useMemo(() => JSON.parse(key) as Range, [key])
  return { usual, isKnown: !isPending }
}

interface RangeProviderProps {
  readonly cluster: string | null
  readonly fits: Fits
  /** Every tick of the clock draws all charts again. */
  readonly minTickMs: number
  readonly children: ReactNode
}

export function RangeProvider({ cluster, fits, minTickMs, children }: RangeProviderProps) {
  const [address, update] = useUrlState()
  const { usual, isKnown } = useUsualRange(cluster, fits)
  const [own, setOwn] = useState<Range | null>(null)
  const state = useMemo((): RangeState => ({ ...address, range: address.range ?? own ?? usual }), [address, own, usual])
  const lengthMs = state.range.kind === 'relative' ? (durationMs(state.range.duration) ?? 0) : 0
  // While the server is away nothing is known of now: what is shown stands still with what is known.
  const isCurrent = useContact().asOfMs === null && state.pausedAtMs === null
  // Often enough that a moving chart moves by a pixel or two.
  const nowMs = useClock(Math.min(60_000, Math.max(minTickMs, lengthMs / 450)), isCurrent)
  const zoomTo = useCallback(
    (span: Span | null) => {
      if (span === null) return update({ zoom: null })
      const fromMs = Math.round(Math.min(span.fromMs, span.toMs))
      const toMs = Math.round(Math.max(span.fromMs, span.toMs, fromMs + MIN_SPAN_MS))
      update({ zoom: { fromMs, toMs } })
    },
    [update],
  )
  const zoomOut = useCallback(() => update(zoomedOut(state, Date.now())), [state, update])
  const range = useMemo((): Provided => {
    const { outer, page } = resolveSpans(state, nowMs)
    const moving = state.range.kind === 'relative' && state.pausedAtMs === null
    const relative = state.range.kind === 'relative' ? { from: `-${state.range.duration}`, to: 'now' } : absolute(outer)
    const outerParams = moving ? relative : absolute(outer)
    return {
      span: page,
      outer,
      axis: state.axis,
      following: isFollowing(state),
      nowMs,
      params: state.zoom === null ? outerParams : absolute(page),
      outerParams,
      state,
      isSettled: address.range !== null || isKnown,
      isChosen: address.range !== null || state.zoom !== null,
      zoomTo,
      zoomOut,
      setOwn,
    }
  }, [address, state, nowMs, isKnown, zoomTo, zoomOut])
  return <RangeContext value={range}>{children}</RangeContext>
}
