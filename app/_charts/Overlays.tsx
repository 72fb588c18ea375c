'use client'

import { formatDuration, formatTimestamp } from '../_client/format'
import { MarkTag } from '../_ui/MarkTag'
import { Tooltip } from '../_ui/Tooltip'
import { useChartScope } from './ChartScope'
import { useMarks } from './MarkLegend'
import { type ChartMark, countLike, placeMarks } from './prepareMarks'
import type { ChartGap } from './prepareSeries'

/** The layers behind and over a plot are positioned in percent, so that they stay aligned with the data. */

const percent = (position: number) => `${position * 100}%`

/** A gap narrower than this shows its reason only on hover and to screen readers. */
const LABEL_MIN_PX = 150

export function gapLabel(gap: ChartGap, nowMs: number): string {
  if (gap.kind === 'before') return `${gap.reason}, ${formatTimestamp(gap.boundaryMs ?? gap.toMs, nowMs)}`
  const length = formatDuration(gap.toMs - gap.fromMs)
  return `Not recorded ${formatTimestamp(gap.fromMs, nowMs)} to ${formatTimestamp(gap.toMs, nowMs)}, ${length}: ${gap.reason}`
}

interface GapLayerProps {
  readonly widthPx?: number
  /** The positions at which bars begin. A bar can begin inside a gap, and the gap's label must not cover it. */
  readonly bars?: readonly number[]
}

export function GapLayer({ widthPx = 0, bars = [] }: GapLayerProps) {
  const { gaps, scale } = useChartScope()
  return (
    <>
      {gaps.map((gap) => {
        const from = Math.max(0, scale.positionOf(gap.fromMs))
        const to = Math.min(1, scale.positionOf(gap.toMs))
        if (to <= 0 || from >= 1 || to < from) return null
        const freePx = (Math.min(to, ...bars.filter((start) => start >= from)) - from) * widthPx
        const label = gapLabel(gap, scale.span.toMs)
        return (
          <div
            key={`${gap.fromMs}-${gap.toMs}`}
            className="plot-gap"
            data-kind={gap.kind}
            role="img"
            aria-label={label}
            title={label}
            style={{ left: percent(from), width: `max(3px, ${percent(to - from)})` }}
          >
            {freePx > LABEL_MIN_PX && (
              <div className="plot-gap-free" style={{ width: freePx }}>
                <span className="plot-gap-label">{gap.reason}</span>
              </div>
            )}
          </div>
        )
      })}
    </>
  )
}

export interface MarkLayerProps {
  readonly widthPx: number
  readonly isStorage?: boolean | undefined
  /** Makes the symbol at the top of each marker a button. */
  readonly tags?: boolean | undefined
  readonly onOpen?: ((mark: ChartMark) => void) | undefined
  readonly selectedId?: string | null | undefined
}

export function MarkLayer({ widthPx, tags = false, onOpen, selectedId, isStorage }: MarkLayerProps) {
  const { scale } = useChartScope()
  const marks = useMarks(isStorage).shown
  return (
    <>
      {placeMarks(marks, scale, widthPx).map(({ mark, position, merged: together }) => {
        const chosen = together.some((one) => one.id === selectedId)
        const label = together.map((one) => one.label).join('\n')
        return (
          <div
            key={mark.id}
            className="plot-mark"
            data-kind={mark.kind}
            data-chosen={chosen}
            style={{ left: percent(position) }}
          >
            {tags ? (
              <Tooltip content={label}>
                <button type="button" className="plot-mark-tag" aria-label={label} onClick={() => onOpen?.(mark)}>
                  <MarkTag kind={mark.kind} count={countLike(mark, together)} />
                </button>
              </Tooltip>
            ) : (
              <span className="plot-mark-tag">
                <MarkTag kind={mark.kind} />
              </span>
            )}
          </div>
        )
      })}
    </>
  )
}

export interface Threshold {
  /** The value in the unit of the series. */
  readonly value: number
  /** The caption, such as "warns at 500 ms". */
  readonly label: string
  readonly severity: 'warn' | 'critical'
  /** Makes the threshold adjustable by dragging and with arrow keys. See ThresholdHandle. */
  readonly onMove?: ((value: number) => void) | undefined
}

export interface Band {
  readonly fromMs: number
  readonly toMs: number
  readonly tone: 'selected' | 'warn' | 'info' | 'critical'
  readonly label?: string | undefined
}

/** The mean character width of a band's label, and the padding at its ends. */
const BAND_CHAR_PX = 5.4
const BAND_ENDS_PX = 10

/** If `widthPx` is given, labels that do not fit their band are omitted. */
export function BandLayer({ bands, widthPx }: { bands: readonly Band[]; widthPx?: number }) {
  const { scale } = useChartScope()
  // Over a long range, many bands share a pixel. The last one drawn is the one that shows.
  const criticalLast = [...bands].sort(
    (left, right) => Number(left.tone === 'critical') - Number(right.tone === 'critical'),
  )
  return (
    <>
      {criticalLast.map((band) => {
        const from = Math.max(0, scale.positionOf(band.fromMs))
        const to = Math.min(1, scale.positionOf(band.toMs))
        if (to <= from) return null
        return (
          <div
            key={`${band.fromMs}-${band.tone}`}
            className="plot-band"
            data-tone={band.tone}
            style={{ left: percent(from), width: percent(to - from) }}
          >
            {band.label !== undefined && fits(band.label, to - from, widthPx) && <span>{band.label}</span>}
          </div>
        )
      })}
    </>
  )
}

function fits(label: string, share: number, widthPx: number | undefined): boolean {
  return widthPx === undefined || label.length * BAND_CHAR_PX + BAND_ENDS_PX <= share * widthPx
}
