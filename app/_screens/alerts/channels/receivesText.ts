import { listText } from '@/lib/core/text/listText'
import { ruleTitle } from '@/lib/format/ruleTitle'
import { type ChannelDraft, onlyRuleOf } from './channelDraft'

const severityTexts = {
  info: 'all alerts',
  warning: 'the warnings and critical alerts',
  critical: 'the critical alerts',
}

/** Says what a channel with these settings receives. */
export function receivesText({ enabled, minSeverity, matchers }: ChannelDraft): string {
  if (!enabled) return 'This channel is disabled, and receives nothing.'
  const rule = onlyRuleOf({ matchers })
  if (rule !== null)
    return `This channel receives ${severityTexts[minSeverity]} of the rule “${ruleTitle(rule)}” on all clusters, and no other alerts. To hear of outages, add a channel for all rules too.`
  const labels = matchers.filter(({ name }) => name !== '').map(({ name, op, value }) => `${name}${op}"${value}"`)
  const scope = labels.length === 0 ? 'on all clusters' : `if they match ${listText(labels)}`
  return `This channel receives ${severityTexts[minSeverity]} of every enabled rule, ${scope}. That includes the built-in rules, and alerts that are already firing.`
}
