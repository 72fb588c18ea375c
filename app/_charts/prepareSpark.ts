import type { TimeSpan } from '@/lib/core/time/timeSpan'
import { type ChartGap, type ChartSeries, prepareRows } from './prepareSeries'
import { timeScale } from './xScale'

/** The SVG paths of a sparkline. They break where nothing was measured. */
export interface SparkPaths {
  readonly line: string
  readonly area: string
}

const round = (n: number) => Math.round(n * 10) / 10

export function prepareSpark(
  { points, stepMs }: Pick<ChartSeries, 'points' | 'stepMs'>,
  span: TimeSpan,
  gaps: readonly ChartGap[],
  size: { readonly width: number; readonly height: number },
): SparkPaths {
  const high = Math.max(...points.map(([, value]) => value ?? 0), 0)
  const y = (value: number) => round(size.height - 1 - (high === 0 ? 0 : (value / high) * (size.height - 3)))
  const runs: [number, number][][] = []
  let run: [number, number][] = []
  const end = () => {
    if (run.length > 0) runs.push(run)
    run = []
  }
  for (const { position, values } of prepareRows([{ points }], timeScale(span), { gaps, stepMs })) {
    if (position < 0 || position > 1) continue
    if (typeof values[0] === 'number') run.push([round(position * size.width), y(values[0])])
    else end()
  }
  end()
  const pathOf = (one: readonly [number, number][]) =>
    one.map(([px, py], i) => `${i === 0 ? 'M' : 'L'}${px} ${py}`).join('')
  return {
    line: runs.map(pathOf).join(''),
    area: runs
      .map(
        (one) => `${pathOf(one)}L${one[one.length - 1]?.[0] ?? 0} ${size.height}L${one[0]?.[0] ?? 0} ${size.height}Z`,
      )
      .join(''),
  }
}
