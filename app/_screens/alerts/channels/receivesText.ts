import { listText } from '@/lib/core/text/listText'
import { ruleTitle } from '@/lib/format/ruleTitle'
import type { ChannelDraft } from './channelDraft'

const severityTexts = {
  info: 'all alerts',
  warning: 'the warnings and critical alerts',
  critical: 'the critical alerts',
}

const maxNamed = 3

/** Names a few rules, and counts more: "the rule “Leader churn”" or "12 rules". */
export function rulesText(names: readonly string[]): string {
  if (names.length > maxNamed) return `${names.length} rules`
  return `the ${names.length === 1 ? 'rule' : 'rules'} ${listText(names.map((name) => `“${ruleTitle(name)}”`))}`
}

/** Says what a channel with these settings receives. */
export function receivesText({ enabled, minSeverity, rules: { mode, names }, matchers }: ChannelDraft): string {
  if (!enabled) return 'This channel is disabled, and receives nothing.'
  if (mode === 'only' && names.length === 0) return 'This channel has no rules, and receives nothing.'
  const labels = matchers.filter(({ name }) => name !== '').map(({ name, op, value }) => `${name}${op}"${value}"`)
  const scope = labels.length === 0 ? 'on all clusters' : `if they match ${listText(labels)}`
  const start = `This channel receives ${severityTexts[minSeverity]} of`
  if (mode === 'only')
    return `${start} ${rulesText(names)} ${scope}, and no other alerts. To hear of outages, also have a channel for all rules.`
  const except = names.length === 0 ? '' : ` except ${rulesText(names)}`
  return `${start} every enabled rule${except}, ${scope}. That includes rules that are added later, and alerts that are already firing.`
}
