import type { LogFields } from '../../../contract/clusters/etcdLog'
import { logKinds, logLevels, logSourceTypes } from '../../../contract/clusters/logKinds'
import type { LogReader } from '../../interfaces/logs'
import { code, columnType, int, text, textOf } from '../engine/columns'
import type { Statements } from '../engine/statements'
import { windowMs, windowOf } from './floodLimits'

const kind = columnType((cell) => logKinds.find((known) => known === cell) ?? 'other')
const type = columnType((cell) => logSourceTypes.find((known) => known === cell) ?? 'import')
// The cast is safe, because logWriter.ts wrote this JSON.
const fields = columnType((cell) => JSON.parse(textOf(cell)) as LogFields)
const entryColumns = {
  id: int,
  atMs: int,
  member: text,
  level: code(logLevels),
  kind,
  message: text,
  fields,
  digest: int,
}

export function createLogReader(statements: Statements): LogReader {
  return {
    async logEntries(cluster, { fromMs, toMs, limit, kinds, member, minLevel, order = 'asc', after }) {
      const terms: [sql: string, ...values: unknown[]][] = [
        ['cluster_id = ? AND at_ms >= ? AND at_ms <= ?', cluster.id, Math.ceil(fromMs), Math.floor(toMs)],
      ]
      if (kinds !== undefined) terms.push([`kind ${statements.dialect.inTexts}`, JSON.stringify(kinds)])
      if (member !== undefined) terms.push(['member = ?', member])
      if (minLevel !== undefined) terms.push(['level >= ?', logLevels.indexOf(minLevel)])
      if (after != null) terms.push([`(at_ms, id) ${order === 'asc' ? '>' : '<'} (?, ?)`, after.atMs, after.id])
      return statements
        .select(entryColumns)
        .from(`log_line WHERE ${terms.map(([sql]) => sql).join(' AND ')} ORDER BY at_ms ${order}, id ${order} LIMIT ?`)
        .all(...terms.flatMap(([, ...values]) => values), limit)
    },
    async logCounts(cluster, fromMs, toMs) {
      const range = [cluster.id, windowOf(fromMs), windowOf(toMs) + windowMs]
      // The stored lines are counted directly, because the size limit deletes lines without updating `log_count`.
      return statements
        .select({ member: text, kind, stored: int('sum(stored)'), seen: int('sum(seen)') })
        .from(`(SELECT member, kind, 0 AS stored, stored + dropped AS seen FROM log_count
            WHERE cluster_id = ? AND from_ms >= ? AND from_ms < ?
          UNION ALL SELECT member, kind, 1, 0 FROM log_line WHERE cluster_id = ? AND at_ms >= ? AND at_ms < ?) AS counted
          GROUP BY member, kind ORDER BY member, kind`)
        .all(...range, ...range)
        .map(({ seen, ...count }) => ({ ...count, dropped: Math.max(0, seen - count.stored) }))
    },
    logSources: async (cluster) =>
      statements
        .select({
          member: text,
          type,
          name: text,
          lines: int,
          unrecognized: int,
          lastLineMs: int.orNull,
          error: text.orNull,
          updatedMs: int,
        })
        .from('log_source WHERE cluster_id = ? ORDER BY member, type, name')
        .all(cluster.id),
  }
}
