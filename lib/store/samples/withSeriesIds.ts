import type { StoreWriter } from '../store'
import { encoded, hasFiniteValue, seriesColumnsOf } from './sampleInput'
import { encodeScrape, type ScrapedSample } from './scrape'

/** The IDs of one cluster's series by their columns. */
interface KnownSeries {
  readonly generation: string
  readonly ids: Map<string, number>
}

/** Bounds the IDs of a cluster, whose members could report endless new series. */
const maxSeries = 20_000

/**
 * For a writer in another thread. Copying the names and labels of a scrape costs more than storing it, so they are sent
 * only if a series is new, or if the writer no longer vouches for the IDs that it has returned.
 */
export function withSeriesIds<Writer extends Pick<StoreWriter, 'writeSamples'>>(writer: Writer): Writer {
  const byCluster = new Map<number, KnownSeries>()
  const writeSamples: StoreWriter['writeSamples'] = async (cluster, atMs, samples, shouldNotify) => {
    if ('generation' in samples) return writer.writeSamples(cluster, atMs, samples, shouldNotify)
    const named = samples.filter(hasFiniteValue).map((sample) => ({ sample, name: seriesColumnsOf(sample).join('\n') }))
    const known = byCluster.get(cluster.id)
    const seriesIds: number[] = []
    const row = new Map<number, ScrapedSample>()
    for (const { sample, name } of named) {
      const id = known?.ids.get(name)
      if (id === undefined) break
      seriesIds.push(id)
      row.set(id, encoded(sample))
    }
    if (known !== undefined && named.length > 0 && seriesIds.length === named.length) {
      const { generation } = known
      // A view would be copied together with the whole pool that it is a part of.
      const bytes = new Uint8Array(encodeScrape(row))
      const written = await writer.writeSamples(cluster, atMs, { generation, bytes }, shouldNotify)
      if (written.generation === generation) return { generation, seriesIds }
    }
    const written = await writer.writeSamples(cluster, atMs, samples, shouldNotify)
    const earlier = byCluster.get(cluster.id)
    const ids =
      earlier?.generation === written.generation && earlier.ids.size < maxSeries
        ? earlier.ids
        : new Map<string, number>()
    for (const [at, { name }] of named.entries()) {
      const id = written.seriesIds[at]
      if (id !== undefined) ids.set(name, id)
    }
    byCluster.set(cluster.id, { generation: written.generation, ids })
    return written
  }
  return { ...writer, writeSamples }
}
