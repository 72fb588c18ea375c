import type { MetricImporter } from '../../interfaces/metricImport'
import type { ChangeCounterWriter } from '../clusters/changeCounters'
import { int } from '../engine/columns'
import type { Statements } from '../engine/statements'
import { type SampleMaintenance, sampleLevels } from './rollups'
import { createSamplePages } from './samplePages'
import type { SampleWriter } from './sampleWriter'

/** The time range that one transaction rolls up for all series. */
const rollupBatchMs = 6 * 3_600_000

export function createMetricImporter(parts: {
  statements: Statements
  samples: SampleWriter
  upkeep: SampleMaintenance
  counters: ChangeCounterWriter
  write: <T>(work: () => T) => T
}): MetricImporter {
  const { statements, samples, upkeep, counters, write } = parts
  const pages = createSamplePages(statements)
  const insertState = statements.run(
    'INSERT INTO member_state (cluster_id, member_id, name, state, term, from_ms, to_ms) VALUES (?, ?, ?, ?, ?, ?, ?)',
  )
  return {
    beginMetricImport: async (cluster, throughMs) => write(() => upkeep.keepRaw(cluster.id, throughMs)),
    importSamples: async (cluster, scrapes) =>
      write(() => {
        samples.writeAll(cluster.id, scrapes)
      }),
    importMemberStates: async (cluster, { fromMs, toMs }, intervals) =>
      write(() => {
        statements
          .run('DELETE FROM member_state WHERE cluster_id = ? AND from_ms >= ? AND to_ms <= ?')
          .run(cluster.id, fromMs, toMs)
        for (const one of intervals) {
          insertState.run(cluster.id, one.memberId, one.name, one.state, one.term, one.fromMs, one.toMs)
        }
        counters.bump(cluster.id, 'members')
      }),
    async finishMetricImport(cluster, { fromMs, toMs }) {
      for (let at = fromMs; at <= toMs; at += rollupBatchMs) {
        write(() => upkeep.rollUpCluster(cluster.id, at, Math.min(toMs + 1, at + rollupBatchMs)))
        await new Promise(setImmediate)
      }
    },
    async firstSampleMs(cluster, metric) {
      const found = statements
        .select(int('id'))
        .from('series WHERE cluster_id = ? AND metric = ?')
        .all(cluster.id, metric)
      const firsts = found.flatMap((id) => sampleLevels.flatMap(({ level }) => pages.firstMs(id, level) ?? []))
      return firsts.length === 0 ? null : Math.min(...firsts)
    },
  }
}
