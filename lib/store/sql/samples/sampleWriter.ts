import { codeOf, kindCodes } from '../../codes'
import { encodeHistogram } from '../../samples/histogram'
import { encodeScrape, type ScrapedSample } from '../../samples/scrape'
import type { SampleInput, StoreWriter } from '../../store'
import type { ChangeCounterWriter } from '../clusters/changeCounters'
import { int, numberOf, text } from '../engine/columns'
import type { Insert, Statements } from '../engine/statements'
import { asBucket, createSamplePages, type SampleRow } from './samplePages'

export type SampleWriter = ReturnType<typeof createSampleWriter>

/** Bounds the cache, so that a hostile /metrics endpoint cannot exhaust memory with endless new series. */
const maxCachedSeries = 200_000

const scrapeRows: Insert = { table: 'sample_scrape', columns: ['cluster_id', 't_ms', 'samples'] }
const seriesRows: Insert = { table: 'series', columns: ['cluster_id', 'metric', 'labels', 'kind', 'bounds'] }

function encoded({ value, spanMs, histogram }: SampleInput): ScrapedSample {
  return { value, spanMs, histogram: histogram === undefined ? null : encodeHistogram(histogram) }
}

/** Writes scraped samples in the caller's transaction. */
export function createSampleWriter(statements: Statements, counters: ChangeCounterWriter) {
  const ids = new Map<string, number>()
  const select = statements
    .select({ id: int, metric: text, labels: text, kind: int, bounds: text })
    .from(`series WHERE cluster_id = ? AND metric ${statements.dialect.inTexts}`)
  const insertSeries = statements.inserter(seriesRows)
  const insertScrape = statements.inserter(scrapeRows)
  const pages = createSamplePages(statements)

  /** Maps series IDs to the samples with a finite value. If a series has two samples, the later one wins. */
  function bySeriesId(clusterId: number, samples: readonly SampleInput[]): Map<number, ScrapedSample> {
    if (ids.size >= maxCachedSeries) ids.clear()
    const named = samples
      .filter(({ value }) => Number.isFinite(value))
      .map((sample) => {
        const bounds = boundsText(sample.histogram?.bounds ?? [])
        const identity = [clusterId, sample.metric, labelsText(sample.labels), codeOf(kindCodes, sample.kind), bounds]
        return { sample, identity, name: identity.join('\n') }
      })
    for (const isNew of [false, true]) {
      const missing = [...new Map(named.filter(({ name }) => !ids.has(name)).map((one) => [one.name, one])).values()]
      if (missing.length === 0) break
      if (isNew) for (const { identity } of missing) insertSeries(identity)
      const metrics = JSON.stringify([...new Set(missing.map(({ sample }) => sample.metric))])
      for (const { id, metric, labels, kind, bounds } of select.all(clusterId, metrics))
        ids.set([clusterId, metric, labels, kind, bounds].join('\n'), id)
    }
    return new Map(named.map(({ name, sample }) => [numberOf(ids.get(name)), encoded(sample)]))
  }

  return {
    write(scrapes: readonly Parameters<StoreWriter['writeSamples']>[]): undefined {
      for (const [cluster, atMs, samples] of scrapes) {
        const found = bySeriesId(cluster.id, samples)
        if (found.size > 0) insertScrape([cluster.id, atMs, encodeScrape(found)])
      }
      for (const [{ id }, , samples, shouldNotify = true] of scrapes)
        if (samples.length > 0 && shouldNotify) counters.bump(id, 'metrics')
    },
    /** Writes many historical scrapes, which must be in ascending order. */
    writeAll(clusterId: number, scrapes: readonly { atMs: number; samples: readonly SampleInput[] }[]): void {
      const bySeries = new Map<number, SampleRow[]>()
      for (const { atMs, samples } of scrapes) {
        for (const [id, sample] of bySeriesId(clusterId, samples)) {
          const own = bySeries.get(id) ?? []
          if (own.length === 0) bySeries.set(id, own)
          own.push(asBucket({ tMs: atMs, ...sample }))
        }
      }
      for (const [id, own] of bySeries) pages.put(id, 0, own)
      if (bySeries.size > 0) counters.bump(clusterId, 'metrics')
    },
    forgetAll: () => ids.clear(),
  }
}

/** Imported scrapes share their label objects, so their texts are cached. */
const labelTexts = new WeakMap<Readonly<Record<string, string>>, string>()

/** Sorts the labels by name, so that equal label sets produce equal texts. */
function labelsText(labels: Readonly<Record<string, string>>): string {
  const known = labelTexts.get(labels)
  if (known !== undefined) return known
  const text = JSON.stringify(Object.fromEntries(Object.entries(labels).sort(([a], [b]) => (a < b ? -1 : 1))))
  labelTexts.set(labels, text)
  return text
}

/** JSON cannot represent infinity, so it is stored as null. */
function boundsText(bounds: readonly number[]): string {
  return bounds.length === 0 ? '' : JSON.stringify(bounds.map((bound) => (Number.isFinite(bound) ? bound : null)))
}

export function boundsOf(text: string): number[] {
  if (text === '') return []
  const parsed: unknown = JSON.parse(text)
  if (!Array.isArray(parsed)) throw new TypeError('histogram bounds are not an array')
  return parsed.map((bound) => (typeof bound === 'number' ? bound : Number.POSITIVE_INFINITY))
}
