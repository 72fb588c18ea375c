'use client'

import { createContext, useContext, useMemo } from 'react'
import { formatMetric } from '../_client/format'
import { useUrlList } from '../_client/useUrlState'
import { useChartScope } from './ChartScope'
import { useCursor } from './cursor'
import { type ChartSeries, newestValue, readingOf } from './prepareSeries'

/** Limits a chart to the series in the `only` URL parameter. If none is in this chart, all its series are shown. */
export function useIsolation<Series extends { readonly id: string }>(series: readonly Series[]) {
  const [all, setOnly] = useUrlList('only')
  const chosen = useMemo(() => series.filter(({ id }) => all.includes(id)), [series, all])
  const only = chosen.map(({ id }) => id)
  return {
    only,
    shown: chosen.length > 0 ? chosen : series,
    isFaded: (id: string) => only.length > 0 && !only.includes(id),
    /** Shows only this series. A second click shows all series. `additive` (Ctrl+click) adds or removes the series. */
    toggle: (id: string, additive: boolean) => {
      if (additive) return setOnly(only.includes(id) ? only.filter((one) => one !== id) : [...only, id])
      setOnly(only.length === 1 && only[0] === id ? [] : [id])
    },
  }
}

export function Swatch({
  color,
  style = 'solid',
  box = false,
}: {
  color: string
  style?: ChartSeries['style']
  box?: boolean
}) {
  return (
    <i
      className="swatch"
      data-style={style}
      data-box={box}
      style={{ borderColor: color, ...(box && { background: color }) }}
    />
  )
}

/** If set, legends show the values at this time, such as the time of an event, instead of the newest values. */
export const ReadingTime = createContext<number | null>(null)

/** Returns the value under the cursor. Without a cursor, returns the newest value, up to `ReadingTime` if it is set. */
export function useReading(series: ChartSeries): number | null {
  const cursorMs = useCursor()
  const eventMs = useContext(ReadingTime)
  const { gaps } = useChartScope()
  if (cursorMs !== null || eventMs === null) return readingOf(series, cursorMs, gaps)
  return newestValue({ ...series, points: series.points.filter(([atMs]) => atMs <= eventMs) })
}

interface LegendProps {
  readonly series: readonly ChartSeries[]
  readonly unit: string
  /** Shows each colour as a box instead of a line sample. Stacked and bar charts use this. */
  readonly box: boolean
  /** If set, the legend is laid out as the left column of `Tracks`, under this title. */
  readonly title?: string | undefined
  /** Set if the column has no value axis next to it. */
  readonly isWide?: boolean | undefined
}

export function Legend({ series, unit, box, title, isWide }: LegendProps) {
  const { isFaded, toggle, only } = useIsolation(series)
  return (
    <div className={title === undefined ? 'legend' : 'legend-column'} data-wide={isWide}>
      {title && <b>{title}</b>}
      {series.map((one) => (
        <button
          key={one.id}
          type="button"
          className="legend-item"
          data-faded={isFaded(one.id)}
          aria-pressed={only.includes(one.id)}
          title={one.name}
          onClick={(event) => toggle(one.id, event.ctrlKey || event.metaKey)}
        >
          <Swatch color={one.color} style={one.style} box={box && !one.isOverlay} />
          <span className="legend-name">{one.name}</span>
          {!box && one.points.length > 0 && <Reading series={one} unit={unit} />}
          {one.note !== undefined && <b>{one.note}</b>}
        </button>
      ))}
    </div>
  )
}

export function Reading({ series, unit }: { series: ChartSeries; unit: string }) {
  const value = useReading(series)
  if (value !== null) return <b>{formatMetric(value, unit)}</b>
  // Show "no data" only if the series is empty. A dash means that it has no value at this time.
  return <b className="dim">{newestValue(series) === null ? 'no data' : '–'}</b>
}
