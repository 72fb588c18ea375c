import type { AlertExpression, AlertMeasure, AlertRuleInput, AlertStateName, ChangeSelector } from '@/lib/contract'
import { alertStateCatalogue, leaderChurnCondition, significancesOfPeople } from '@/lib/contract/plain'

/** A rule's firing condition. A threshold is specific to its measure, so a template replaces both together. */
export type RuleCondition = Pick<AlertRuleInput, 'measure' | 'comparison' | 'thresholds'>

const MINUTE_MS = 60_000

function condition(
  measure: AlertMeasure,
  comparison: RuleCondition['comparison'],
  value: number,
  forMs = 0,
): RuleCondition {
  return { measure, comparison, thresholds: [{ severity: 'warning', value, forMs }] }
}

export function stateCondition(state: AlertStateName): RuleCondition {
  const { comparison = '>', value = 0, forMs = 0, ...window } = alertStateCatalogue[state].defaults
  return condition({ kind: 'state', state, ...window }, comparison, value, forMs)
}

/** Fires for every series that the expression returns, as a Prometheus rule does. */
export const promqlCondition = (expr: string): RuleCondition => condition({ kind: 'promql', expr }, 'any', 0)

/** Each change is an alert of its own, so that a second edit of the same object is reported too. */
export const eachChangeCondition = (where: ChangeSelector): RuleCondition =>
  condition(
    { kind: 'changes', where, windowMs: 5 * MINUTE_MS, by: ['resource', 'namespace', 'name', 'revision'] },
    '>',
    0,
  )

export const kindConditions: Readonly<Record<AlertMeasure['kind'], RuleCondition>> = {
  state: leaderChurnCondition,
  metric: condition(
    {
      kind: 'metric',
      metric: 'etcd_disk_wal_fsync_duration_seconds',
      where: [],
      agg: 'p99',
      windowMs: 5 * MINUTE_MS,
      across: 'each',
    },
    '>',
    0.5,
    10 * MINUTE_MS,
  ),
  changes: eachChangeCondition({ resources: ['configmaps'] }),
  promql: promqlCondition('increase(etcd_server_leader_changes_seen_total[1h]) > 3'),
  expression: condition(
    { kind: 'expression', expression: { op: 'latest', metric: 'up', where: [] } },
    '<',
    1,
    5 * MINUTE_MS,
  ),
}

const ruleFunctions = ['last', 'avg', 'min', 'max', 'rate', 'p50', 'p90', 'p99'] as const

/** Converts a chart's query to a condition per member. The user then sets the threshold in the rule's preview. */
export function metricCondition(metric: string, chartAgg: string | null, match: string | null): RuleCondition {
  const where = (match?.split(',') ?? []).map((filter) => {
    const [name = '', value = ''] = filter.split('=')
    return { name, op: value.includes('|') ? ('=~' as const) : ('=' as const), value }
  })
  const agg = chartAgg === 'sum' ? 'increase' : (ruleFunctions.find((one) => one === chartAgg) ?? 'last')
  const grouping =
    agg === 'rate' || agg === 'increase' ? { across: 'sum' as const, by: ['member'] } : { across: 'each' as const }
  const measure = { kind: 'metric', metric, where, agg, windowMs: 5 * MINUTE_MS, ...grouping } as const
  return agg === 'min' ? condition(measure, '<', 1, 5 * MINUTE_MS) : condition(measure, '>', 0, 5 * MINUTE_MS)
}

/** The starting points for a new rule. The `for` URL parameter selects one by `id`, and the first is the default. */
export const templates = [
  {
    id: 'leader-changes',
    title: 'Leader churn',
    hint: 'The leader of etcd or of an application changes too often.',
    condition: kindConditions.state,
  },
  { id: 'slow-disk', title: 'Slow disk', hint: 'WAL fsync latency is high.', condition: kindConditions.metric },
  {
    id: 'database-full',
    title: 'Database filling up',
    hint: 'The quota will be reached soon.',
    condition: stateCondition('quota-hours-left'),
  },
  {
    id: 'configuration',
    title: 'ConfigMap changed',
    hint: 'A ConfigMap was written.',
    condition: kindConditions.changes,
  },
  {
    id: 'image',
    title: 'Image changed',
    hint: 'A Deployment, StatefulSet or DaemonSet has a new image.',
    condition: eachChangeCondition({
      resources: ['deployments', 'statefulsets', 'daemonsets'],
      ops: ['update'],
      significances: ['spec'],
      path: 'spec.template.spec.*[*].image',
    }),
  },
  {
    id: 'people',
    title: 'Changed by a person',
    hint: 'Someone created, edited, scaled or deleted an object.',
    condition: eachChangeCondition({ people: true, significances: [...significancesOfPeople] }),
  },
  {
    // Without Kubernetes, no write has an author, so this takes the place of the templates above.
    id: 'key-edited',
    title: 'Key edited',
    hint: 'A key was created, changed or deleted. Sessions and marked prefixes do not count.',
    condition: eachChangeCondition({ significances: ['spec', 'metadata'] }),
  },
  {
    id: 'workload',
    title: 'Workload not converged',
    hint: 'Actual state differs from desired.',
    condition: stateCondition('workload-unconverged-seconds'),
  },
  {
    id: 'certificate',
    title: 'Certificate expiring',
    hint: 'A certificate needs renewal.',
    condition: stateCondition('certificate-days-left'),
  },
] as const

/** The states of the leader churn template: for etcd and for applications, with and without planned changes. */
export const churnStates = {
  etcd: { all: 'leader-changes', unplanned: 'unplanned-leader-changes' },
  applications: { all: 'application-leader-changes', unplanned: 'unplanned-application-leader-changes' },
} as const

export const churnOf = (measure: AlertMeasure) =>
  Object.values(churnStates).find(
    ({ all, unplanned }) => measure.kind === 'state' && (measure.state === all || measure.state === unplanned),
  )

const kubernetesStates =
  /^(workload|problem|rollout|deletion|writers?|node|secrets?|outside|rbac|audit|requests|sessions)-/

/** Whether a measure can have a value only in a Kubernetes cluster. */
export function needsKubernetes(node: AlertMeasure | AlertExpression): boolean {
  if ('expression' in node) return needsKubernetes(node.expression)
  if ('state' in node) return kubernetesStates.test(node.state)
  if ('of' in node) return needsKubernetes(node.of)
  if ('left' in node) return needsKubernetes(node.left)
  if ('where' in node && 'people' in node.where) return node.where.people === true
  const resources = 'where' in node && 'resources' in node.where ? node.where.resources : []
  return resources?.some((one) => one === 'configmaps' || one === 'deployments') ?? false
}

function subjectOf(measure: AlertMeasure): string | undefined {
  if (measure.kind === 'state') return churnOf(measure) ? 'leader-changes' : measure.state
  if (measure.kind === 'changes') {
    const { people, resources, significances } = measure.where
    return people ? 'people' : (resources ?? significances)?.join()
  }
  return measure.kind === 'metric' ? measure.metric : undefined
}

/** Finds the template that measures the same thing, regardless of the window and the thresholds. */
export const templateOf = (measure: AlertMeasure) =>
  templates.find((template) => subjectOf(template.condition.measure) === subjectOf(measure))
