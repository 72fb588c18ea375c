import type { Clock } from '../../../core/clock'
import type { MetricImporter } from '../../interfaces/metricImport'
import type { ChangeCounterWriter } from '../clusters/changeCounters'
import { int } from '../engine/columns'
import type { Statements } from '../engine/statements'
import { createAnalysisQueue } from '../incidents/analysisQueue'
import { type SampleMaintenance, sampleLevels } from './rollups'
import { createSamplePages } from './samplePages'
import type { SampleWriter } from './sampleWriter'
import { createScrapeRows } from './scrapeRows'

/** The time range that one transaction rolls up for all series. */
const rollupBatchMs = 6 * 3_600_000

export function createMetricImporter(parts: {
  statements: Statements
  clock: Clock
  samples: SampleWriter
  upkeep: SampleMaintenance
  counters: ChangeCounterWriter
  write: <T>(work: () => T) => T
}): MetricImporter {
  const { statements, clock, samples, upkeep, counters, write } = parts
  const enqueue = createAnalysisQueue(statements)
  const pages = createSamplePages(statements)
  const insertState = statements.insert('member_state', 'cluster_id, member_id, name, state, term, from_ms, to_ms')
  const extendState = statements.run(
    `UPDATE member_state SET from_ms = CASE WHEN from_ms < ? THEN from_ms ELSE ? END, to_ms = max(to_ms, ?)
     WHERE cluster_id = ? AND member_id = ? AND state = ? AND term IS NULL AND to_ms >= ? AND from_ms <= ?`,
  )
  const deleteStates = statements.run('DELETE FROM member_state WHERE cluster_id = ? AND from_ms >= ? AND to_ms <= ?')
  return {
    keepRawSamples: async (cluster, throughMs) => write(() => upkeep.keepRaw(cluster.id, throughMs)),
    importSamples: async (cluster, scrapes) =>
      write(() => {
        samples.writeAll(cluster.id, scrapes)
        enqueue(cluster.id, scrapes, clock.nowMs())
      }),
    importMemberStates: async (cluster, range, intervals) =>
      write(() => {
        if (range !== null) deleteStates.run(cluster.id, range.fromMs, range.toMs)
        for (const { memberId, name, state, term, fromMs, toMs } of intervals) {
          const isMerged =
            range === null &&
            extendState.run(fromMs, fromMs, toMs, cluster.id, memberId, state, fromMs, toMs).changes > 0
          if (!isMerged) insertState.run(cluster.id, memberId, name, state, term, fromMs, toMs)
        }
        enqueue(cluster.id, intervals, clock.nowMs())
        counters.bump(cluster.id, 'members')
      }),
    async finishMetricImport(cluster, { fromMs, toMs }) {
      for (let at = fromMs; at <= toMs; at += rollupBatchMs) {
        await upkeep.rollUpCluster(cluster.id, at, Math.min(toMs + 1, at + rollupBatchMs))
      }
    },
    async firstSampleMs(cluster, metric) {
      const found = statements
        .select(int('id'))
        .from('series WHERE cluster_id = ? AND metric = ?')
        .all(cluster.id, metric)
      const scraped = createScrapeRows(statements).read(cluster.id, found, 0, Number.MAX_SAFE_INTEGER)
      const firsts = found.flatMap((id) =>
        [scraped.get(id)?.[0]?.tMs, ...sampleLevels.map(({ level }) => pages.firstMs(id, level))].flatMap(
          (ms) => ms ?? [],
        ),
      )
      return firsts.length === 0 ? null : Math.min(...firsts)
    },
  }
}
