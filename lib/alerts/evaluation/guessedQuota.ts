import { type AlertRuleInput, quotaGuessedMetric } from '../../contract'
import type { Dependencies } from './dependencies'
import { newestWithin } from './latestValue'
import type { MetricView } from './view'

/** A quota that is only guessed from etcd's default may be far too low, so no rule that reads it is critical. */

export const readsQuota = ({ metrics, states }: Dependencies): boolean =>
  metrics.has('etcd_server_quota_backend_bytes') || states.some(({ state }) => state === 'quota-hours-left')

export const isQuotaGuessed = (view: MetricView): boolean =>
  view.series(quotaGuessedMetric).some((series) => newestWithin(series, view.nowMs) === 1)

/** The critical threshold becomes the warning, unless the rule has its own. */
export function withoutCritical(rule: AlertRuleInput): AlertRuleInput {
  const hasWarning = rule.thresholds.some(({ severity }) => severity === 'warning')
  const thresholds = rule.thresholds.flatMap((one) => {
    if (one.severity !== 'critical') return one
    return hasWarning ? [] : { ...one, severity: 'warning' as const }
  })
  return { ...rule, thresholds }
}
