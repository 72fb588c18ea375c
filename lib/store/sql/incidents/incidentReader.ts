import { inflateRawSync } from 'node:zlib'
import { timeOf } from '../../../core/time/instant'
import { chunkStartOf, type IncidentReader, type IncidentRecord } from '../../interfaces/incidents'
import { blob, columnType, int, mapped, text } from '../engine/columns'
import type { Statements } from '../engine/statements'

const maxQueued = 12

const record = mapped(text('document'), (document): IncidentRecord => JSON.parse(document))
const metrics = mapped(blob('metrics'), (bytes) => JSON.parse(inflateRawSync(bytes).toString()))
const note = {
  at: mapped(int('at_ms'), timeOf),
  by: text.orNull('author'),
  text,
  verdict: columnType((cell) => (cell === 'confirmed' || cell === 'corrected' ? cell : null)),
  cause: text.orNull,
}

export function createIncidentReader(statements: Statements): IncidentReader {
  const { select } = statements
  const inState = 'SELECT id, from_ms, document FROM incident WHERE cluster_id = ? AND state ='
  return {
    incidents: async ({ id }, { fromMs, toMs }, limit) =>
      statements.together(
        select(record).from(`(${inState} 'open' UNION ALL ${inState} 'ended' AND to_ms >= ?) AS found
          WHERE from_ms <= ? ORDER BY from_ms DESC, id DESC LIMIT ?`),
        id,
        id,
        Math.ceil(fromMs),
        Math.floor(toMs),
        limit,
      ),
    incident: async (cluster, id) =>
      select({ record, metrics }).from('incident WHERE cluster_id = ? AND id = ?').get(cluster.id, id) ?? null,
    incidentNotes: async (cluster, ids) =>
      select({ incidentId: text, note })
        .from(`incident_note WHERE cluster_id = ? AND incident_id ${statements.dialect.inTexts} ORDER BY seq`)
        .all(cluster.id, JSON.stringify(ids)),
    analysisResults: async ({ id }, kind, { fromMs, toMs }, limit) =>
      select({ atMs: int, document: text })
        .from(
          'analysis_result WHERE cluster_id = ? AND kind = ? AND at_ms >= ? AND at_ms <= ? ORDER BY at_ms DESC LIMIT ?',
        )
        .all(id, kind, Math.ceil(fromMs), Math.floor(toMs), limit)
        .map(({ atMs, document }) => ({ kind, atMs, document: JSON.parse(document) })),
    async analysisProgress({ id }, { fromMs, toMs }) {
      const queue = `analysis_queue WHERE cluster_id = ? AND from_ms >= ? AND from_ms <= ? ORDER BY from_ms DESC LIMIT ${maxQueued}`
      const [[progress = { version: 0, throughMs: 0 }], queued] = statements.batch([
        [select({ version: int, throughMs: int }).from('analysis_progress WHERE cluster_id = ?'), id],
        [select({ fromMs: int, queuedMs: int }).from(queue), id, chunkStartOf(fromMs), Math.floor(toMs)],
      ])
      return { ...progress, queued }
    },
  }
}
