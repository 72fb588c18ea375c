import type { Clock } from '../../../lib/core/clock'
import { analyzeStored } from '../../../lib/history/analysis/analyzeStored'
import type { Scope } from '../../../lib/history/common/scope'
import { incident, incidents } from '../../../lib/query/incidents/incidents'
import { operations } from '../../../lib/query/incidents/operations'

/** Returns queries that first run the incident engine up to the time of their scope, as a server would have. */
export function analyzedQueries({ databaseUrl, clock }: { databaseUrl: string; clock?: Clock }) {
  const analyze = ({ reader, nowMs }: Pick<Scope, 'reader' | 'nowMs'>, cluster: string) =>
    analyzeStored({ databaseUrl, reader, clock: { ...clock, nowMs: () => nowMs } }, cluster)
  const afterAnalysis =
    <Input extends { cluster: string }, Output>(query: (scope: Scope, input: Input) => Promise<Output>) =>
    (scope: Scope, input: Input) =>
      analyze(scope, input.cluster).then(() => query(scope, input))
  return {
    analyze,
    incidents: afterAnalysis(incidents),
    incident: afterAnalysis(incident),
    operations: afterAnalysis(operations),
  }
}
