import { formatDuration, formatMetric } from '@/app/_client/format'
import type { AlertMeasure, AlertRule, AlertStateName } from '@/lib/contract'

export const alertStateLabels: Readonly<Record<AlertStateName, string>> = {
  'leader-changes': 'Leader changes',
  'unplanned-leader-changes': 'Unplanned leader changes',
  'recent-leader-changes': 'Unplanned leader changes in the last 15 minutes',
  'application-leader-changes': 'Leader changes of an application',
  'unplanned-application-leader-changes': 'Unplanned leader changes of an application',
  'application-failovers': 'Failovers of an application',
  'application-no-primary-seconds': 'Time without a Patroni primary',
  'application-unconverged-seconds': 'Time an application has not converged',
  'incident-severity': 'Severity of an open incident (0 to 2)',
  'voting-members': 'Current voting members',
  'members-down': 'Voting members that are down or have no leader',
  'quorum-lost': 'Quorum is lost',
  'cluster-id-mismatch': 'Endpoint that belongs to another cluster',
  'backup-age-hours': 'Hours since etcd last served a snapshot',
  'failures-tolerated': 'Member failures that quorum still tolerates',
  'applied-lag': 'Raft entries behind the furthest member',
  alarm: 'Alarm raised by etcd',
  'hash-divergence': 'Member whose data differs from the others',
  'quota-hours-left': 'Hours until the database reaches its quota',
  'certificate-days-left': 'Days until a certificate expires',
  'writer-share': 'Share of all bytes that one manager writes',
  'recording-lag-seconds': 'Age of the oldest revision not yet recorded',
  'gap-revisions': 'Revisions lost in gaps',
  'source-reachable': 'Cluster is recorded',
  'workload-unconverged-seconds': 'Time a workload has not converged',
  'rollout-failed': 'Failed rollout',
  'deletion-hangs-seconds': 'Time stuck in deletion',
  'writers-fight': 'Controller conflicts',
  'node-not-ready': 'Node not ready',
  'problem-service-seconds': 'Time a Service has had no endpoints',
  'problem-webhook-seconds': 'Time an admission webhook has been failing',
  'problem-drain-seconds': 'Time the drain of a Node has been blocked',
  'problem-release-seconds': 'Time a Helm operation has been pending',
  'problem-runaway-seconds': 'Time objects have been created without end',
  'problem-route-seconds': 'Time a route has been unavailable',
  'problem-autoscaler-seconds': 'Time an autoscaler has been unable to scale',
  'problem-volume-seconds': 'Time a claim has been unbound',
  'problem-client-seconds': 'Time a client has been denied after a change',
  'secret-age-days': 'Days since a Secret changed',
  'outside-writes': 'Writes that bypassed the API server',
  'rbac-widened': 'RBAC changes that grant more permissions',
  'requests-refused': 'Denied requests per user',
  'sessions-opened': 'Exec and port-forward sessions per user',
  'secrets-read': 'Secret reads per user',
}

export function measureText(measure: AlertMeasure, expression: string): string {
  switch (measure.kind) {
    case 'state':
      return withWindow(alertStateLabels[measure.state], measure.windowMs)
    case 'changes':
      return withWindow(`Changes${selectorText(measure.where)}`, measure.windowMs)
    case 'metric': {
      const across =
        measure.across === 'each'
          ? 'each member'
          : `${measure.across} ${measure.by?.length ? `by ${measure.by.join(', ')}` : 'of all members'}`
      const windowed = measure.agg === 'last' ? undefined : measure.windowMs
      return `${withWindow(`${measure.metric} ${measure.agg}`, windowed)}, ${across}`
    }
    case 'promql':
      return shortExpression(measure.expr)
    case 'expression':
      return measure.expression.op === 'state'
        ? withWindow(alertStateLabels[measure.expression.state], measure.expression.windowMs)
        : shortExpression(expression)
  }
}

/** Shortens a PromQL expression for display by removing the `job` matchers, which every selector repeats. */
export const shortExpression = (expression: string): string =>
  expression.replace(/job[=!]~"[^"]*"(, )?/g, '').replaceAll('{}', '')

function withWindow(text: string, windowMs: number | undefined): string {
  return windowMs === undefined ? text : `${text} over ${formatDuration(windowMs)}`
}

function selectorText(where: Extract<AlertMeasure, { kind: 'changes' }>['where']): string {
  const parts = [
    where.resources === undefined ? '' : ` of ${where.resources.join(', ')}`,
    where.name === undefined ? '' : ` named ${where.name}`,
    where.namespaces === undefined ? '' : ` in ${where.namespaces.join(', ')}`,
    where.prefix === undefined ? '' : ` under ${where.prefix}`,
    where.path === undefined ? '' : ` in ${where.path}`,
    where.managers === undefined ? '' : ` by ${where.managers.join(', ')}`,
    where.notManagers === undefined ? '' : ` not by ${where.notManagers.join(', ')}`,
  ]
  return parts.join('')
}

/** Formats a template for display in a list: "‹member›: WAL fsync p99 is ‹value›". */
export function templatePreview(template: string): string {
  return template.replace(/\{\{\s*\$?(?:labels\.)?(\w+)\s*(?:\|[^{}]*)?\}\}/g, '‹$1›')
}

/** Formats the thresholds, such as "> 500 ms for 10 min (warning), > 1 s for 10 min (critical)". */
export function thresholdsText(rule: Pick<AlertRule, 'comparison' | 'thresholds' | 'unit'>): string {
  return rule.thresholds
    .map(({ severity, value, forMs }) => {
      const pending = forMs === 0 ? '' : ` for ${formatDuration(forMs)}`
      const reached = rule.comparison === 'any' ? 'any result' : `${rule.comparison} ${formatMetric(value, rule.unit)}`
      return `${reached}${pending} (${severity})`
    })
    .join(', ')
}
