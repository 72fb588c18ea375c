import { logLevels } from '../../../contract/clusters/logKinds'
import type { ClusterRef } from '../../interfaces/identity'
import type { LogEntry, LogWriter } from '../../interfaces/logs'
import type { OperatorParts } from '../access/operatorParts'
import { int, text } from '../engine/columns'
import { statusScope } from '../engine/database'
import { createAnalysisQueue } from '../incidents/analysisQueue'
import { limitOf, tierOf, windowOf } from './floodLimits'
import { trimLog } from './trimLog'

const entriesPerTransaction = 2_000
/** A sender chooses the member names, so the number of sources needs a bound. */
const maxSources = 100

const countColumns = { fromMs: int, member: text, kind: text, tier: int, stored: int, dropped: int, droppedMs: int }
type Count = Record<'member' | 'kind', string> & Record<'fromMs' | 'tier' | 'stored' | 'dropped' | 'droppedMs', number>
const keyOf = ({ fromMs, kind, tier, member }: Count) => `${fromMs} ${kind} ${tier} ${member}`

export function createLogWriter(parts: OperatorParts): LogWriter {
  const { statements, clock } = parts
  const { inIntegers } = statements.dialect
  const write = <T>(cluster: ClusterRef, work: () => T) => parts.write(work, statusScope(cluster.id))
  const enqueue = createAnalysisQueue(statements)
  const insertLine = statements.inserter({
    table: 'log_line',
    columns: ['cluster_id', 'at_ms', 'member', 'level', 'kind', 'message', 'fields', 'digest', 'stored_ms'],
  })
  const saveCount = statements.inserter({
    table: 'log_count',
    columns: ['cluster_id', 'from_ms', 'member', 'kind', 'tier', 'stored', 'dropped', 'dropped_ms', 'stored_ms'],
    update: 'stored = excluded.stored, dropped = excluded.dropped, dropped_ms = excluded.dropped_ms',
  })
  const selectDigests = statements.select(int('digest')).from(`log_line WHERE cluster_id = ? AND digest ${inIntegers}`)
  const selectCounts = statements.select(countColumns).from(`log_count WHERE cluster_id = ? AND from_ms ${inIntegers}`)

  function append({ id }: ClusterRef, entries: readonly LogEntry[]): { stored: number; dropped: number } {
    const [digests, rows] = statements.batch([
      [selectDigests, id, JSON.stringify(entries.map(({ digest }) => digest))],
      [selectCounts, id, JSON.stringify([...new Set(entries.map(({ atMs }) => windowOf(atMs)))])],
    ])
    const known = new Set(digests)
    const before = new Map(rows.map((row) => [keyOf(row), row]))
    const changed = new Map<string, Count>()
    const result = { stored: 0, dropped: 0 }
    const added: LogEntry[] = []
    const nowMs = Math.floor(clock.nowMs())
    for (const entry of entries) {
      const { atMs, member, kind, digest } = entry
      if (known.has(digest)) continue
      known.add(digest)
      const empty = { fromMs: windowOf(atMs), member, kind, tier: tierOf(entry), stored: 0, dropped: 0, droppedMs: 0 }
      const key = keyOf(empty)
      const old = before.get(key) ?? empty
      const count = changed.get(key) ?? { ...old }
      if (count.stored < limitOf(entry)) {
        const level = logLevels.indexOf(entry.level)
        insertLine([id, atMs, member, level, kind, entry.message, JSON.stringify(entry.fields), digest, nowMs])
        count.stored++
        result.stored++
        added.push(entry)
      } else {
        result.dropped++
        if (atMs <= old.droppedMs) continue
        count.dropped++
        count.droppedMs = Math.max(count.droppedMs, atMs)
      }
      changed.set(key, count)
    }
    for (const { fromMs, member, kind, tier, stored, dropped, droppedMs } of changed.values()) {
      saveCount([id, fromMs, member, kind, tier, stored, dropped, droppedMs, nowMs])
    }
    enqueue(id, added, nowMs)
    return result
  }

  return {
    async appendLog(cluster, entries) {
      let [stored, dropped] = [0, 0]
      for (let from = 0; from < entries.length; from += entriesPerTransaction) {
        if (from > 0) await new Promise(setImmediate)
        const part = write(cluster, () => append(cluster, entries.slice(from, from + entriesPerTransaction)))
        stored += part.stored
        dropped += part.dropped
      }
      return { stored, dropped, duplicates: entries.length - stored - dropped }
    },
    updateLogSource: async (cluster, { member, type, name, lines, unrecognized, lastLineMs, error }) =>
      write(cluster, () => {
        const total = (column: string) =>
          `${column} = excluded.${column}${type === 'push' ? ` + log_source.${column}` : ''}`
        statements
          .run(`INSERT INTO log_source (cluster_id, member, type, name, lines, unrecognized, last_line_ms, error, updated_ms)
            VALUES (?, ?, ?, ?, ?, ?, ?, ?, ?) ON CONFLICT (cluster_id, member, type, name) DO UPDATE SET
              ${total('lines')}, ${total('unrecognized')}, error = excluded.error, updated_ms = excluded.updated_ms,
              last_line_ms = coalesce(excluded.last_line_ms, log_source.last_line_ms)`)
          .run(cluster.id, member, type, name, lines, unrecognized, lastLineMs, error, Math.floor(clock.nowMs()))
        statements
          .run(`DELETE FROM log_source WHERE cluster_id = ? AND (member, type, name) NOT IN
            (SELECT member, type, name FROM log_source WHERE cluster_id = ? ORDER BY updated_ms DESC LIMIT ${maxSources})`)
          .run(cluster.id, cluster.id)
      }),
    async removeLogSource(cluster, { member, type, name }) {
      const remove = statements.run(
        'DELETE FROM log_source WHERE cluster_id = ? AND member = ? AND type = ? AND name = ?',
      )
      write(cluster, () => remove.run(cluster.id, member, type, name))
    },
    trimLog: (cluster, limits) => trimLog(statements, (work) => write(cluster, work), cluster, limits),
  }
}
