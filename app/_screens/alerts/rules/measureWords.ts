import { formatDuration, formatMetric } from '@/app/_client/format'
import type { AlertMeasure, AlertRule, AlertRuleInput, AlertStateName } from '@/lib/contract'

/** Rules in words. Pure. */

export const stateWords: Readonly<Record<AlertStateName, string>> = {
  'leader-changes': 'Changes of leader',
  'unplanned-leader-changes': 'Changes of leader without a plan or a restart',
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
  'certificate-days-left': 'Days until a certificate ends',
  'writer-share': 'Share of all bytes that one manager writes',
  'recording-lag-seconds': 'Age of the oldest revision not yet recorded',
  'gap-revisions': 'Revisions lost in gaps of the record',
  'source-reachable': 'Cluster is recorded',
  'workload-unconverged-seconds': 'Time since a workload was last as desired',
  'rollout-failed': 'Rollout that failed',
  'deletion-hangs-seconds': 'Time since a deletion was asked for that has not happened',
  'writers-fight': 'Times that one manager took a field back from another',
  'node-not-ready': 'Node that is not ready',
  'secret-age-days': 'Days since a Secret changed',
  'outside-writes': 'Writes that did not come through the apiserver',
  'rbac-widened': 'Changes that let a subject do more',
  'requests-refused': 'Requests of one user that were refused',
  'sessions-opened': 'Shells and tunnels that one user opened',
  'secrets-read': 'Reads of Secrets by one user',
}

export function measureWords(measure: AlertMeasure, expression: string): string {
  switch (measure.kind) {
    case 'state':
      return withWindow(stateWords[measure.state], measure.windowMs)
    case 'changes':
      return withWindow(`Changes${selected(measure.where)}`, measure.windowMs)
    case 'metric': {
      const across = measure.across === 'each' ? 'each member' : `${measure.across} of all members`
      const windowed = measure.agg === 'last' ? undefined : measure.windowMs
      return `${withWindow(`${measure.metric} ${measure.agg}`, windowed)}, ${across}`
    }
    case 'expression':
      return shortExpression(expression)
  }
}

/** PromQL without the job that every selector in it names. */
export const shortExpression = (expression: string): string =>
  expression.replace(/job[=!]~"[^"]*"(, )?/g, '').replaceAll('{}', '')

function withWindow(words: string, windowMs: number | undefined): string {
  return windowMs === undefined ? words : `${words} over ${formatDuration(windowMs)}`
}

function selected(where: Extract<AlertMeasure, { kind: 'changes' }>['where']): string {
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

/** A template as a reader meets it in a list: "‹member›: WAL fsync p99 is ‹value›". */
export function templateWords(template: string): string {
  return template.replace(/\{\{\s*(?:labels\.)?(\w+)\s*\}\}/g, '‹$1›')
}

/** "> 500 ms for 10 min (warning), > 1 s for 10 min (critical)" */
export function thresholdWords(rule: Pick<AlertRule, 'comparison' | 'thresholds' | 'unit'>): string {
  return rule.thresholds
    .map(({ severity, value, forMs }) => {
      const held = forMs === 0 ? '' : ` for ${formatDuration(forMs)}`
      return `${rule.comparison} ${formatMetric(value, rule.unit)}${held} (${severity})`
    })
    .join(', ')
}

/** What a rule is called whose writer has not named it: "More than 3 changes of leader over 1 h". */
export function ruleName({
  measure,
  comparison,
  thresholds,
}: Pick<AlertRuleInput, 'measure' | 'comparison' | 'thresholds'>): string {
  const what = measure.kind === 'expression' ? 'an expression' : measureWords(measure, '')
  const [first] = thresholds
  const limit = first === undefined ? '' : `${limitWords[comparison]} ${first.value}: `
  return `${limit}${what}`.replace(/^./, (letter) => letter.toUpperCase()).slice(0, 120)
}

const limitWords = {
  '>': 'more than',
  '>=': 'at least',
  '<': 'less than',
  '<=': 'at most',
  '==': 'exactly',
  '!=': 'not',
}
