import type { AlertRuleInput, Channel } from '@/lib/contract'
import { severitiesDescending } from '@/lib/format/severity'

/** Returns the channels that may receive a rule's alerts, judging by the labels that are known before it fires. */
export function matchingChannels(
  rule: Pick<AlertRuleInput, 'name' | 'thresholds' | 'labels'>,
  channels: readonly Channel[],
  cluster: string,
): readonly Channel[] {
  const severities = rule.thresholds.map(({ severity }) => severity)
  return channels.filter(({ enabled, minSeverity, matchers }) => {
    const isSevereEnough = severities.some(
      (one) => severitiesDescending.indexOf(one) <= severitiesDescending.indexOf(minSeverity),
    )
    const known: Readonly<Record<string, string>> = { ...rule.labels, alertname: rule.name, cluster }
    // Series labels are not known yet and regular expressions are not evaluated here, so both are assumed to match.
    const excluded = matchers.some(({ name, op, value }) => {
      const own = known[name]
      return own !== undefined && ((op === '=' && own !== value) || (op === '!=' && own === value))
    })
    return enabled && isSevereEnough && !excluded
  })
}
