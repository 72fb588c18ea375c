import { type Scrape, surveyedFamilies } from '../../collector/survey/scrapedFacts'
import { groupBy } from '../../core/groupBy'
import type { SkippedRecords } from '../../core/parse/skippedRecords'
import type { MetricSeries } from '../../etcd'
import type { ImportedSeries } from '../metrics/importedSeries'
import type { ParsedSample } from '../metrics/lineReader'

/** Rebuilds one scrape from the last sample of each series, for the checks that `doctor` runs on a live scrape. */

export type Sample = ParsedSample<ImportedSeries>

export interface SavedScrape {
  readonly families: Scrape
  /** When it was taken. Undefined if nothing in it is a time. */
  readonly atMs: number | undefined
}

const eventTimes = ['process_start_time_seconds', 'etcd_debugging_mvcc_db_compaction_last']
/** A `/metrics` page has no time. But Go collects garbage at least every two minutes, and the page says when it last did. */
const times = [...eventTimes, 'go_memstats_last_gc_time_seconds']

export const scrapedFamilies: ReadonlySet<string> = new Set([...surveyedFamilies, ...times])

/** A sample without a timestamp has the time 0. */
export function lastScrape(samples: readonly Sample[], skipped: SkippedRecords): SavedScrape {
  const newestFirst = samples.toSorted((a, b) => b.atMs - a.atMs)
  const families = [...groupBy(newestFirst, ({ series }) => series.metric)].map(([name, own]) => {
    const parts = groupBy(own, ({ series }) => JSON.stringify({ ...series.from, le: undefined }))
    return { name, series: [...parts.values()].flatMap((some) => seriesOf(some, skipped)) }
  })
  const statedMs = samples.flatMap(({ series, value }) => (times.includes(series.metric) ? value * 1000 : []))
  return {
    families: families.filter(({ series }) => series.length > 0),
    atMs: newestFirst[0]?.atMs || Math.max(0, ...statedMs) || undefined,
  }
}

function seriesOf(parts: readonly Sample[], skipped: SkippedRecords): MetricSeries[] {
  const [first] = parts
  if (first === undefined) return []
  const { labels, part } = first.series
  if (part === 'value') return [{ labels, value: first.value }]
  const buckets = parts
    .flatMap(({ series: { bound }, value }) => (bound === null ? [] : { bound, value }))
    .sort((a, b) => a.bound - b.bound)
  const top = buckets.at(-1)
  if (
    top?.bound !== Number.POSITIVE_INFINITY ||
    buckets.some(({ value }, at) => value < (buckets[at - 1]?.value ?? 0))
  ) {
    skipped.add('histogram', 'with missing or truncated _bucket lines')
    return []
  }
  const sum = parts.find(({ series }) => series.part === 'sum')?.value ?? Number.NaN
  const histogram = { bounds: buckets.map(({ bound }) => bound), cumulative: buckets.map(({ value }) => value), sum }
  return [{ labels, value: top.value, histogram }]
}

/** Moves the times in a scrape, so that each event is as long before `nowMs` as it was before the scrape. */
export function takenAt({ families, atMs }: SavedScrape, nowMs: number): Scrape {
  const seconds = (nowMs - (atMs ?? nowMs)) / 1000
  return families.map((family) =>
    eventTimes.includes(family.name)
      ? { ...family, series: family.series.map((one) => ({ ...one, value: one.value && one.value + seconds })) }
      : family,
  )
}
