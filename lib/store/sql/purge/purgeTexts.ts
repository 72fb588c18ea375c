import { withoutUserInfo } from '../../../core/text/withoutUserInfo'
import type { TextPurge } from '../../interfaces/purge'
import { int, text } from '../engine/columns'
import type { Statements } from '../engine/statements'

/** Purges the text that is stored outside the hash chain. */

/** Incidents and the causes of leader changes quote the log in these fields. */
const quoting = ['summary', 'text', 'evidence', 'observations']
const logged = ['error', 'remote', 'user', 'details']
const places = [
  { table: 'log_line', column: 'message', time: 'at_ms', message: 'kind', fields: null },
  { table: 'log_line', column: 'fields', time: 'at_ms', message: 'message', fields: logged },
  { table: 'incident', column: 'document', time: 'to_ms', message: "''", fields: quoting },
  { table: 'analysis_result', column: 'document', time: 'at_ms', message: "''", fields: quoting },
  { table: 'snapshot', column: 'document', time: 'at_ms', message: "''", fields: ['peerUrls', 'clientUrls'] },
  { table: 'incident_note', column: 'text', time: 'at_ms', message: "''", fields: null },
  { table: 'incident_note', column: 'cause', time: 'at_ms', message: "''", fields: null },
]
const rowsPerRead = 500

function scrubJson(json: string, fields: readonly string[], scrub: (text: string) => string): string {
  const scrubbed = (value: unknown) => (typeof value === 'string' ? scrub(value) : value)
  return JSON.stringify(JSON.parse(json), (name, value) => {
    if (!fields.includes(name)) return value
    if (name === 'details') return Object.fromEntries(Object.entries(value).map(([key, one]) => [key, scrubbed(one)]))
    return Array.isArray(value) ? value.map(scrubbed) : scrubbed(value)
  })
}

export async function purgeLogTexts(
  statements: Statements,
  write: (work: () => void) => void,
  clusterId: number,
  { scrub: scrubLog, scrubUnknown, scrubNote, apply, signal }: TextPurge,
) {
  let count = 0
  for (const { table, column, time, message, fields } of places) {
    const scrub: typeof scrubLog = { incident_note: scrubNote, snapshot: withoutUserInfo }[table] ?? scrubLog
    const rest = `${table} WHERE cluster_id = ? AND ${column} IS NOT NULL AND ${time} > ?`
    const pageEnd = statements.select(int(time)).from(`${rest} ORDER BY ${time} LIMIT 1 OFFSET ${rowsPerRead}`)
    const page = statements
      .select({ atMs: int(time), before: text(column), context: text(message) })
      .from(`${rest} AND ${time} <= ?`)
    const update = statements.run(
      `UPDATE ${table} SET ${column} = ? WHERE cluster_id = ? AND ${time} = ? AND ${column} = ?`,
    )
    for (let afterMs = -1; afterMs < Number.MAX_SAFE_INTEGER; await new Promise(setImmediate)) {
      signal.throwIfAborted()
      const toMs = pageEnd.get(clusterId, afterMs) ?? Number.MAX_SAFE_INTEGER
      const changed = page.all(clusterId, afterMs, toMs).flatMap(({ atMs, before, context }) => {
        const scrubWhole = message === 'kind' && context === 'other' ? scrubUnknown : scrub
        const after = fields === null ? scrubWhole(before) : scrubJson(before, fields, (one) => scrub(one, context))
        return after === before ? [] : [[after, clusterId, atMs, before]]
      })
      afterMs = toMs
      count += changed.length
      if (!apply || changed.length === 0) continue
      write(() => {
        for (const values of changed) update.run(...values)
        // This rejects the results of an analysis that has read the old text.
        statements.run('UPDATE analysis_progress SET version = version + 1 WHERE cluster_id = ?').run(clusterId)
      })
    }
  }
  return count
}
