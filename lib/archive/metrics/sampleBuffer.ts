import { type ImportedSeries, serverIdMetric } from './importedSeries'
import { SeriesSamples } from './targetScrapes'

/**
 * Buffers samples by target and series, except for `etcd_server_id`. Two Prometheus servers may scrape the same member.
 * Their copies of a series are merged, even if the servers added different labels such as `job`.
 */
export class SampleBuffer {
  readonly #byTarget = new Map<string, SeriesSamples[]>()
  readonly #byIdentity = new Map<string, SeriesSamples>()
  readonly #bySeries = new Map<ImportedSeries, SeriesSamples | null>()

  push(series: ImportedSeries, atMs: number, value: number): void {
    let samples = this.#bySeries.get(series)
    if (samples === undefined) {
      samples = this.#samplesOf(series)
      this.#bySeries.set(series, samples)
    }
    samples?.push(atMs, value)
  }

  of(target: string): readonly SeriesSamples[] {
    return this.#byTarget.get(target) ?? []
  }

  #samplesOf(series: ImportedSeries): SeriesSamples | null {
    if (series.metric === serverIdMetric) return null
    const { target, metric, part, bound, labels } = series
    const identity = JSON.stringify([target, metric, part, String(bound), Object.entries(labels).sort()])
    const existing = this.#byIdentity.get(identity)
    if (existing !== undefined) return existing
    const samples = new SeriesSamples(series)
    this.#byIdentity.set(identity, samples)
    this.#byTarget.set(target, [...this.of(target), samples])
    return samples
  }
}
