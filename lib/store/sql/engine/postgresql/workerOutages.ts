import { AppError } from '@/lib/core/errors'
import type { Row } from '../database'
import { schemaOf } from './messages'

/** A failure that takes this long counts as a timeout. A refused connection fails sooner, and does not count. */
const slowMs = 1_000
const avoidMs = 30_000

/** The schemas that are on the same worker as the given one. */
const neighboursSql = `WITH placed AS (
    SELECT relnamespace::regnamespace::text AS name, groupid FROM pg_class
    JOIN pg_dist_shard ON logicalrelid = pg_class.oid JOIN pg_dist_placement USING (shardid) WHERE relname = 'lease')
  SELECT name FROM placed WHERE groupid IN (SELECT groupid FROM placed WHERE name = $1)`

export class WorkerError extends AppError {
  constructor(cause: string) {
    super(
      'UNREACHABLE',
      `The Citus worker that stores this cluster's history is unavailable (${cause.split('\n')[0]}).`,
    )
  }
}

/**
 * A circuit breaker for Citus workers. After one timeout, calls for that worker's clusters fail at once for `avoidMs`.
 * Clusters share connections, so waiting for a failed worker would also delay the clusters of healthy workers.
 */
export function avoidFailedWorkers(
  rows: (sql: string, values: unknown[]) => readonly Row[],
  nowMs = () => performance.now(),
) {
  const outages = new Map<unknown, { readonly error: WorkerError; readonly untilMs: number }>()
  return <T>(clusterId: number, work: () => T): T => {
    const startedMs = nowMs()
    const outage = outages.get(schemaOf(clusterId))
    if (outage !== undefined && startedMs < outage.untilMs) throw outage.error
    try {
      return work()
    } catch (error) {
      if (error instanceof WorkerError && nowMs() - startedMs >= slowMs) {
        const untilMs = nowMs() + avoidMs
        for (const [name] of rows(neighboursSql, [schemaOf(clusterId)])) outages.set(name, { error, untilMs })
      }
      throw error
    }
  }
}
