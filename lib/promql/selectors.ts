import type { LabelMatcher } from '../contract'
import { compileLinearRegex, regexError } from '../core/parse/linearRegex'
import { metricKind, scrapedMetrics, totalSuffix } from './exposedMetrics'
import type { Selector } from './expression'
import { childNamed, childOf, PositionedError, type Syntax, stringOf } from './syntax'

/** Translates a PromQL vector selector. The metric name becomes the name under which etcdscope stores the metric. */

/** A label matcher and its offset in the expression. */
export interface PlacedMatcher extends LabelMatcher {
  readonly from: number
}

export interface PlacedSelector extends Selector {
  where: PlacedMatcher[]
}

const matchOperators = ['=', '!=', '=~', '!~'] as const

/** `reads` is 'increases' for the direct argument of rate, irate or increase. */
export function selectorOf(node: Syntax, reads: 'values' | 'increases'): PlacedSelector {
  const matchers = (childNamed(node, 'LabelMatchers')?.children ?? []).map(matcherOf)
  const identifier = childNamed(node, 'Identifier')
  const names = matchers.filter(({ name }) => name === '__name__')
  if (names.length !== (identifier === undefined ? 1 : 0) || names.some(({ op }) => op !== '=')) {
    throw new PositionedError(node, 'a selector must name exactly one metric')
  }
  const name = identifier?.text ?? names[0]?.value ?? ''
  const where = matchers.filter((one) => !names.includes(one))
  const part = (['bucket', 'sum', 'count'] as const).find((suffix) => name.endsWith(`_${suffix}`))
  const family = name.slice(0, name.lastIndexOf('_'))
  if (part !== undefined && metricKind(family) === 'histogram') {
    if (reads === 'increases') return { op: 'select', metric: family, part, where }
    throw new PositionedError(node, `${name} is only available in rate, irate and increase, without a subquery`)
  }
  const kind = metricKind(name)
  if (kind === undefined) throw new PositionedError(node, `${name} is not a metric of etcd or etcdscope`)
  if (kind === 'histogram') throw new PositionedError(node, `${name} is a histogram. Add _bucket, _sum or _count`)
  if (name.startsWith('grpc_server_msg_') && !where.some((one) => one.name === 'grpc_type' && !accepts(one, 'unary'))) {
    throw new PositionedError(node, `${name} is only stored for streams. Add grpc_type!="unary"`)
  }
  if (kind === 'gauge' || reads === 'increases') return { op: 'select', metric: name, where }
  if (scrapedMetrics.test(name)) return { op: 'select', metric: name + totalSuffix, where }
  throw new PositionedError(node, `${name} is only available in rate, irate and increase, without a subquery`)
}

export function matcherOf(node: Syntax): PlacedMatcher {
  const { from } = node
  if (node.name === 'QuotedLabelName') return { name: '__name__', op: '=', value: labelNameOf(node), from }
  const op = matchOperators.find((one) => one === childOf(node, 1).text) ?? '='
  const value = stringOf(childOf(node, 2))
  if (op.endsWith('~')) checkRegex(childOf(node, 2), value)
  return { name: labelNameOf(childOf(node, 0)), op, value, from }
}

export const labelNameOf = (node: Syntax) => (node.name === 'QuotedLabelName' ? stringOf(node) : node.text)

const maxRegexLength = 1_000

export function checkRegex(node: Syntax, pattern: string): void {
  const fault = pattern.length > maxRegexLength ? `it has more than ${maxRegexLength} characters` : regexError(pattern)
  if (fault !== null) throw new PositionedError(node, `the regular expression is invalid: ${fault}`)
}

export function accepts({ op, value }: LabelMatcher, text: string): boolean {
  const isEqual = op.endsWith('~') ? compileLinearRegex(value).matches(text) : value === text
  return isEqual !== op.startsWith('!')
}
