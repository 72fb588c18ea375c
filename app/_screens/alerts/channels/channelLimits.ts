import type { AlertRuleInput, LabelMatcher, Severity } from '@/lib/contract'
import { severityRank } from '@/lib/format/severity'
import { matchersText } from '../silences/silenceDraft'
import type { Matching } from '../useMatching'

export type RoutedRule = Pick<AlertRuleInput, 'name' | 'thresholds' | 'labels' | 'clusters'>

export interface ChannelLimits {
  /** True if the channel would receive no alert of the rule, even with the rule in its list. */
  readonly excludesAll: boolean
  /** Empty if the channel would receive every alert of the rule. */
  readonly text: string
}

/** Says how a channel's minimum severity and matchers, other than its list of rules, limit the alerts of one rule. */
export function channelLimits(
  { minSeverity, matchers }: { readonly minSeverity: Severity; readonly matchers: readonly LabelMatcher[] },
  rule: RoutedRule,
  { compileMatchers }: Pick<Matching, 'compileMatchers'>,
): ChannelLimits {
  const severities = rule.thresholds.map(({ severity }) => severity)
  const severe = severities.filter((severity) => severityRank[severity] >= severityRank[minSeverity])
  const fixed = Object.entries(rule.labels).filter(([, value]) => !value.includes('{{'))
  // Any other label can have any value.
  const possible = new Map<string, readonly string[]>([
    ...fixed.map(([name, value]): [string, string[]] => [name, [value]]),
    ['alertname', [rule.name]],
    ['severity', severe],
    ['cluster', rule.clusters],
  ])
  let excludesAll = severe.length === 0
  const limiting: LabelMatcher[] = []
  for (const name of new Set(matchers.map((matcher) => matcher.name))) {
    const own = matchers.filter((matcher) => matcher.name === name)
    const values = possible.get(name) ?? []
    const matches = compileMatchers(own)
    const accepted = values.filter((value) => matches({ [name]: value }))
    if (values.length > 0 && accepted.length === 0) excludesAll = true
    if (values.length === 0 || accepted.length < values.length) limiting.push(...own)
  }
  const parts = [
    ...(severe.length < severities.length ? [minSeverity === 'critical' ? 'critical' : 'warning and up'] : []),
    ...(limiting.length > 0 ? [matchersText(limiting)] : []),
  ]
  return { excludesAll, text: parts.length === 0 ? '' : `only ${parts.join(', ')}` }
}
