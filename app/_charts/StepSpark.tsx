'use client'

import { memo } from 'react'
import { useChartScope } from './ChartScope'
import { GapLayer } from './Overlays'
import type { StepPoint } from './prepareSeries'
import { prepareSteps, stepPaths } from './prepareSteps'
import { useWidth } from './useWidth'
import type { XScale } from './xScale'

export interface StepSparkProps {
  /** The accessible name. */
  readonly label: string
  readonly actual: readonly StepPoint[]
  readonly desired?: readonly StepPoint[] | undefined
  /** Intervals to shade behind the lines, to show when the state was unhealthy. */
  readonly washes?: readonly { readonly fromMs: number; readonly toMs: number; readonly tone: string }[] | undefined
  /** Set if the steps before this time were too many to load. */
  readonly cutAtMs?: number | undefined
  readonly endMs: number
  readonly heightPx?: number | undefined
}

/** A small chart of desired and actual values for a table cell. It uses the page's x scale and gaps. */
export const StepSpark = memo(function StepSpark(props: StepSparkProps) {
  const { label, actual, desired, washes = [], heightPx = 26 } = props
  const { scale, gaps } = useChartScope()
  const [ref, width] = useWidth<HTMLDivElement>()
  const options = { scale, gaps, widthPx: width, endMs: props.endMs }
  let high = 1
  for (const points of [actual, desired ?? []]) for (const [, value] of points) high = Math.max(high, value ?? 0)
  const y = (value: number) => heightPx - 1 - (value / high) * (heightPx - 3)
  const line = stepPaths(prepareSteps(actual, options), y, heightPx)
  const desiredPaths = desired === undefined ? null : stepPaths(prepareSteps(desired, options), y, heightPx)
  return (
    <div ref={ref} className="step-spark" role="img" aria-label={label} style={{ height: heightPx }}>
      {washes.map((wash) => (
        <Wash key={wash.fromMs} {...wash} scale={scale} />
      ))}
      {width > 0 && (
        <svg width={width} height={heightPx} aria-hidden="true">
          <path className="step-spark-area" d={line.area} />
          {desiredPaths !== null && <path className="step-spark-wish" d={desiredPaths.line} />}
          <path className="step-spark-line" d={line.line} />
        </svg>
      )}
      {props.cutAtMs !== undefined && (
        <span
          className="step-spark-cut"
          title="Only the newest steps are drawn. Open the row to see all."
          style={{ width: `${Math.max(0, scale.positionOf(props.cutAtMs)) * 100}%` }}
        >
          …
        </span>
      )}
      <GapLayer />
    </div>
  )
})

function Wash({ fromMs, toMs, tone, scale }: { fromMs: number; toMs: number; tone: string; scale: XScale }) {
  const from = Math.max(0, scale.positionOf(fromMs))
  const to = Math.min(1, scale.positionOf(toMs))
  if (to <= from) return null
  return <i data-tone={tone} style={{ left: `${from * 100}%`, width: `max(2px, ${(to - from) * 100}%)` }} />
}
