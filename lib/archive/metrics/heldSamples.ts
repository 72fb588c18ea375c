import { type ImportedSeries, serverIdMetric } from './importedSeries'
import { Column } from './targetScrapes'

/**
 * Buffers samples by target and series. Series that differ only in target labels are merged, because two Prometheus
 * servers may scrape the same member.
 */
export class HeldSamples {
  readonly #ofTarget = new Map<string, Column[]>()
  readonly #ofIdentity = new Map<string, Column>()
  readonly #ofSeries = new Map<ImportedSeries, Column | null>()

  push(series: ImportedSeries, atMs: number, value: number): void {
    let column = this.#ofSeries.get(series)
    if (column === undefined) {
      column = this.#columnOf(series)
      this.#ofSeries.set(series, column)
    }
    column?.push(atMs, value)
  }

  of(target: string): readonly Column[] {
    return this.#ofTarget.get(target) ?? []
  }

  #columnOf(series: ImportedSeries): Column | null {
    if (series.metric === serverIdMetric) return null
    const { target, metric, part, bound, labels } = series
    const identity = JSON.stringify([target, metric, part, String(bound), Object.entries(labels).sort()])
    const there = this.#ofIdentity.get(identity)
    if (there !== undefined) return there
    const column = new Column(series)
    this.#ofIdentity.set(identity, column)
    this.#ofTarget.set(target, [...this.of(target), column])
    return column
  }
}
