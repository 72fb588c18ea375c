import { randomUUID } from 'node:crypto'
import type { SeriesIds } from '../../interfaces/samples'
import { encoded, hasFiniteValue, seriesColumnsOf } from '../../samples/sampleInput'
import { encodeScrape, type ScrapedSample } from '../../samples/scrape'
import type { SampleInput, StoreWriter } from '../../store'
import type { ChangeCounterWriter } from '../clusters/changeCounters'
import { int, numberOf, text } from '../engine/columns'
import type { Insert, Statements } from '../engine/statements'
import { asBucket, createSamplePages, type SampleRow } from './samplePages'

export type SampleWriter = ReturnType<typeof createSampleWriter>

type Scrape = Parameters<StoreWriter['writeSamples']>

/** Bounds the cache, so that a hostile /metrics endpoint cannot exhaust memory with endless new series. */
const maxCachedSeries = 200_000

const scrapeRows: Insert = { table: 'sample_scrape', columns: ['cluster_id', 't_ms', 'samples'] }
const seriesRows: Insert = { table: 'series', columns: ['cluster_id', 'metric', 'labels', 'kind', 'bounds'] }

/** Writes scraped samples in the caller's transaction. */
export function createSampleWriter(statements: Statements, counters: ChangeCounterWriter) {
  const ids = new Map<string, number>()
  /** Changes whenever `ids` is cleared, so a caller's copy of the IDs is valid exactly as long as this one. */
  let generation = randomUUID()
  function forgetAll(): void {
    ids.clear()
    generation = randomUUID()
  }
  statements.db.onRollback(forgetAll)
  const select = statements
    .select({ id: int, metric: text, labels: text, kind: int, bounds: text })
    .from(`series WHERE cluster_id = ? AND metric ${statements.dialect.inTexts}`)
  const insertSeries = statements.inserter(seriesRows)
  const insertScrape = statements.inserter(scrapeRows)
  const pages = createSamplePages(statements)

  /** Returns the series ID of each sample. */
  function seriesIdsOf(clusterId: number, samples: readonly SampleInput[]): number[] {
    if (ids.size >= maxCachedSeries) forgetAll()
    const named = samples.map((sample) => {
      const identity = [clusterId, ...seriesColumnsOf(sample)]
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
    return named.map(({ name }) => numberOf(ids.get(name)))
  }

  /** Maps series IDs to the samples with a finite value. If a series has two samples, the later one wins. */
  function bySeriesId(clusterId: number, samples: readonly SampleInput[]) {
    const finite = samples.filter(hasFiniteValue)
    const seriesIds = seriesIdsOf(clusterId, finite)
    const found = new Map<number, ScrapedSample>(finite.map((sample, at) => [numberOf(seriesIds[at]), encoded(sample)]))
    return { seriesIds, found }
  }

  function writeScrape(...[cluster, atMs, samples]: Scrape): SeriesIds {
    if ('generation' in samples) {
      if (samples.generation === generation) insertScrape([cluster.id, atMs, samples.bytes])
      return { generation, seriesIds: [] }
    }
    const { seriesIds, found } = bySeriesId(cluster.id, samples)
    if (found.size > 0) insertScrape([cluster.id, atMs, encodeScrape(found)])
    return { generation, seriesIds }
  }

  return {
    write(scrapes: readonly Scrape[]): SeriesIds[] {
      const results = scrapes.map((scrape) => writeScrape(...scrape))
      for (const [{ id }, , samples, shouldNotify = true] of scrapes)
        if (('generation' in samples || samples.length > 0) && shouldNotify) counters.bump(id, 'metrics')
      return results
    },
    /** Writes many historical scrapes, which must be in ascending order. */
    writeAll(clusterId: number, scrapes: readonly { atMs: number; samples: readonly SampleInput[] }[]): void {
      const bySeries = new Map<number, SampleRow[]>()
      for (const { atMs, samples } of scrapes) {
        for (const [id, sample] of bySeriesId(clusterId, samples).found) {
          const own = bySeries.get(id) ?? []
          if (own.length === 0) bySeries.set(id, own)
          own.push(asBucket({ tMs: atMs, ...sample }))
        }
      }
      for (const [id, own] of bySeries) pages.put(id, 0, own)
      if (bySeries.size > 0) counters.bump(clusterId, 'metrics')
    },
  }
}

export function boundsOf(text: string): number[] {
  if (text === '') return []
  const parsed: unknown = JSON.parse(text)
  if (!Array.isArray(parsed)) throw new TypeError('histogram bounds are not an array')
  return parsed.map((bound) => (typeof bound === 'number' ? bound : Number.POSITIVE_INFINITY))
}
