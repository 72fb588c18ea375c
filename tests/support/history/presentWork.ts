import { handlers } from '../../../lib/api/handlers'
import { endpoints } from '../../../lib/contract'
import { openReader, type StoreReader } from '../../../lib/store'
import { runSql } from '../postgresql/postgresServer'
import { until } from '../until'
import { agedName } from './agedHistory'

/** The requests about the present, and the work that they cause in an aged history. */

export const presentRequests: Record<string, object> = {
  workloads: { from: '1h', runs: 'grouped' },
  workloadSummary: { from: '1h' },
  workloadLanes: { from: '1h' },
  keys: { prefix: '/registry/', delimiter: '/' },
  growth: { from: '1h' },
  compare: { from: '1h', to: 'now', prefix: '/' },
  deletions: {},
  retention: {},
}

export async function askAged(reader: StoreReader, nowMs: number, name: string, query = presentRequests[name]) {
  const input = { ...query, ...endpoints[name].query?.parse(query), cluster: agedName }
  return (await handlers[name]())({ reader, nowMs, version: 'test' }, input)
}

/**
 * Counts the rows and index entries that PostgreSQL examines during `work`, by table and index. No other connection
 * may stay open, because a connection reports its counts when it ends.
 */
export async function examinedBy(databaseUrl: string, work: () => Promise<unknown>): Promise<Record<string, number>> {
  const others = `SELECT 1 FROM pg_stat_activity
    WHERE datname = current_database() AND client_port IS NOT NULL AND pid <> pg_backend_pid()`
  const whenAlone = async (sql: string) => {
    await until('the other connections to end', async () => (await runSql(databaseUrl, others)).length === 0)
    return runSql(databaseUrl, sql)
  }
  await whenAlone('SELECT pg_stat_reset()')
  await work()
  const rows = await whenAlone(`SELECT relname AS name, seq_tup_read AS count FROM pg_stat_user_tables
    UNION ALL SELECT indexrelname, greatest(idx_tup_read, idx_scan) FROM pg_stat_user_indexes ORDER BY count DESC`)
  return Object.fromEntries(rows.map(({ name, count }) => [name, Number(count)]).filter(([, count]) => count > 0))
}

export const examinedByRequest = (databaseUrl: string, nowMs: number, name: string, query?: object) =>
  examinedBy(databaseUrl, async () => {
    const reader = await openReader({ databaseUrl })
    await askAged(reader, nowMs, name, query).finally(() => reader.close())
  })

export const totalOf = (counts: Record<string, number>) => Object.values(counts).reduce((sum, one) => sum + one, 0)
