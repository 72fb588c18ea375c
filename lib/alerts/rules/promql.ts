import type { AlertExpression, AlertRuleInput, LabelMatcher } from '../../contract'
import { metricCatalogue } from '../../contract'
import { describeExpression } from './describeExpression'
import { durationText } from './durationText'
import { etcdLabelsOf, etcdLabelsWithout, metricsIn, peersDiffer } from './etcdLabels'
import { jsonExpressionOf } from './expressionOf'
import { metricEquivalents } from './metricEquivalents'

/**
 * A rule's measure as PromQL, or as an English description if PromQL cannot express it. Members and peers use their
 * Prometheus labels, and the `job` label replaces the cluster.
 */

export interface PrintedExpression {
  readonly text: string
  /** True if `text` is PromQL, and false if it is an English description. */
  readonly promql: boolean
}

export function printMeasure({ measure }: Pick<AlertRuleInput, 'measure'>): PrintedExpression {
  if (measure.kind === 'promql') return { text: measure.expr, promql: !/\betcdscope_/.test(measure.expr) }
  return printExpression(jsonExpressionOf(measure))
}

export function printExpression(expression: AlertExpression): PrintedExpression {
  return isExpressible(expression)
    ? { text: print(expression), promql: true }
    : { text: describeExpression(expression), promql: false }
}

/** PromQL cannot express key changes, `etcdscope_` metrics, or rule inputs without an entry in `metricEquivalents`. */
function isExpressible(node: AlertExpression): boolean {
  switch (node.op) {
    case 'number':
      return true
    case 'changes':
      return false
    case 'state':
      return node.state in metricEquivalents
    case 'latest':
    case 'window':
    case 'quantile':
      return !node.metric.startsWith('etcdscope_')
    case 'aggregate':
      return isExpressible(node.of)
    default:
      return isExpressible(node.left) && isExpressible(node.right) && !peersDiffer(node)
  }
}

/** The job selector of etcd's monitoring mixin, excluding etcdscope's own job. */
const job = 'job=~".*etcd.*", job!~".*etcdscope.*"'

function print(node: AlertExpression): string {
  switch (node.op) {
    case 'number':
      return String(node.value)
    case 'state': {
      const equivalent = metricEquivalents[node.state]
      return equivalent === undefined ? '' : print(equivalent)
    }
    case 'latest':
      return selector(node.metric, node.where)
    case 'window':
      return windowed(node)
    case 'quantile':
      return quantile(node)
    case 'aggregate': {
      const metrics = metricsIn(node.of)
      const labels =
        node.without === undefined
          ? ` by (${['job', ...etcdLabelsOf(metrics, node.by ?? [])].join(', ')})`
          : ` without (${etcdLabelsWithout(metrics, node.without).join(', ')})`
      return `${node.fn}${labels} (${print(node.of)})`
    }
    case 'arithmetic':
      return `${operand(node.left)} ${signs[node.fn]} ${matching(node)}${operand(node.right)}`
    case 'compare':
      return `${operand(node.left)} ${node.fn} ${node.bool ? 'bool ' : ''}${matching(node)}${operand(node.right)}`
    case 'and':
    case 'or':
    case 'unless':
      return `${operand(node.left)} ${node.op} ${matching(node)}${operand(node.right)}`
    default:
      return ''
  }
}

const signs = { add: '+', subtract: '-', multiply: '*', divide: '/' } as const

const matching = (node: Extract<AlertExpression, { left: AlertExpression }>) =>
  node.on === undefined ? '' : `on (${['job', ...etcdLabelsOf(metricsIn(node), node.on)].join(', ')}) `

function operand(node: AlertExpression): string {
  const text = print(node)
  const isAtomic = ['number', 'latest', 'window', 'quantile', 'aggregate'].includes(node.op)
  return isAtomic ? text : `(${text})`
}

const functions: Readonly<Record<string, string>> = {
  rate: 'rate',
  increase: 'increase',
  delta: 'delta',
  deriv: 'deriv',
  avg: 'avg_over_time',
  min: 'min_over_time',
  max: 'max_over_time',
  sum: 'sum_over_time',
  count: 'count_over_time',
  last: 'last_over_time',
  'predict-linear': 'predict_linear',
}

function windowed({ fn, metric, where, windowMs, aheadMs }: Extract<AlertExpression, { op: 'window' }>): string {
  // etcdscope evaluates a histogram as its number of observations, which is `_count` in Prometheus.
  const name = metricCatalogue.get(metric)?.kind === 'histogram' ? `${metric}_count` : metric
  const ahead = fn === 'predict-linear' ? `, ${(aheadMs ?? 0) / 1000}` : ''
  return `${functions[fn]}(${selector(name, where)}[${durationText(windowMs)}]${ahead})`
}

function quantile(node: Extract<AlertExpression, { op: 'quantile' }>): string {
  const rates = `rate(${selector(`${node.metric}_bucket`, node.where)}[${durationText(node.windowMs)}])`
  const summed =
    node.by === undefined
      ? rates
      : `sum by (${['job', 'le', ...etcdLabelsOf([node.metric], node.by)].join(', ')}) (${rates})`
  return `histogram_quantile(${node.quantile}, ${summed})`
}

function selector(metric: string, where: readonly LabelMatcher[]): string {
  const named = (name: string) => etcdLabelsOf([metric], [name])[0] ?? name
  const own = where.map(({ name, op, value }) => `${named(name)}${op}${JSON.stringify(value)}`)
  return `${metric}{${[job, ...own].join(', ')}}`
}
