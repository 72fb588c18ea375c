import type { AlertRuleInput } from '../../contract'
import { failureMemoryMs } from '../../core/cluster/runs'
import { hourMs } from '../../core/time/lengths'
import type { Scope } from '../../query/common/scope'
import { failedRunsUntil } from '../../query/workloads/seriesFailures'
import type { ClusterRow } from '../../store'
import { ruleDependencies } from '../evaluation/dependencies'
import { expressionOf } from '../rules/expressionOf'
import type { EndingAlert } from './lostKeys'

/** Whether an alert about a series of runs has ended although one of its failures was never followed by equal work. */
export async function hasUnrepairedRun(
  { reader }: Scope,
  row: ClusterRow,
  { labels, activeMs, endsMs }: EndingAlert,
  rule: AlertRuleInput,
): Promise<boolean> {
  const newest = row.epochs.at(-1)
  const { states } = ruleDependencies([expressionOf(rule.measure)])
  if (newest === undefined || !states.some(({ state }) => state === 'workload-unconverged-seconds')) return false
  const point = { epoch: newest.epoch, revision: newest.storedRevision, atMs: endsMs }
  // The day of a failure ends shortly before its alert does.
  const failures = await failedRunsUntil(reader, row, point, endsMs - hourMs)
  return failures.some(
    ({ kind, namespace, series, repairedMs, leftMs, endedMs }) =>
      kind === labels.kind &&
      namespace === (labels.namespace ?? null) &&
      series === labels.name &&
      repairedMs === null &&
      Math.max(leftMs ?? 0, endedMs + failureMemoryMs) >= activeMs,
  )
}
