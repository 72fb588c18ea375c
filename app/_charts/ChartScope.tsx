'use client'

import { createContext, type ReactNode, useCallback, useContext, useMemo, useState } from 'react'
import type { TimeSpan } from '@/lib/core/time/timeSpan'
import { useCluster } from '../_client/queries'
import { useRange } from '../_client/range'
import { toServerMs } from '../_client/serverClock'
import { doubled, MIN_SPAN_MS } from '../_client/urlState'
import { useRevisionsAt } from '../_client/useRevisions'
import { historyGaps } from './prepareGaps'
import type { ChartMark } from './prepareMarks'
import type { ChartGap } from './prepareSeries'
import { useStableValue } from './useStableValue'
import { type Anchor, revisionScale, roundTimes, timeScale, type XScale } from './xScale'

/**
 * The state that the charts of a screen share: the scale, gaps, markers and zoom. `Frame` provides one scope for the
 * page's time range. A panel that needs a different range nests its own `ChartScope` and sets `span`.
 */
export interface ChartScopeValue {
  readonly cluster: string | null
  readonly scale: XScale
  readonly gaps: readonly ChartGap[]
  readonly marks: readonly ChartMark[]
  /** True if this scope has its own time range instead of the page's. */
  readonly isOwn: boolean
  readonly isZoomed: boolean
  /** Null resets the zoom. */
  readonly zoomTo: (span: TimeSpan | null) => void
  readonly zoomOut: () => void
}

const ScopeContext = createContext<ChartScopeValue | null>(null)

export function useChartScope(): ChartScopeValue {
  const scope = useContext(ScopeContext)
  if (scope === null) throw new Error('a chart outside ChartScope')
  return scope
}

const noMarks: readonly ChartMark[] = []
const noAnchors: readonly Anchor[] = []
const ANCHORS = 12

export interface ChartScopeProps {
  readonly cluster: string | null
  /** Defaults to the page's range. */
  readonly span?: TimeSpan | undefined
  readonly marks?: readonly ChartMark[] | undefined
  /** Defaults to the gaps in the cluster's history. */
  readonly gaps?: readonly ChartGap[] | undefined
  readonly children: ReactNode
}

export function ChartScope({ cluster, span: given, marks = noMarks, gaps, children }: ChartScopeProps) {
  const range = useRange()
  // If the scope has its own range, the zoom is kept here, so that zooming does not change the page's range.
  const [ownZoom, setOwnZoom] = useState<TimeSpan | null>(null)
  const isOwn = given !== undefined
  const span = isOwn ? (ownZoom ?? given) : range.span
  const zoomOwn = useCallback(
    (to: TimeSpan | null) => setOwnZoom(to && { fromMs: to.fromMs, toMs: Math.max(to.toMs, to.fromMs + MIN_SPAN_MS) }),
    [],
  )
  const zoomOutOwn = useCallback(() => setOwnZoom(given ? doubled(span, given) : null), [span, given])
  const isZoomed = (isOwn ? ownZoom : range.state.zoom) !== null
  const { data } = useCluster(cluster ?? '')
  const anchors = useAnchors(range.axis === 'revision' ? cluster : null, span, data?.storedRevision ?? null)
  const scale = useMemo(
    () => (range.axis === 'revision' ? (revisionScale(span, anchors) ?? timeScale(span)) : timeScale(span)),
    [range.axis, span, anchors],
  )
  const shownGaps = useStableValue(useMemo(() => gaps ?? historyGaps(data, span), [gaps, data, span]))
  const [zoomTo, zoomOut] = isOwn ? [zoomOwn, zoomOutOwn] : [range.zoomTo, range.zoomOut]
  const scope = useMemo(
    () => ({ cluster, scale, gaps: shownGaps, marks, isOwn, isZoomed, zoomTo, zoomOut }),
    [cluster, scale, shownGaps, marks, isOwn, isZoomed, zoomTo, zoomOut],
  )
  return <ScopeContext value={scope}>{children}</ScopeContext>
}

/**
 * Moves a live chart's time axis only when its data arrives, so that an update costs one redraw instead of two. If no
 * data arrives, the axis moves once a minute.
 */
export function MovesWithData({ updatedAtMs, children }: { updatedAtMs: number; children: ReactNode }) {
  const scope = useChartScope()
  const { state, nowMs, following, axis } = useRange()
  const trigger =
    following && axis === 'time' ? Math.floor(Math.max(0, nowMs - toServerMs(updatedAtMs)) / 60_000) : scope
  const held = useMemo(() => scope, [updatedAtMs, state, trigger, scope.marks, scope.gaps.length])
  return <ScopeContext value={held}>{children}</ScopeContext>
}

/**
 * Returns the anchors of the revision axis: round times, such as 14:00 and 14:10, each with its revision. If the span
 * reaches the present, the last anchor is the current time with `storedRevision`.
 */
function useAnchors(cluster: string | null, span: TimeSpan, storedRevision: string | null): readonly Anchor[] {
  const { nowMs } = useRange()
  const { stepMs, times: moments } = roundTimes(span, ANCHORS)
  const anchorTimes = [(moments[0] ?? span.fromMs) - stepMs, ...moments]
  const revisions = useRevisionsAt(cluster, cluster === null ? [] : anchorTimes)
  const key = [...revisions].join(' ')
  return useMemo(() => {
    // The time axis needs no anchors. Return a constant, so that a new revision does not rebuild the time scale.
    if (cluster === null) return noAnchors
    const anchors = [...revisions].map(([ms, revision]) => ({ ms, revision: Number(revision) }))
    if (storedRevision !== null && nowMs <= span.toMs + stepMs)
      anchors.push({ ms: nowMs, revision: Number(storedRevision) })
    return anchors
  }, [cluster === null, key, storedRevision, nowMs, span.toMs, stepMs])
}
