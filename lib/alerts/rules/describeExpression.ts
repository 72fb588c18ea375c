import type { AlertExpression, AlertStateName, ChangeSelector } from '../../contract'
import { defaultStateWindowMs } from '../evaluation/dependencies'
import { durationText } from './durationText'

/** Describes in English the measures that PromQL cannot express. */

export function describeExpression(node: AlertExpression): string {
  switch (node.op) {
    case 'number':
      return String(node.value)
    case 'latest':
      return node.metric + matchers(node.where)
    case 'window':
      return `${node.fn} of ${node.metric}${matchers(node.where)} over ${durationText(node.windowMs)}`
    case 'quantile':
      return `p${node.quantile * 100} of ${node.metric}${matchers(node.where)} over ${durationText(node.windowMs)}`
    case 'changes':
      return describeChanges(node)
    case 'state':
      return describeState(node.state, node.windowMs)
    case 'aggregate': {
      const by = node.without === undefined ? (node.by ?? []) : []
      const grouping =
        by.length > 0 ? ` by ${by.join(', ')}` : node.without ? ` without ${node.without.join(', ')}` : ''
      return `${node.fn}${grouping} of (${describeExpression(node.of)})`
    }
    case 'arithmetic':
      return `${operand(node.left)} ${signs[node.fn]} ${operand(node.right)}`
    case 'compare':
      return `${operand(node.left)} ${node.fn} ${operand(node.right)}`
    default:
      return `${operand(node.left)} ${node.op} ${operand(node.right)}`
  }
}

const operand = (node: AlertExpression) =>
  node.op === 'number' ? describeExpression(node) : `(${describeExpression(node)})`

const signs = { add: '+', subtract: '−', multiply: '×', divide: '÷' } as const

function matchers(where: readonly { name: string; op: string; value: string }[]): string {
  if (where.length === 0) return ''
  return ` where ${where.map(({ name, op, value }) => `${name} ${op} ${JSON.stringify(value)}`).join(' and ')}`
}

function describeChanges({ where, by, windowMs }: Extract<AlertExpression, { op: 'changes' }>): string {
  const selector = describeSelector(where)
  const each = by.length === 0 ? '' : `, for each ${by.join(', ')}`
  return `changes${selector === '' ? '' : ` of ${selector}`} within ${durationText(windowMs)}${each}`
}

function describeSelector(where: ChangeSelector): string {
  const parts = [
    where.resources?.join(' or '),
    where.name === undefined ? undefined : `named ${where.name}`,
    where.namespaces === undefined ? undefined : `in ${where.namespaces.join(' or ')}`,
    where.managers === undefined ? undefined : `by ${where.managers.join(' or ')}`,
    where.notManagers === undefined ? undefined : `not by ${where.notManagers.join(' or ')}`,
    where.prefix === undefined ? undefined : `under ${where.prefix}`,
    where.ops === undefined ? undefined : `that ${where.ops.map((op) => `${op}s`).join(' or ')}`,
    where.significances === undefined ? undefined : `of ${where.significances.join(' or ')}`,
    where.path === undefined ? undefined : `at ${where.path}`,
    where.text === undefined ? undefined : `with ${JSON.stringify(where.text)} in key or summary`,
  ]
  return parts.filter((part) => part !== undefined).join(' ')
}

export const stateMeanings: Readonly<Record<AlertStateName, string>> = {
  'leader-changes': 'leader changes',
  'unplanned-leader-changes': 'unplanned leader changes',
  'recent-leader-changes':
    "unplanned leader changes in the last 15 minutes (all leader changes where only etcd's metrics are available)",
  'application-leader-changes': 'leader changes of an application, election or Kubernetes Lease',
  'unplanned-application-leader-changes': 'leader changes of an application that are not known to be planned',
  'application-failovers': 'unrequested failovers of an application',
  'application-no-primary-seconds': 'seconds for which a Patroni cluster has had no running primary',
  'application-unconverged-seconds': 'seconds for which an application has differed from its desired state',
  'incident-severity': 'severity of each open incident (0 for info, 1 for warning, 2 for critical)',
  'voting-members': 'current voting members',
  'members-down': 'voting members that are down or, if all respond, have no leader',
  'quorum-lost': '1 while quorum is lost',
  'cluster-id-mismatch': '1 for each endpoint that belongs to another cluster',
  'backup-age-hours': 'hours since etcd last served a snapshot',
  'failures-tolerated': 'member failures the cluster can tolerate without losing quorum',
  'applied-lag': 'Raft entries by which a member trails the most advanced member',
  alarm: '1 for each raised alarm',
  'hash-divergence': '1 for a member whose revision or hash differs from the majority',
  'quota-hours-left': 'hours until the database reaches its quota',
  'certificate-days-left': 'days until a certificate expires',
  'writer-share': "a field manager's share of all bytes written",
  'recording-lag-seconds': 'recording lag in seconds',
  'gap-revisions': 'revisions lost in gaps',
  'source-reachable': '1 while the cluster is being recorded',
  'workload-unconverged-seconds': 'seconds for which a workload has not converged',
  'rollout-failed': '1 for a workload whose rollout has failed',
  'deletion-hangs-seconds': 'seconds for which an object has been stuck in deletion',
  'writers-fight': 'times a field returned to an earlier value',
  'node-not-ready': '1 for a Node that is not ready',
  'problem-service-seconds': 'seconds for which a Service has had no endpoints',
  'problem-webhook-seconds': 'seconds for which an admission webhook has been failing',
  'problem-drain-seconds': 'seconds for which the drain of a Node has been blocked',
  'problem-release-seconds': 'seconds for which a Helm operation has been pending',
  'problem-runaway-seconds': 'seconds for which objects have been created without end',
  'problem-route-seconds': 'seconds for which a route has been unavailable',
  'problem-autoscaler-seconds': 'seconds for which an autoscaler has been unable to scale',
  'problem-volume-seconds': 'seconds for which a claim has been unbound',
  'problem-client-seconds': 'seconds for which a client has been denied after a change',
  'secret-age-days': "days since a Secret's content changed",
  'outside-writes': 'writes to Kubernetes objects that bypassed the API server',
  'rbac-widened': 'RBAC changes that grant more permissions',
  'requests-refused': 'API server requests denied per user',
  'sessions-opened': 'exec, attach and port-forward sessions opened per user',
  'secrets-read': 'Secret reads per user (excluding Kubernetes components)',
}

/** These rule inputs are counted over a window that the rule sets. The other inputs accept no window. */
export const windowedStates: ReadonlySet<AlertStateName> = new Set([
  'leader-changes',
  'unplanned-leader-changes',
  'application-leader-changes',
  'unplanned-application-leader-changes',
  'application-failovers',
  'writer-share',
  'gap-revisions',
  'writers-fight',
  'outside-writes',
  'rbac-widened',
  'requests-refused',
  'sessions-opened',
  'secrets-read',
])

function describeState(state: AlertStateName, windowMs: number | undefined): string {
  const within = windowedStates.has(state) ? ` within ${durationText(windowMs ?? defaultStateWindowMs)}` : ''
  return stateMeanings[state] + within
}
