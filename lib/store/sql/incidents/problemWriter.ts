import type { ClusterRef } from '../../interfaces/identity'
import {
  isOpenEpisode,
  type ProblemProgress,
  type ProblemRecord,
  type ProblemWriter,
  spanOfEpisodes,
} from '../../interfaces/problems'
import type { OperatorParts } from '../access/operatorParts'
import { int } from '../engine/columns'
import { statusScope } from '../engine/database'

export function createProblemWriter({ statements, counters, write }: OperatorParts): ProblemWriter {
  function save({ id }: ClusterRef, { version, ...progress }: ProblemProgress, records: readonly ProblemRecord[]) {
    const stored = statements.select(int('version')).from('problem_progress WHERE cluster_id = ?').get(id) ?? 0
    if (stored !== version) return false
    statements
      .upsert('problem_progress', 'cluster_id', 'version, document')
      .run(id, version + 1, JSON.stringify(progress))
    for (const record of records) {
      const state = record.mergedInto !== null ? 'merged' : record.episodes.some(isOpenEpisode) ? 'open' : 'ended'
      const { fromMs, toMs } = spanOfEpisodes(record.episodes, progress.throughMs)
      statements
        .upsert('problem', 'cluster_id, id', 'from_ms, to_ms, state, document')
        .run(id, record.id, Math.floor(fromMs), Math.ceil(toMs), state, JSON.stringify(record))
    }
    if (records.length > 0) counters.bump(id, 'problems')
    return true
  }

  return {
    saveProblems: async (cluster, progress, records) =>
      write(() => save(cluster, progress, records), statusScope(cluster.id)),
  }
}
