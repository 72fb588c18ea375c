import type { AlertExpression } from '../../contract'

/**
 * Maps etcdscope's label names to those in Prometheus. etcdscope uses the same member and peer labels for all metrics.
 * Prometheus keeps etcd's original labels, and identifies a member by `instance`.
 */
export function etcdLabelsOf(metrics: readonly string[], labels: readonly string[]): string[] {
  const named = labels.flatMap((label) => {
    if (label === 'member_id') return labels.includes('member') ? [] : ['instance']
    if (label === 'member') return ['instance']
    if (label === 'from') return ['From']
    return label === 'to' ? metrics.map(peerLabelOf) : [label]
  })
  return [...new Set(named)]
}

/** Connection metrics have the labels `Local` and `Remote`. Other network metrics only have `To`. */
const connectionMetrics = /^etcd_network_(active|disconnected|known)_peers/
const peerLabelOf = (metric: string) => (connectionMetrics.test(metric) ? 'Remote' : 'To')

/** Maps the labels of a `without` clause. Adds `Local`, which etcdscope does not store because it repeats `member`. */
export function etcdLabelsWithout(metrics: readonly string[], labels: readonly string[]): string[] {
  const local = metrics.some((metric) => connectionMetrics.test(metric)) ? ['Local'] : []
  return [...etcdLabelsOf(metrics, labels), ...local]
}

export function metricsIn(node: AlertExpression): string[] {
  if ('metric' in node) return [node.metric]
  if ('of' in node) return metricsIn(node.of)
  return 'left' in node ? [...metricsIn(node.left), ...metricsIn(node.right)] : []
}

/** Returns true if both operands are per peer but use different peer labels, so PromQL would match no series. */
export function peersDiffer(node: Extract<AlertExpression, { left: AlertExpression }>): boolean {
  if (node.on !== undefined && !node.on.includes('to')) return false
  const [left, right] = [peerLabelsIn(node.left), peerLabelsIn(node.right)]
  return left.length > 0 && right.length > 0 && new Set([...left, ...right]).size > 1
}

const perPeerMetrics = /^etcd_network_(active_|disconnected_|known_|peer_(sent|round_trip)|snapshot_send)/

/** Returns the labels that identify the peer in the result of an expression. */
function peerLabelsIn(node: AlertExpression): string[] {
  if ('metric' in node) {
    const isSummed = node.op === 'quantile' && node.by?.includes('to') === false
    return perPeerMetrics.test(node.metric) && !isSummed ? [peerLabelOf(node.metric)] : []
  }
  if (node.op === 'aggregate') {
    const isKept = node.without === undefined ? node.by?.includes('to') === true : !node.without.includes('to')
    return isKept ? peerLabelsIn(node.of) : []
  }
  return 'left' in node ? [...peerLabelsIn(node.left), ...peerLabelsIn(node.right)] : []
}
