import { escapeRegExp } from '../../core/text/escapeRegExp'
import type { LabelMatcher } from './alertExpression'

/** Reads and writes the matcher that lists a channel's rules by name. No other matcher is ever changed (ADR 0310). */

export interface RuleSelection {
  /** A channel with `except` also receives the rules that are created later. */
  readonly mode: 'only' | 'except'
  readonly names: readonly string[]
}

export const allRules: RuleSelection = { mode: 'except', names: [] }

const alternative = /(?:[^\\^$.*+?()[\]{}|]|\\[\\^$.*+?()[\]{}|])+/g

/** Returns the values that a matcher names, or null if its pattern is more than a list such as `a|b`. */
export function listedValues({ op, value }: LabelMatcher): string[] | null {
  if (op === '=' || op === '!=') return value === '' ? [] : [value]
  const parts = value.match(alternative) ?? []
  return parts.join('|') === value ? parts.map((part) => part.replace(/\\(.)/g, '$1')) : null
}

export function selectionOf(matcher: LabelMatcher): RuleSelection | null {
  const names = matcher.name === 'alertname' ? listedValues(matcher) : null
  return names && { mode: matcher.op.startsWith('!') ? 'except' : 'only', names }
}

/** An alert always has a name, so an empty value selects no rule. */
export function matcherOf({ mode, names }: RuleSelection): LabelMatcher {
  const [first = '', ...others] = names
  if (others.length === 0) return { name: 'alertname', op: mode === 'only' ? '=' : '!=', value: first }
  return { name: 'alertname', op: mode === 'only' ? '=~' : '!~', value: names.map(escapeRegExp).join('|') }
}

/** Separates the first list of rules from the other matchers. An alert must satisfy both. */
export function splitMatchers(matchers: readonly LabelMatcher[]): { rules: RuleSelection; others: LabelMatcher[] } {
  for (const [index, matcher] of matchers.entries()) {
    const rules = selectionOf(matcher)
    if (rules !== null) return { rules, others: matchers.toSpliced(index, 1) }
  }
  return { rules: allRules, others: [...matchers] }
}

export function joinMatchers(rules: RuleSelection, others: readonly LabelMatcher[]): LabelMatcher[] {
  return rules.mode === 'except' && rules.names.length === 0 ? [...others] : [matcherOf(rules), ...others]
}

export const selects = ({ mode, names }: RuleSelection, name: string): boolean =>
  names.includes(name) === (mode === 'only')

export function withRule(rules: RuleSelection, name: string, isSelected: boolean): RuleSelection {
  if (selects(rules, name) === isSelected) return rules
  const { mode, names } = rules
  return { mode, names: names.includes(name) ? names.filter((other) => other !== name) : [...names, name] }
}
