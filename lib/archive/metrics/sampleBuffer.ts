import { type ImportedSeries, serverIdMetric } from './importedSeries'
import { SeriesSamples } from './targetScrapes'

/**
 * Buffers samples by target and series. Series that differ only in target labels are merged, because two Prometheus
 * servers may scrape the same member.
 */
export class SampleBuffer {
  readonly #byTarget = new Map<string, SeriesSamples[]>()
  readonly #byIdentity = new Map<string, SeriesSamples>()
  readonly #bySeries = new Map<ImportedSeries, SeriesSamples | null>()

  push(series: ImportedSeries, atMs: number, value: number): void {
    let column = this.#bySeries.get(series)
    if (column === undefined) {
      column = this.#columnOf(series)
      this.#bySeries.set(series, column)
    }
    column?.push(atMs, value)
  }

  of(target: string): readonly SeriesSamples[] {
    return this.#byTarget.get(target) ?? []
  }

  #columnOf(series: ImportedSeries): SeriesSamples | null {
    if (series.metric === serverIdMetric) return null
    const { target, metric, part, bound, labels } = series
    const identity = JSON.stringify([target, metric, part, String(bound), Object.entries(labels).sort()])
    const existing = this.#byIdentity.get(identity)
    if (existing !== undefined) return existing
    const column = new SeriesSamples(series)
    this.#byIdentity.set(identity, column)
    this.#byTarget.set(target, [...this.of(target), column])
    return column
  }
}
