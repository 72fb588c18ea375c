import { escapeRegExp } from '../../core/text/escapeRegExp'
import type { LabelMatcher } from './alertExpression'
import { compileMatchers } from './labelMatch'
import { matcherOf, selectionOf } from './ruleSelection'

/** Replaces a rule's name where it is the value, or one of a pattern's alternatives. A wider pattern names no single rule. */
export function renamedMatcher(matcher: LabelMatcher, from: string, to: string): LabelMatcher {
  if (matcher.name !== 'alertname') return matcher
  const { name, value } = matcher
  const rules = selectionOf(matcher)
  if (rules !== null) {
    if (!rules.names.includes(from) || rules.names.includes(to)) return matcher
    return matcherOf({ ...rules, names: rules.names.map((one) => (one === from ? to : one)) })
  }
  const matches = compileMatchers([{ name, op: '=~', value }])
  if (!matches({ alertname: from }) || matches({ alertname: to })) return matcher
  const spellings = [escapeRegExp(from), from].map(escapeRegExp).join('|')
  const next = value.replace(new RegExp(`(?<=^|[|(^]|\\(\\?:)(?:${spellings})(?=$|[|)$])`), () => escapeRegExp(to))
  return next === value ? matcher : { ...matcher, value: next }
}
