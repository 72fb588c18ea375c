import type { ProblemProgress, ProblemReader, ProblemRecord } from '../../interfaces/problems'
import { int, mapped, text } from '../engine/columns'
import type { Statements } from '../engine/statements'

const record = mapped(text('document'), (document): ProblemRecord => JSON.parse(document))
const progress = mapped(text('document'), (document): Omit<ProblemProgress, 'version'> => JSON.parse(document))

export function createProblemReader(statements: Statements): ProblemReader {
  const { select } = statements
  const inState = 'SELECT id, from_ms, document FROM problem WHERE cluster_id = ? AND state ='
  return {
    problems: async ({ id }, { fromMs, toMs }, limit) =>
      select(record)
        .from(`(${inState} 'open' UNION ALL ${inState} 'ended' AND to_ms >= ?) AS found
          WHERE from_ms <= ? ORDER BY from_ms DESC, id DESC LIMIT ?`)
        .all(id, id, Math.ceil(fromMs), Math.floor(Math.min(toMs, Number.MAX_SAFE_INTEGER)), limit),
    problem: async (cluster, id) =>
      select(record).from('problem WHERE cluster_id = ? AND id = ?').get(cluster.id, id) ?? null,
    async problemProgress({ id }) {
      const row = select({ version: int, progress }).from('problem_progress WHERE cluster_id = ?').get(id)
      return row === undefined ? null : { ...row.progress, version: row.version }
    },
  }
}
