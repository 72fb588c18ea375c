import type { ClusterSettings } from '../config/settings'
import { ScopeError } from '../core/errors'
import { historyLimitBytes } from './limits'
import type { CallOptions, MemberConnection } from './memberConnection'
import { readKeyspace } from './readKeyspace'
import { scrapeMetrics } from './scrapeMetrics'
import type { StatusResponse } from './wire/status'

/**
 * etcd takes all that a watch has yet to be told into its memory at once, and anew for each thousand revisions that it
 * tells. Where much was written and nothing compacted, that may be more than its machine has. Answers the revision up to
 * which history is better left alone, and how large all of it may be; null when it may be asked for. What is left is half
 * of the limit, so that the next look does not cut again.
 */
export async function historyTooLarge(
  connection: MemberConnection,
  settings: Pick<ClusterSettings, 'tls' | 'metricsUrls'>,
  { after, compacted }: { readonly after: bigint; readonly compacted: bigint },
  limitBytes = historyLimitBytes,
  call: CallOptions = {},
): Promise<{ readonly through: bigint; readonly bytes: number } | null> {
  const statusBytes = await toldByStatus(connection, call)
  if (statusBytes !== null && statusBytes <= limitBytes) return null
  const { count, header } = await connection.range({ ...connection.ranges[0], countOnly: true }, call)
  const revisions = Number(header.revision - after)
  if (revisions * largestBytes <= limitBytes) return null
  const databaseBytes = statusBytes ?? (await toldByMetrics(connection, settings))
  // At least so many versions are stored: all since the compaction, or one of each key.
  const versions = Math.max(Number(header.revision - compacted), Number(count), 1)
  const bytesEach =
    databaseBytes === null ? await guessedBytes(connection, limitBytes / revisions, call) : databaseBytes / versions
  const bytes = revisions * bytesEach
  if (bytes <= limitBytes) return null
  return { through: header.revision - BigInt(Math.floor(limitBytes / 2 / bytesEach)), bytes }
}

type Sizes = Pick<StatusResponse, 'dbSizeBytes' | 'dbSizeInUseBytes'>
const usedOf = ({ dbSizeBytes, dbSizeInUseBytes }: Sizes) => (dbSizeInUseBytes > 0 ? dbSizeInUseBytes : dbSizeBytes)

/** Null where only root may ask. */
async function toldByStatus(connection: MemberConnection, call: CallOptions): Promise<number | null> {
  try {
    return usedOf(await connection.status(call))
  } catch (error) {
    if (error instanceof ScopeError && error.code === 'PERMISSION_DENIED') return null
    throw error
  }
}

const sizeMetric = 'etcd_mvcc_db_total_size_in_bytes'
const usedMetric = 'etcd_mvcc_db_total_size_in_use_in_bytes'
const wanted: ReadonlySet<string> = new Set([sizeMetric, usedMetric])

/** Recording waits for it. */
const metricsDeadlineMs = 2_000

/** The largest of those that tell, since any member may be watched next; null where none does. */
async function toldByMetrics(
  { endpoint, clock }: MemberConnection,
  { tls, metricsUrls }: Pick<ClusterSettings, 'tls' | 'metricsUrls'>,
): Promise<number | null> {
  const told = (metricsUrls.length > 0 ? metricsUrls : [endpoint]).map(async (url) => {
    // Why one cannot be read is said where all metrics are.
    const families = await scrapeMetrics(url, tls, { wanted, clock, deadlineMs: metricsDeadlineMs }).catch(() => [])
    const sizeIn = (name: string) => families.find((family) => family.name === name)?.series[0]?.value ?? 0
    return usedOf({ dbSizeBytes: sizeIn(sizeMetric), dbSizeInUseBytes: sizeIn(usedMetric) })
  })
  return Math.max(...(await Promise.all(told))) || null
}

/** A request may have so much by default. */
const largestBytes = 1.5 * 1024 ** 2
/** What an object of Kubernetes usually takes at most. */
const usualBytes = 4_096

/** Where nobody tells a size: the usual one, or less where the first keys are smaller, if that makes a difference. */
async function guessedBytes(connection: MemberConnection, enoughBytes: number, call: CallOptions): Promise<number> {
  if (usualBytes <= enoughBytes) return usualBytes
  for await (const { kvs } of readKeyspace(connection, { revision: 0n, ...call })) {
    const bytes = kvs.reduce((sum, { key, value }) => sum + key.length + value.length, 0)
    return Math.min(usualBytes, Math.max(1, bytes / Math.max(1, kvs.length)))
  }
  return usualBytes
}
