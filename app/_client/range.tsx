'use client'

import { createContext, type ReactNode, useCallback, useContext, useEffect, useMemo, useState } from 'react'
import type { TimeSpan } from '@/lib/core/time/timeSpan'
import type { RangeParams } from './api'
import { useConnectivity } from './live/connectivity'
import { type QueriedRange, resolveRange } from './pageRange'
import { useClusters } from './queries'
import { onClockCorrected, serverNowMs } from './serverClock'
import {
  type Axis,
  defaultRange,
  durationMs,
  isFollowing,
  MIN_SPAN_MS,
  type Range,
  type RangeState,
  zoomedOut,
} from './urlState'
import { useTimeZone } from './useTimeZone'
import { useUrlState } from './useUrlState'

/**
 * The resolved time range of the page. All charts use the same clock, so they move together. While the range is live,
 * API parameters stay relative and query keys stay the same.
 */
export interface PageRange extends QueriedRange {
  /** The range without its zoom. */
  readonly outer: TimeSpan
  readonly axis: Axis
  /** True if the end of the range follows the current time. */
  readonly following: boolean
  readonly nowMs: number
  readonly outerParams: RangeParams
  /** The parameters of the cluster's default range, which a screen can replace with its own. */
  readonly usualParams: RangeParams
  /** The URL state for the range controls, with the default range filled in. */
  readonly state: RangeState
  /** False until the age of history is known. The default range depends on that age, so queries should wait. */
  readonly isSettled: boolean
  /** True if the user chose the range. If false, the screen's default applies, and lists may show rows outside it. */
  readonly isChosen: boolean
  /** Zooms in and adds a browser history entry. Null resets the zoom. */
  readonly zoomTo: (span: TimeSpan | null) => void
  readonly zoomOut: () => void
}

interface RangeContextValue extends PageRange {
  readonly setScreenDefault: (range: Range | null) => void
}

const RangeContext = createContext<RangeContextValue | null>(null)

function useRangeContext(): RangeContextValue {
  const range = useContext(RangeContext)
  if (range === null) throw new Error('useRange outside RangeProvider')
  return range
}

export const useRange = (): PageRange => useRangeContext()

/**
 * Sets this screen's default range. Null keeps the cluster's default. A range in the URL takes precedence. Returns false
 * until the page's range has followed.
 */
export function useScreenDefaultRange(range: Range | null): boolean {
  const { setScreenDefault, state, isChosen } = useRangeContext()
  const key = JSON.stringify(range)
  useEffect(() => {
    setScreenDefault(JSON.parse(key) as Range | null)
    return () => setScreenDefault(null)
  }, [key, setScreenDefault])
  return isChosen || range === null || JSON.stringify(state.range) === key
}

/** Returns the server's time, updated every `everyMs`. */
export function useClock(everyMs: number, running = true): number {
  const [nowMs, setNowMs] = useState(serverNowMs)
  useEffect(() => onClockCorrected(() => setNowMs(serverNowMs())), [])
  useEffect(() => {
    if (!running) return
    const tick = () => setNowMs(serverNowMs())
    tick()
    const timer = setInterval(tick, everyMs)
    return () => clearInterval(timer)
  }, [everyMs, running])
  return nowMs
}

type Fits = Parameters<typeof defaultRange>[2]

/** Returns a cluster's default range. If `cluster` is null, it uses the unarchived cluster with the oldest history. */
function useDefaultRange(cluster: string | null, fits: Fits): { readonly usual: Range; readonly isKnown: boolean } {
  const { data, isPending } = useClusters()
  const known = data?.filter(({ name, state }) => (cluster === null ? state !== 'archived' : name === cluster)) ?? []
  const [oldest] = known.toSorted(
    (a, b) => Date.parse(a.firstTime ?? '9999-12-31') - Date.parse(b.firstTime ?? '9999-12-31'),
  )
  const key = JSON.stringify(defaultRange(oldest, serverNowMs(), fits))
  const usual = useMemo(() => JSON.parse(key) as Range, [key])
  return { usual, isKnown: !isPending }
}

interface RangeProviderProps {
  readonly cluster: string | null
  readonly fits: Fits
  /** The minimum interval at which the range's clock advances. Every tick redraws all charts. */
  readonly minTickMs: number
  readonly children: ReactNode
}

export function RangeProvider({ cluster, fits, minTickMs, children }: RangeProviderProps) {
  const [urlState, update] = useUrlState()
  const { usual, isKnown } = useDefaultRange(cluster, fits)
  const [screenDefault, setScreenDefault] = useState<Range | null>(null)
  const state = useMemo(
    (): RangeState => ({ ...urlState, range: urlState.range ?? screenDefault ?? usual }),
    [urlState, screenDefault, usual],
  )
  const zone = useTimeZone()
  const lengthMs = state.range.kind === 'relative' ? (durationMs(state.range.duration) ?? 0) : 0
  // Stop the clock while the server is unreachable, so that the last known data does not scroll out of the charts.
  const isCurrent = useConnectivity().asOfMs === null && state.pausedAtMs === null
  // Tick often enough that a live chart moves by only one or two pixels.
  const nowMs = useClock(Math.min(60_000, Math.max(minTickMs, lengthMs / 450)), isCurrent)
  const zoomTo = useCallback(
    (span: TimeSpan | null) => {
      if (span === null) return update({ zoom: null })
      const fromMs = Math.round(Math.min(span.fromMs, span.toMs))
      const toMs = Math.round(Math.max(span.fromMs, span.toMs, fromMs + MIN_SPAN_MS))
      update({ zoom: { fromMs, toMs } })
    },
    [update],
  )
  const zoomOut = useCallback(() => update(zoomedOut(state, serverNowMs())), [state, update])
  const range = useMemo((): RangeContextValue => {
    return {
      ...resolveRange(state, nowMs),
      axis: state.axis,
      following: isFollowing(state),
      nowMs,
      usualParams: resolveRange({ ...state, range: usual }, nowMs).params,
      state,
      isSettled: urlState.range !== null || isKnown,
      isChosen: urlState.range !== null || state.zoom !== null,
      zoomTo,
      zoomOut,
      setScreenDefault,
    }
  }, [urlState, state, usual, nowMs, zone, isKnown, zoomTo, zoomOut])
  return <RangeContext value={range}>{children}</RangeContext>
}
