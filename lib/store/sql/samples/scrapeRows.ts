import { decodeScrape } from '../../samples/scrape'
import { blob, int } from '../engine/columns'
import type { Statements } from '../engine/statements'
import { asBucket, merged, type SampleRow } from './samplePages'

/** Reads the newest samples, which are stored as one row per scrape until maintenance splits them by series. */
export function createScrapeRows(statements: Statements) {
  const within = statements
    .select({ tMs: int, samples: blob })
    .from('sample_scrape WHERE cluster_id = ? AND t_ms >= ? AND t_ms < ? ORDER BY t_ms, id')

  /** The samples of each series from its start time to `toMs`, in ascending order. Of two at one time, the later wins. */
  function bySeries(scrapes: ReturnType<typeof within.all>, fromMsOf: ReadonlyMap<number, number>) {
    const found = new Map<number, SampleRow[]>()
    for (const { tMs, samples } of scrapes) {
      const isWanted = (id: number) => tMs >= (fromMsOf.get(id) ?? Number.POSITIVE_INFINITY)
      decodeScrape(samples, isWanted, (id, { value, spanMs, histogram }) => {
        const rows = found.get(id) ?? []
        if (rows.length === 0) found.set(id, rows)
        if (rows.at(-1)?.tMs === tMs) rows.pop()
        rows.push(asBucket({ tMs, value, spanMs, histogram }))
      })
    }
    return found
  }

  return {
    read: (clusterId: number, seriesIds: readonly number[], fromMs: number, toMs: number) =>
      bySeries(within.all(clusterId, fromMs, toMs), new Map(seriesIds.map((id) => [id, fromMs]))),
    /**
     * Returns a function that adds the scraped samples to the other samples of a series. Read those afterwards, so that
     * a scrape that is split in the meantime is found. `fromMsOf` has the start time of each series.
     */
    async merger(clusterId: number, fromMsOf: ReadonlyMap<number, number>, toMs: number) {
      const firstMs = [...fromMsOf.values()].reduce((a, b) => Math.min(a, b), toMs)
      const found = bySeries(
        firstMs < toMs ? await statements.together(within, clusterId, firstMs, toMs) : [],
        fromMsOf,
      )
      return (seriesId: number, span: { fromMs: number; toMs: number }, older: readonly SampleRow[]) =>
        merged(older, found.get(seriesId)?.filter(({ tMs }) => tMs >= span.fromMs && tMs < span.toMs) ?? [])
    },
  }
}
