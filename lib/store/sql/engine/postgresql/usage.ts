import type { StoreUsage } from '@/lib/store/retention'
import { columnOf, int, sqlOf } from '../columns'
import type { Row } from '../database'
import { PostgresError } from './postgresError'

/**
 * How much of its files PostgreSQL uses. It does not say, so it is worked out from how many rows each table has and how wide
 * they are; indexes and long values are taken to be as full as their table. Of full tables that gives 93 % to 96 %.
 */

const fullShare = 0.93
const rowHeadBytes = 28

/** These hold nearly all: unless the server knows how full they are, it does not tell what removing frees. */
const largest = ['change', 'value']

const usageColumns = columnOf({
  databaseBytes: int('pg_database_size(current_database())'),
  freeBytes: int('coalesce(sum(free), 0)::BIGINT'),
  analyzed: int(`count(free) FILTER (WHERE relname IN ('${largest.join("', '")}'))`),
})
const usageSql = `SELECT ${sqlOf(usageColumns)}
  FROM (SELECT s.relname, pg_total_relation_size(s.relid) * greatest(0, 1 - s.n_live_tup * (${rowHeadBytes} + w.bytes) /
          ${fullShare} / nullif(pg_relation_size(s.relid), 0)) AS free
        FROM pg_stat_user_tables AS s
        JOIN (SELECT tablename, sum(avg_width * (1 - null_frac)) AS bytes FROM pg_stats
              WHERE schemaname = current_schema() GROUP BY tablename) AS w ON w.tablename = s.relname
        -- After a crash it has forgotten how many rows there are.
        WHERE s.schemaname = current_schema() AND coalesce(s.last_autoanalyze, s.last_analyze) IS NOT NULL) AS sized`

interface Server {
  readonly readOnly: boolean
  rows(sql: string): readonly Row[]
  exec(sql: string): void
}

export function usageOf({ readOnly, rows, exec }: Server): StoreUsage {
  const look = (): StoreUsage => {
    const { databaseBytes, freeBytes, analyzed } = usageColumns.read(rows(usageSql)[0] ?? [], 0)
    return {
      databaseBytes,
      usedBytes: databaseBytes - freeBytes,
      ...(analyzed === largest.length ? {} : { tellsFreed: false }),
    }
  }
  try {
    if (readOnly) return look()
    // What this connection has just removed would count for another second.
    rows('SELECT pg_stat_force_next_flush()')
    const found = look()
    if (found.tellsFreed !== false) return found
    exec(`ANALYZE ${largest.map((table) => `"${table}"`).join(', ')}`)
    return look()
  } catch (error) {
    // A relative of PostgreSQL that keeps no such statistics.
    if (!(error instanceof PostgresError) || !error.code.startsWith('42')) throw error
    const databaseBytes = Number(rows('SELECT pg_database_size(current_database())')[0]?.[0])
    return { databaseBytes, usedBytes: databaseBytes, tellsFreed: false }
  }
}
