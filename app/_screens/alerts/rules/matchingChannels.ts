import type { AlertRuleInput, Channel } from '@/lib/contract'
import { gravestFirst } from '@/lib/words/severity'

/** Channels that a rule's alerts can reach, as far as is known before one fires. Pure. */
export function matchingChannels(
  rule: Pick<AlertRuleInput, 'name' | 'thresholds' | 'labels'>,
  channels: readonly Channel[],
  cluster: string,
): readonly Channel[] {
  const severities = rule.thresholds.map(({ severity }) => severity)
  return channels.filter(({ enabled, minSeverity, matchers }) => {
    const grave = severities.some((one) => gravestFirst.indexOf(one) <= gravestFirst.indexOf(minSeverity))
    const known: Readonly<Record<string, string>> = { ...rule.labels, alertname: rule.name, cluster }
    // What is measured brings labels that nobody knows yet, and an expression may match: both are left to the alert.
    const excluded = matchers.some(({ name, op, value }) => {
      const own = known[name]
      return own !== undefined && ((op === '=' && own !== value) || (op === '!=' && own === value))
    })
    return enabled && grave && !excluded
  })
}
