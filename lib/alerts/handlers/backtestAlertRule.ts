import type { InputOf, ResponseOf } from '../../contract'
import { parseRange } from '../../core/time/instant'
import { snapshotOf } from '../../query/common/recordedSnapshot'
import { clusterOf, type Scope } from '../../query/common/scope'
import { backtest } from '../evaluation/backtest'
import { checkRule } from '../rules/checkRule'
import { ruleFileOf } from '../rules/ruleFile'
import { labelledClusters, loadEffectiveRules, recordedMetrics, ruleOf } from './alertRules'

/** Backtests an existing rule, given by name or ID, or an unsaved rule definition. */
export async function backtestAlertRule(
  scope: Scope,
  { body }: InputOf<'backtestAlertRule'>,
): Promise<ResponseOf<'backtestAlertRule'>> {
  const { rule: requested, cluster: name, intervalMs, series, thresholds, ...range } = body
  const cluster = await clusterOf(scope, name)
  const rule = typeof requested === 'string' ? (await ruleOf(scope, requested, 'rule')).rule : requested
  checkRule(rule, await recordedMetrics(scope), await labelledClusters(scope))
  return await backtest({
    reader: scope.reader,
    cluster,
    rule,
    ...parseRange(range, scope.nowMs),
    intervalMs,
    series,
    thresholds,
    elapsedMs: () => performance.now(),
    signal: scope.signal,
  })
}

export async function alertRuleFile(scope: Scope): Promise<string> {
  const rules = (await loadEffectiveRules(scope)).filter(({ unused }) => unused === null).map(({ rule }) => rule)
  const clusters = await scope.reader.clusters()
  const members = clusters.flatMap((cluster) => snapshotOf(cluster, scope.nowMs)?.document.members ?? [])
  return ruleFileOf(rules, members)
}
