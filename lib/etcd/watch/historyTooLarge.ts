import type { ClusterSettings } from '../../config/settings'
import { AppError } from '../../core/errors'
import type { CallOptions, MemberConnection } from '../connection/memberConnection'
import { historyLimitBytes } from '../limits'
import { scrapeMetrics } from '../metrics/scrapeMetrics'
import { readKeyspace } from '../reads/readKeyspace'
import type { StatusResponse } from '../wire/status'

/**
 * Estimates whether catching up on missed changes could exhaust etcd's memory. etcd loads a watcher's entire backlog
 * into memory, and reloads that backlog for every 1,000 revisions that it sends. Returns null if catching up is safe.
 * Otherwise returns the last revision to skip (`through`) and the backlog's estimated size. The skip leaves a backlog
 * of half the limit, so that the next check does not skip again.
 */
export async function historyTooLarge(
  connection: MemberConnection,
  settings: Pick<ClusterSettings, 'tls' | 'metricsUrls'>,
  { after, compacted }: { readonly after: bigint; readonly compacted: bigint },
  limitBytes = historyLimitBytes,
  call: CallOptions = {},
): Promise<{ readonly through: bigint; readonly bytes: number } | null> {
  const statusBytes = await sizeFromStatus(connection, call)
  if (statusBytes !== null && statusBytes <= limitBytes) return null
  const { count, header } = await connection.range({ ...connection.ranges[0], countOnly: true }, call)
  const revisions = Number(header.revision - after)
  if (revisions * maxRequestBytes <= limitBytes) return null
  const databaseBytes = statusBytes ?? (await sizeFromMetrics(connection, settings))
  // A lower bound for the number of stored versions: one per revision since the compaction, or one per key.
  const versions = Math.max(Number(header.revision - compacted), Number(count), 1)
  const bytesEach =
    databaseBytes === null
      ? await estimateValueBytes(connection, limitBytes / revisions, call)
      : databaseBytes / versions
  const bytes = revisions * bytesEach
  if (bytes <= limitBytes) return null
  return { through: header.revision - BigInt(Math.floor(limitBytes / 2 / bytesEach)), bytes }
}

type Sizes = Pick<StatusResponse, 'dbSizeBytes' | 'dbSizeInUseBytes'>
const usedOf = ({ dbSizeBytes, dbSizeInUseBytes }: Sizes) => (dbSizeInUseBytes > 0 ? dbSizeInUseBytes : dbSizeBytes)

/** Returns null if Status requires the root role. */
async function sizeFromStatus(connection: MemberConnection, call: CallOptions): Promise<number | null> {
  try {
    return usedOf(await connection.status(call))
  } catch (error) {
    if (error instanceof AppError && error.code === 'PERMISSION_DENIED') return null
    throw error
  }
}

const sizeMetric = 'etcd_mvcc_db_total_size_in_bytes'
const usedMetric = 'etcd_mvcc_db_total_size_in_use_in_bytes'
const wanted: ReadonlySet<string> = new Set([sizeMetric, usedMetric])

/** The deadline is short, because recording is blocked meanwhile. */
const metricsDeadlineMs = 2_000

/** Returns the largest reported size, because any member may be watched next. Null if no member reports one. */
async function sizeFromMetrics(
  { endpoint, clock }: MemberConnection,
  { tls, metricsUrls }: Pick<ClusterSettings, 'tls' | 'metricsUrls'>,
): Promise<number | null> {
  const sizes = (metricsUrls.length > 0 ? metricsUrls : [endpoint]).map(async (url) => {
    // A failure is ignored here, because the regular metrics scraper reports it.
    const families = await scrapeMetrics(url, tls, { wanted, clock, deadlineMs: metricsDeadlineMs }).catch(() => [])
    const sizeIn = (name: string) => families.find((family) => family.name === name)?.series[0]?.value ?? 0
    return usedOf({ dbSizeBytes: sizeIn(sizeMetric), dbSizeInUseBytes: sizeIn(usedMetric) })
  })
  return Math.max(...(await Promise.all(sizes))) || null
}

/** etcd's default maximum request size. */
const maxRequestBytes = 1.5 * 1024 ** 2
/** A typical upper bound for the size of a Kubernetes object. */
const typicalObjectBytes = 4_096

/**
 * Estimates the average size of a value when the database size is unknown. It assumes `typicalObjectBytes`. If that
 * exceeds `budgetBytes`, it reads one page of keys to see whether the real values are smaller.
 */
async function estimateValueBytes(
  connection: MemberConnection,
  budgetBytes: number,
  call: CallOptions,
): Promise<number> {
  if (typicalObjectBytes <= budgetBytes) return typicalObjectBytes
  for await (const { kvs } of readKeyspace(connection, { revision: 0n, ...call })) {
    const bytes = kvs.reduce((sum, { key, value }) => sum + key.length + value.length, 0)
    return Math.min(typicalObjectBytes, Math.max(1, bytes / Math.max(1, kvs.length)))
  }
  return typicalObjectBytes
}
