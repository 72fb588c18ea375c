import { type ClusterSnapshot, quotaGuessedMetric } from '../../contract'
import type { SampleInput } from '../../store'
import { maxSpanMs, samplesBetween } from '../members/metrics/counterRates'
import { gauge } from '../members/metrics/scrape'
import { withLargestLoads } from './storageLoad'
import type { StorageScrape } from './storageScrape'

/** Converts the scrapes of the API servers behind one address to samples. ADR 0007 explains the design. */

const gib = 1024 ** 3
/** Each scrape reports the size of an arbitrary etcd member, so the largest size within this window is used. */
const sizeWindowMs = 15 * 60_000
/** The size and quota samples use etcd's metric names, so that the forecast and database alert rules apply to them. */
const databaseLabels = { member: 'etcd' }

type Storage = NonNullable<ClusterSnapshot['storage']>

export function createStorageSampler(configuredQuotaBytes: number | undefined) {
  /** The latest scrape of each API server process, by its start time. */
  const previous = new Map<number, StorageScrape>()
  let recent: readonly { readonly atMs: number; readonly bytes: number }[] = []
  let largestBytes = 0
  return (scrape: StorageScrape, providerBytes: number | null): { samples: SampleInput[]; storage: Storage | null } => {
    const { atMs, processStart, sizeBytes } = scrape
    for (const [start, old] of previous) if (atMs - old.atMs > maxSpanMs) previous.delete(start)
    // Without a start time, two scrapes may come from different processes, so their counters are not subtracted.
    const samples = withLargestLoads(samplesBetween(previous.get(processStart ?? Number.NaN) ?? null, scrape))
    if (processStart !== null) previous.set(processStart, scrape)
    if (sizeBytes === null) return { samples, storage: null }

    recent = [...recent.filter((one) => atMs - one.atMs < sizeWindowMs), { atMs, bytes: sizeBytes }]
    const dbSizeBytes = Math.max(...recent.map(({ bytes }) => bytes))
    largestBytes = Math.max(largestBytes, sizeBytes)
    const quotaBytes = configuredQuotaBytes ?? assumedQuotaBytes(providerBytes, largestBytes)
    samples.push(gauge('etcd_mvcc_db_total_size_in_bytes', dbSizeBytes, databaseLabels))
    // As in etcd, a negative quota tells the rules that no limit applies.
    samples.push(gauge('etcd_server_quota_backend_bytes', quotaBytes ?? -1, databaseLabels))
    const quotaAssumed = configuredQuotaBytes === undefined && quotaBytes !== null
    const quotaGuessed = quotaAssumed && quotaBytes !== providerBytes
    samples.push(gauge(quotaGuessedMetric, quotaGuessed, databaseLabels))
    return { samples, storage: { dbSizeBytes, quotaBytes, quotaAssumed, ...(quotaGuessed && { quotaGuessed }) } }
  }
}

/**
 * Guesses etcd's quota, which the API server does not report. The first guess is the cloud provider's limit, or else
 * etcd's default. A database cannot grow much beyond its quota, so a larger size disproves a guess. The second guess is
 * 8 GiB, etcd's suggested maximum. If the size exceeds that too, the result is null.
 */
function assumedQuotaBytes(providerBytes: number | null, sizeBytes: number): number | null {
  return [providerBytes ?? 2 * gib, 8 * gib].find((quota) => sizeBytes <= quota * 1.05) ?? null
}
