import { samplesBetween } from '../../collector/members/metrics/counterRates'
import type { Scrape, ScrapedSeries } from '../../collector/members/metrics/scrape'
import type { SampleInput } from '../../store'

/**
 * Converts consecutive scrapes of one target to samples, as the collector does. Each series is compared with its last
 * occurrence. A process restart or a counter reset starts a new baseline. The first value of a series that appears late
 * is not an increase, because the series may only have been missing from the export.
 */
export class Increases {
  readonly #last = new Map<string, { readonly atMs: number; readonly series: ScrapedSeries }>()
  #processStart: number | null = null

  samplesOf(scrape: Scrape): SampleInput[] {
    const { atMs, processStart } = scrape
    if (processStart !== null) {
      if (this.#processStart !== null && processStart !== this.#processStart) this.#last.clear()
      this.#processStart = processStart
    }
    const since = new Map<number | null, Map<string, ScrapedSeries>>()
    for (const [key, series] of scrape.series) {
      const lastMs = this.#last.get(key)?.atMs ?? null
      const group = since.get(lastMs) ?? new Map<string, ScrapedSeries>()
      since.set(lastMs, group)
      group.set(key, series)
    }
    const hasCounterReset = [...scrape.series].some(([key, series]) =>
      hasDecreased(this.#last.get(key)?.series, series),
    )
    if (hasCounterReset) this.#last.clear()
    const samples = [...since].flatMap(([lastMs, series]) => {
      const before = new Map<string, ScrapedSeries>()
      for (const key of series.keys()) {
        const last = this.#last.get(key)
        if (last !== undefined) before.set(key, last.series)
      }
      const base = lastMs === null || hasCounterReset ? null : { atMs: lastMs, processStart: null, series: before }
      return samplesBetween(base, { atMs, processStart: null, series })
    })
    for (const [key, series] of scrape.series) this.#last.set(key, { atMs, series })
    return samples
  }
}

function hasDecreased(before: ScrapedSeries | undefined, now: ScrapedSeries): boolean {
  return before !== undefined && now.kind !== 'gauge' && now.value < before.value
}
