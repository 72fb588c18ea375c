/** Workloads and selectors, valid or not, for a comparison with kubectl. */

const templateOf = (name: string, restartPolicy = 'Always') => ({
  metadata: { labels: { pod: name } },
  spec: {
    restartPolicy,
    initContainers: [{ name: 'setup', image: `setup-${name}` }],
    containers: [{ name: 'main', image: `example.com/${name}:1` }],
  },
})

const deployment = (name: string, labels: object) => ({
  apiVersion: 'apps/v1',
  kind: 'Deployment',
  metadata: { name, namespace: 'teams', labels },
  spec: { replicas: 0, selector: { matchLabels: { pod: name } }, template: templateOf(name) },
})

export const labelledWorkloads = [
  deployment('api', { team: 'pay', rank: '10', 'app.kubernetes.io/name': 'api' }),
  deployment('db', { team: 'Pay', rank: '1.5', in: 'notin' }),
  deployment('web', { team: '', rank: '' }),
  deployment('bare', {}),
  {
    apiVersion: 'batch/v1',
    kind: 'CronJob',
    metadata: { name: 'report', namespace: 'teams', labels: { team: 'pay', rank: '2' } },
    spec: { schedule: '@daily', suspend: true, jobTemplate: { spec: { template: templateOf('report', 'Never') } } },
  },
]

export const selectors = [
  ...['team=pay', ' team == Pay ', 'team!=pay', 'team=', 'team', '! team', 'constructor', 'pod=api', ' '],
  ...['team in (pay, Pay),rank notin(2,3)', 'team in ()', 'team in (pay,)', 'in in (notin)', 'team=,rank'],
  ...['rank>1', 'rank<3', 'app.kubernetes.io/name=api', 'team=pay,team=Pay'],
  ...['team=pay,', '=pay', '!team=pay', 'team in pay', 'team in (pay', 'team=p*', 'team=pay rank=2', 'rank>x'],
  ...['rank>=1', 'rank>-1', 'Example.com/a', 'a/b/c', 'team IN (pay)', `team=${'a'.repeat(64)}`],
]
