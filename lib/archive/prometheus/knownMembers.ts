import type { PrometheusCursor } from '../../contract'
import { readScrape } from '../../members/readScrape'
import type { PeriodData } from './readPeriod'
import { newestScrapeMs } from './targets'

type KnownMembers = NonNullable<PrometheusCursor['members']>

/**
 * Updates the members that Prometheus has scraped. One without a scrape since `overdueMs` is unobserved if a peer is
 * still connected to it. Otherwise, it may be down or removed, which is no loss of sight.
 */
export function knownMembers(
  before: KnownMembers,
  { targets, lastScrapes }: Pick<PeriodData, 'targets' | 'lastScrapes'>,
  overdueMs: number,
): KnownMembers {
  const connections = [...lastScrapes.values()].flatMap(({ atMs, series }) => {
    const scrape = atMs >= overdueMs ? readScrape(atMs, series.values()) : null
    return scrape?.state ? [...(scrape.connections ?? [])] : []
  })
  if (connections.length === 0) return before
  const names = new Map([...before, ...targets].map(({ id, name }) => [id, name]))
  return [...names].flatMap(([id, name]) => {
    if (newestScrapeMs(targets.filter((one) => one.id === id)) >= overdueMs) return { id, name, isUnobserved: false }
    // A peer is labelled with its name only while it has a target.
    const own = connections.filter(([peer]) => peer === id || peer === name)
    return own.length === 0 ? [] : { id, name, isUnobserved: own.some(([, count]) => count > 0) }
  })
}
