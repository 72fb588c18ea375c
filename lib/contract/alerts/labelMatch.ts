import { compileLinearRegex, type LinearRegex } from '../../core/parse/linearRegex'
import type { LabelMatcher } from './alertExpression'

/**
 * Matches labels as Prometheus does: a missing label is empty, and a regular expression must match the whole value.
 * Expressions are validated when they are saved. One that still fails to compile matches nothing.
 */
export type LabelMatch = (labels: Readonly<Record<string, string>>) => boolean

/** Compiles matchers for repeated use. All of them must match, so an empty list matches everything. */
export function compileMatchers(matchers: readonly LabelMatcher[]): LabelMatch {
  const tests = matchers.map(compileMatcher)
  return (labels) => tests.every((test) => test(labels))
}

function compileMatcher({ name, op, value }: LabelMatcher): LabelMatch {
  const labelOf = (labels: Readonly<Record<string, string>>) => (Object.hasOwn(labels, name) ? labels[name] : '') ?? ''
  if (op === '=') return (labels) => labelOf(labels) === value
  if (op === '!=') return (labels) => labelOf(labels) !== value
  let regex: LinearRegex
  try {
    regex = compileLinearRegex(value)
  } catch {
    return () => false
  }
  return (labels) => regex.matches(labelOf(labels)) === (op === '=~')
}
