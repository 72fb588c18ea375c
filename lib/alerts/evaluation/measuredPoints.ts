import type { AlertRuleInput, BacktestResponse } from '../../contract'
import { type Labels, labelsKey, type Measured } from './measured'

/**
 * The maximum number of points per series in a backtest chart. If a point covers several evaluations, it keeps the
 * value that is closest to firing, so that no peak is lost.
 */

const maxPoints = 2_000
/** The chart is limited to this many series. Firings are still reported for all series. */
const maxSeries = 100

interface ChartSeries {
  readonly labels: Labels
  /** Maps a bucket index to its value. */
  readonly values: Map<number, number>
}

export class MeasuredPoints {
  readonly #firesBelow: boolean
  readonly #perPoint: number
  readonly #starts: number[] = []
  readonly #series = new Map<string, ChartSeries>()
  #evaluations = 0

  constructor(comparison: AlertRuleInput['comparison'], evaluations: number) {
    this.#firesBelow = comparison === '<' || comparison === '<='
    this.#perPoint = Math.max(1, Math.ceil(evaluations / maxPoints))
  }

  record(measured: readonly Measured[], nowMs: number): void {
    const bucket = Math.floor(this.#evaluations++ / this.#perPoint)
    if (bucket === this.#starts.length) this.#starts.push(nowMs)
    for (const { labels, value } of measured) {
      if (!Number.isFinite(value)) continue
      const key = labelsKey(labels)
      let series = this.#series.get(key)
      if (series === undefined) {
        if (this.#series.size >= maxSeries) continue
        series = { labels, values: new Map() }
        this.#series.set(key, series)
      }
      const known = series.values.get(bucket)
      const nearer = known === undefined || (this.#firesBelow ? value < known : value > known)
      if (nearer) series.values.set(bucket, value)
    }
  }

  series(): NonNullable<BacktestResponse['series']> {
    return [...this.#series.values()].map(({ labels, values }) => ({
      labels: { ...labels },
      points: this.#starts.map((t, bucket): [number, number | null] => [t, values.get(bucket) ?? null]),
    }))
  }
}
