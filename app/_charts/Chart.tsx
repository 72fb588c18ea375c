'use client'

import { isValidElement, type ReactNode, useDeferredValue, useMemo, useState } from 'react'
import { useLazyCode } from '@/app/_client/lazyCode'
import { LoadingState } from '@/app/_ui/States'
import { ChartDialog } from './ChartDialog'
import { useChartScope } from './ChartScope'
import { describeSeries, seriesTable } from './chartTable'
import { drawingCode } from './drawingCode'
import { Legend, Reading, Swatch, useIsolation } from './Legend'
import { MarkLegend } from './MarkLegend'
import { type Band, BandLayer, GapLayer, MarkLayer, type Threshold } from './Overlays'
import { PlotArea } from './PlotArea'
import { joinBands } from './prepareBands'
import { barStarts, prepareLines } from './prepareLines'
import type { ChartMark } from './prepareMarks'
import { type ChartKind, type ChartSeries, MAX_SERIES } from './prepareSeries'
import { useWidth } from './useWidth'
import { ZoomButtons } from './ZoomButtons'

interface Track {
  readonly title: string
  /** Moves the value axis to the right, which leaves the whole left column to the legend. */
  readonly isAxisRight?: boolean
}

interface CommonProps {
  /** The accessible name. */
  readonly label: string
  /** The API's unit: bytes, bytes/s, seconds, 1/s, count or ratio. */
  readonly unit: string
  readonly series: readonly ChartSeries[]
  readonly heightPx?: number | undefined
  readonly log?: boolean | undefined
  /** The ID of the series that gets a filled area under its line in a step chart. */
  readonly filled?: string | undefined
  /** The time at which the lines of a step chart end. It defaults to the end of the range. */
  readonly endMs?: number | undefined
  readonly thresholds?: readonly Threshold[] | undefined
  readonly bands?: readonly Band[] | undefined
  /** Shows the markers of compactions. */
  readonly isStorage?: boolean | undefined
  /** Adds a button to each marker line. */
  readonly markTags?: boolean | undefined
  readonly onOpenMark?: ((mark: ChartMark) => void) | undefined
  readonly selectedMarkId?: string | null | undefined
  readonly onPick?: ((ms: number) => void) | undefined
  /** Set this inside `Tracks`. It moves the legend into the left column under `title`, and hides the time axis. */
  readonly track?: Track | undefined
  /** Set this to false to hide the legend if the screen shows its own. */
  readonly legend?: boolean | undefined
  /** A loading, empty or error message to show over the plot. */
  readonly state?: ReactNode
  /** Fades the chart to show that its data is outdated. */
  readonly stale?: boolean | undefined
}

/** `stepMs` is the length of a bucket in the response. It is undefined while that loads, and if each point is a moment. */
export type ChartProps = CommonProps &
  (
    | { readonly kind: 'step'; readonly stepMs?: undefined }
    | { readonly kind: Exclude<ChartKind, 'step'>; readonly stepMs: number | undefined }
  )

const noThresholds: readonly Threshold[] = []
const HEAD_PX = 20
const ENLARGED_PX = 420

/** Draws a line, area, step or bar chart with the time range of the enclosing `ChartScope`. */
export function Chart(props: ChartProps) {
  const [isEnlarged, setEnlarged] = useState(false)
  const { isZoomed, isOwn } = useChartScope()
  return (
    <>
      <Plot {...props} onEnlarge={() => setEnlarged(true)} />
      {isZoomed && isOwn && <ZoomButtons />}
      {isEnlarged && (
        <ChartDialog title={props.label} actions={<ZoomButtons />} onClose={() => setEnlarged(false)}>
          <div className="panel-body">
            <Plot {...props} heightPx={ENLARGED_PX} track={undefined} legend markTags />
          </div>
        </ChartDialog>
      )}
    </>
  )
}

const fromTop = (stack: readonly ChartSeries[]) =>
  stack.toReversed().sort((a, b) => Number(b.isOverlay ?? false) - Number(a.isOverlay ?? false))

function Plot(props: ChartProps & { readonly onEnlarge?: () => void }) {
  const { kind, unit, heightPx = 140, log = false, endMs, stepMs, track, legend = true } = props
  const series = useMemo(() => props.series.map((one) => ({ stepMs, ...one })), [props.series, stepMs])
  const { scale, gaps } = useChartScope()
  const [ref, widthPx] = useWidth<HTMLDivElement>()
  const Drawing = useLazyCode(drawingCode)
  const { shown } = useIsolation(series)
  const prepared = useMemo(
    () => prepareLines(shown, { kind, unit, scale, gaps, widthPx, log, endMs }),
    [shown, kind, unit, scale, gaps, widthPx, log, endMs],
  )
  const description = useMemo(() => describeSeries(series, unit), [series, unit])
  // Drawing empty axes takes about as long as drawing the data, and would delay it.
  const isLoading = isValidElement(props.state) && props.state.type === LoadingState
  // Tables and text are painted first.
  const isDrawn = useDeferredValue(widthPx > 0 && !isLoading)
  const box = kind === 'stacked' || kind === 'bars'
  const hasHead = kind === 'step' && heightPx >= 100 && (props.bands !== undefined || props.markTags === true)
  return (
    <div className="plot" data-track={track !== undefined}>
      {track !== undefined && (
        <Legend title={track.title} isWide={track.isAxisRight} series={series} unit={unit} box={box} />
      )}
      <PlotArea
        label={props.label}
        table={() => seriesTable(series)}
        legend={track === undefined && !legend ? series : undefined}
        description={props.state == null ? description : ''}
        heightPx={heightPx}
        stepMs={stepMs}
        onPick={props.onPick}
        onEnlarge={props.onEnlarge}
        tooltip={() =>
          (box ? fromTop(shown) : shown).slice(0, MAX_SERIES).map((one) => (
            <p key={one.id}>
              <Swatch color={one.color} style={one.style} box={box && !one.isOverlay} />
              <span>{one.name}</span>
              <Reading series={one} unit={unit} />
            </p>
          ))
        }
      >
        <div className="plot-measure" ref={ref} />
        {props.bands !== undefined && <BandLayer bands={joinBands(props.bands, scale, widthPx)} widthPx={widthPx} />}
        <GapLayer widthPx={widthPx} bars={kind === 'bars' ? barStarts(prepared) : []} />
        <MarkLayer
          widthPx={widthPx}
          isStorage={props.isStorage}
          tags={props.markTags}
          onOpen={props.onOpenMark}
          selectedId={props.selectedMarkId}
        />
        {isDrawn && widthPx > 0 && Drawing !== undefined && (
          <div data-stale={props.stale === true} data-empty={props.state != null}>
            <Drawing
              {...{ kind, prepared, log }}
              scale={track === undefined ? scale : null}
              thresholds={props.thresholds ?? noThresholds}
              isCount={unit === 'count' || unit === ''}
              filled={props.filled}
              width={widthPx}
              height={heightPx}
              isAxisRight={track?.isAxisRight === true}
              headPx={hasHead ? HEAD_PX : 0}
            />
          </div>
        )}
        {props.state}
      </PlotArea>
      {track === undefined && legend && <Legend series={series} unit={unit} box={box} />}
      {props.markTags && <MarkLegend isStorage={props.isStorage} />}
      {shown.length > MAX_SERIES && (
        <small className="plot-note">
          Only the first {MAX_SERIES} of {shown.length} series are drawn. Select a series in the legend to see it.
        </small>
      )}
    </div>
  )
}
