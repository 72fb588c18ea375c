import { type AlertStateName, describeMetric, metricCatalogue } from '../../contract'
import type { Expression } from '../../promql/expression'
import { ruleDependencies } from '../evaluation/dependencies'

/** The unit of each state (a rule input that etcdscope computes). The unit names are those of the metric catalogue. */

const stateUnits: Readonly<Record<AlertStateName, string>> = {
  'leader-changes': 'count',
  'unplanned-leader-changes': 'count',
  'recent-leader-changes': 'count',
  'application-leader-changes': 'count',
  'unplanned-application-leader-changes': 'count',
  'application-failovers': 'count',
  'application-no-primary-seconds': 'seconds',
  'application-unconverged-seconds': 'seconds',
  'incident-severity': 'count',
  'voting-members': 'count',
  'members-down': 'count',
  'quorum-lost': 'count',
  'cluster-id-mismatch': 'count',
  'backup-age-hours': 'hours',
  'failures-tolerated': 'count',
  'applied-lag': 'count',
  alarm: 'count',
  'hash-divergence': 'count',
  'quota-hours-left': 'hours',
  'certificate-days-left': 'days',
  'writer-share': 'ratio',
  'recording-lag-seconds': 'seconds',
  'gap-revisions': 'count',
  'source-reachable': 'ratio',
  'workload-unconverged-seconds': 'seconds',
  'rollout-failed': 'count',
  'deletion-hangs-seconds': 'seconds',
  'writers-fight': 'count',
  'node-not-ready': 'count',
  'problem-service-seconds': 'seconds',
  'problem-webhook-seconds': 'seconds',
  'problem-drain-seconds': 'seconds',
  'problem-release-seconds': 'seconds',
  'problem-runaway-seconds': 'seconds',
  'problem-route-seconds': 'seconds',
  'problem-autoscaler-seconds': 'seconds',
  'problem-volume-seconds': 'seconds',
  'problem-client-seconds': 'seconds',
  'secret-age-days': 'days',
  'outside-writes': 'count',
  'rbac-widened': 'count',
  'requests-refused': 'count',
  'sessions-opened': 'count',
  'secrets-read': 'count',
}

export function unitOf(node: Expression): string {
  switch (node.op) {
    case 'number':
    case 'changes':
      return 'count'
    case 'state':
      return stateUnits[node.state]
    case 'quantile':
      return describeMetric(node.metric, 'histogram').unit
    case 'latest':
      return metricUnit(node.metric)
    case 'window':
      return windowUnit(node)
    case 'aggregate':
      // A sum of 0/1 flags is a count.
      return node.fn === 'count' || (node.fn === 'sum' && unitOf(node.of) === 'ratio') ? 'count' : unitOf(node.of)
    case 'compare':
      return node.bool ? 'ratio' : unitOf(node.left.op === 'number' ? node.right : node.left)
    case 'arithmetic':
      return arithmeticUnit(node)
    case 'and':
    case 'or':
    case 'unless':
      return unitOf(node.left)
    default:
      return promqlUnit(node)
  }
}

/** Returns a unit only for operations that preserve it. Arithmetic such as `100 * a / b` gives no unit. */
function promqlUnit(node: Expression): string {
  switch (node.op) {
    case 'select':
      return /^(bytes|seconds)$/.test(metricUnit(node.metric)) && !node.metric.includes('_time_')
        ? metricUnit(node.metric)
        : ''
    case 'range':
      return ['avg', 'min', 'max', 'last', 'predict-linear'].includes(node.fn) ? promqlUnit(node.of) : ''
    case 'call': {
      const [histogram] = node.fn === 'histogram_quantile' ? ruleDependencies(node.args).metrics.keys() : []
      return histogram?.endsWith('_seconds') ? 'seconds' : ''
    }
    case 'aggregate':
      return ['count', 'group', 'stdvar'].includes(node.fn) ? '' : promqlUnit(node.of)
    case 'compare':
      return node.bool ? '' : promqlUnit(node.left)
    case 'promql':
    case 'offset':
      return promqlUnit(node.of)
    default:
      return ''
  }
}

function metricUnit(name: string): string {
  return metricCatalogue.get(name)?.unit ?? describeMetric(name, 'gauge').unit
}

function windowUnit({ fn, metric }: Extract<Expression, { op: 'window' }>): string {
  if (fn === 'count') return 'count'
  const kind = metricCatalogue.get(metric)?.kind
  if (fn === 'rate') return kind === 'histogram' ? '1/s' : describeMetric(metric, 'counter').unit
  if (fn === 'increase') return kind !== 'histogram' && /_bytes(_total)?$/.test(metric) ? 'bytes' : 'count'
  const unit = metricUnit(metric)
  return fn === 'deriv' ? (unit === 'bytes' ? 'bytes/s' : '1/s') : unit
}

function arithmeticUnit({ fn, left, right }: Extract<Expression, { op: 'arithmetic' }>): string {
  const [a, b] = [left, right].map((side) => (side.op === 'number' ? null : unitOf(side)))
  if (fn === 'divide') return a !== null && a === b ? 'ratio' : b === null ? (a ?? 'count') : 'count'
  if (fn === 'multiply') return a ?? b ?? 'count'
  return a ?? b ?? 'count'
}
