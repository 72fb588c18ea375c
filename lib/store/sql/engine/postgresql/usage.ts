import type { StoreUsage } from '@/lib/store/interfaces/retention'
import { columnOf, int, sqlOf } from '../columns'
import type { Row } from '../database'
import { PostgresError } from './postgresError'

/**
 * PostgreSQL does not report how full its files are, so that is estimated from each table's row count and width.
 * Indexes and TOAST data are assumed to be as full as their table.
 * The estimate for a completely full table is 93% to 96%, so any estimate from 93% up counts as full.
 */

const fullShare = 0.93
const rowHeaderBytes = 28

/** These tables contain nearly all data. Without their statistics, free space cannot be estimated. */
const largest = ['change', 'value']

const usageColumns = columnOf({
  databaseBytes: int('pg_database_size(current_database())'),
  freeBytes: int('coalesce(sum(free), 0)::BIGINT'),
  analyzed: int(`count(free) FILTER (WHERE relname IN ('${largest.join("', '")}'))`),
})
const freeSpace = `
  (SELECT s.relname, pg_total_relation_size(s.relid) * greatest(0, 1 - s.n_live_tup * (${rowHeaderBytes} + w.bytes) /
          ${fullShare} / nullif(pg_relation_size(s.relid), 0)) AS free
        FROM pg_stat_user_tables AS s
        JOIN (SELECT tablename, sum(avg_width * (1 - null_frac)) AS bytes FROM pg_stats
              WHERE schemaname = current_schema() GROUP BY tablename) AS w ON w.tablename = s.relname
        -- A crash resets the row counts.
        WHERE s.schemaname = current_schema() AND coalesce(s.last_autoanalyze, s.last_analyze) IS NOT NULL) AS sized`
const usageSql = `SELECT ${sqlOf(usageColumns)} FROM ${freeSpace}`
const tablesSql = `SELECT relname::TEXT, (pg_total_relation_size(relid) - coalesce(free, 0))::BIGINT
  FROM pg_stat_user_tables LEFT JOIN ${freeSpace} USING (relname) WHERE schemaname = current_schema()`

/** Some PostgreSQL-compatible databases do not have these statistics. */
const isUnsupported = (error: unknown) => error instanceof PostgresError && error.code.startsWith('42')

interface Server {
  readonly readOnly: boolean
  rows(sql: string): readonly Row[]
  exec(sql: string): void
}

export function usageOf({ readOnly, rows, exec }: Server): StoreUsage {
  const estimate = (): StoreUsage => {
    const { databaseBytes, freeBytes, analyzed } = usageColumns.read(rows(usageSql)[0] ?? [], 0)
    return {
      databaseBytes,
      usedBytes: databaseBytes - freeBytes,
      ...(analyzed === largest.length ? {} : { tellsFreed: false }),
    }
  }
  try {
    if (readOnly) return estimate()
    // Without a flush, rows that this connection has just deleted would be counted for another second.
    rows('SELECT pg_stat_force_next_flush()')
    const found = estimate()
    if (found.tellsFreed !== false) return found
    exec(`ANALYZE ${largest.map((table) => `"${table}"`).join(', ')}`)
    return estimate()
  } catch (error) {
    if (!isUnsupported(error)) throw error
    const databaseBytes = Number(rows('SELECT pg_database_size(current_database())')[0]?.[0])
    return { databaseBytes, usedBytes: databaseBytes, tellsFreed: false }
  }
}

export function tableBytesOf(rows: Server['rows']): Map<string, number> {
  try {
    return new Map(rows(tablesSql).map(([table, bytes]) => [String(table), Number(bytes)]))
  } catch (error) {
    if (!isUnsupported(error)) throw error
    return new Map()
  }
}
