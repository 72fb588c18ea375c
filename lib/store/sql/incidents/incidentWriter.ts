import { deflateRawSync } from 'node:zlib'
import { dayMs } from '../../../core/time/lengths'
import type { ClusterRef } from '../../interfaces/identity'
import type { AnalysisUpdate, IncidentStore } from '../../interfaces/incidents'
import type { OperatorParts } from '../access/operatorParts'
import { int } from '../engine/columns'
import { statusScope } from '../engine/database'
import type { Statements } from '../engine/statements'
import { createAnalysisQueue } from './analysisQueue'

/** Operations are chart markers, so they are kept for as long as the coarsest samples. */
const operationsKeptMs = 400 * dayMs

export function createIncidentWriter({
  statements,
  counters,
  write,
}: OperatorParts): Pick<IncidentStore, 'saveAnalysis'> {
  const run = (sql: string, ...values: unknown[]) => statements.run(sql).run(...values)
  const enqueue = createAnalysisQueue(statements)
  const saveResult = statements.inserter({
    table: 'analysis_result',
    columns: ['cluster_id', 'kind', 'at_ms', 'document'],
    update: 'document = excluded.document',
  })

  function save({ id }: ClusterRef, { version, throughMs, incidents, results, queue = [], done = [] }: AnalysisUpdate) {
    if ((statements.select(int('version')).from('analysis_progress WHERE cluster_id = ?').get(id) ?? 0) !== version)
      return false
    statements.upsert('analysis_progress', 'cluster_id', 'through_ms, version').run(id, throughMs, version + 1)
    for (const { record, metrics, logLineIds = [] } of incidents) {
      const state = record.mergedInto !== null ? 'merged' : record.isOpen ? 'open' : 'ended'
      statements
        .upsert('incident', 'cluster_id, id', 'from_ms, to_ms, state, document')
        .run(id, record.id, record.fromMs, record.toMs, state, JSON.stringify(record))
      if (metrics !== undefined)
        run(
          'UPDATE incident SET metrics = ? WHERE cluster_id = ? AND id = ?',
          deflateRawSync(JSON.stringify(metrics)),
          id,
          record.id,
        )
      const keep = `UPDATE log_line SET incident_ms = max(coalesce(incident_ms, 0), ?) WHERE id ${statements.dialect.inIntegers}`
      if (logLineIds.length > 0) run(keep, record.toMs, JSON.stringify(logLineIds))
    }
    const expired = "DELETE FROM analysis_result WHERE cluster_id = ? AND kind = 'operations' AND at_ms < ?"
    if (results[0] !== undefined) run(expired, id, results[0].atMs - operationsKeptMs)
    for (const { kind, atMs, document } of results) saveResult([id, kind, atMs, JSON.stringify(document)])
    for (const { fromMs, queuedMs } of done)
      run('DELETE FROM analysis_queue WHERE cluster_id = ? AND from_ms = ? AND queued_ms = ?', id, fromMs, queuedMs)
    enqueue(id, queue, 0)
    if (incidents.length + done.length > 0) counters.bump(id, 'members')
    if (results.some(({ kind }) => kind === 'election')) counters.bump(id, 'leader')
    return true
  }

  return { saveAnalysis: async (cluster, update) => write(() => save(cluster, update), statusScope(cluster.id)) }
}

/** Deletes the incidents that ended before a time, and lets their log lines expire. It needs a transaction. */
export function dropIncidents({ run }: Statements, { id }: ClusterRef, beforeMs: number): void {
  run("DELETE FROM problem WHERE cluster_id = ? AND state <> 'open' AND to_ms < ?").run(id, beforeMs)
  const { changes } = run("DELETE FROM incident WHERE cluster_id = ? AND state <> 'open' AND to_ms < ?").run(
    id,
    beforeMs,
  )
  if (changes > 0)
    run('UPDATE log_line SET incident_ms = NULL WHERE cluster_id = ? AND incident_ms < ?').run(id, beforeMs)
}
