import { storageErrorsMetric, storageLatencyMetric, storageObjectsMetric } from '../../contract'
import { limits } from '../../core/cluster/limits'
import {
  aggregated,
  type BuiltInRule,
  both,
  compared,
  divided,
  expression,
  latest,
  minute,
  number,
  rate,
  rule,
  stateMeasure,
} from './build'

/** Rules for clusters whose source is the API server. The database rules apply to those clusters too. */

const total = (metric: string, windowMs: number) => aggregated('sum', rate(metric, windowMs))
/** Requires errors in the last 2 minutes. Otherwise, one burst keeps the 5-minute rate high long enough to fire. */
const stillFailing = compared(total(storageErrorsMetric, 2 * minute), '>', number(0))
const failedShare = divided(total(storageErrorsMetric, 5 * minute), total(storageLatencyMetric, 5 * minute))

const contactProvider = 'If the load is normal, contact the provider or the team that runs the control plane.'

export const apiServerRules: readonly BuiltInRule[] = [
  rule(
    'StorageRequestsSlow',
    expression({
      op: 'quantile',
      quantile: 0.99,
      metric: storageLatencyMetric,
      where: [{ name: 'operation', op: '!~', value: 'list.*' }],
      windowMs: 5 * minute,
      by: [],
    }),
    '>',
    [['warning', 1, 10 * minute]],
    {
      summary: "{{ cluster }}: p99 latency of the API server's requests to etcd is {{ value }}",
      description: 'etcd responds slowly to reads and writes of single objects.',
      meaning: "The API server's requests to etcd are slow. Lists are ignored, because large ones are always slow.",
      impact: 'Controllers and kubectl slow down. A controller that cannot renew its Lease in time restarts.',
      diagnosis: ['Open Metrics to see which operations are slow, and Revisions to see which client writes the most.'],
      mitigation: ['Throttle or stop the client that causes the load.', contactProvider],
    },
  ),
  rule('StorageRequestsFailing', expression(both(failedShare, stillFailing)), '>', [['critical', 0.05, 5 * minute]], {
    summary: "{{ cluster }}: {{ value }} of the API server's requests to etcd are failing",
    description: 'etcd is unavailable, overloaded or full.',
    meaning: "Many of the API server's requests to etcd end with an error or a timeout.",
    impact: 'Requests to the API server fail, and controllers cannot make changes.',
    checksFirst: true,
    diagnosis: [
      'Open Metrics. If only `create` and `update` fail, compare the database size with the quota.',
      'Run `kubectl get --raw /readyz/etcd`.',
    ],
    mitigation: ['If the database is full, delete objects that are not needed.', contactProvider],
  }),
  rule('ResourceUnreadable', stateMeasure('resource-unreadable'), '>', [['warning', 0, 2 * minute]], {
    summary: '{{ cluster }}: cannot read {{ labels.resource }}: {{ labels.cause }}',
    description: 'The changes are not recorded. {{ labels.advice }}',
    meaning:
      'The API server serves other resources, but fails to list or watch this one. Resources that were recorded and have become forbidden share one alert.',
    impact:
      "Controllers, backups and garbage collection can stall. The history has a gap for this resource's keys only.",
    checksFirst: true,
    diagnosis: [
      'Run `etcdscope doctor` to see the cause and its fix.',
      'List the resource with kubectl to see the complete error.',
    ],
    mitigation: [
      'Repair the conversion webhook, restore the encryption key, or remove the damaged object from etcd. Recording resumes automatically.',
      'If the list takes longer than the cluster keeps a revision, record less of the resource with `scope`, or run etcdscope closer to the cluster.',
      'If resources are forbidden, restore the permissions, or accept the narrower role with `etcdscope accept-role`.',
    ],
  }),
  rule(
    'KubernetesWritesStopped',
    stateMeasure('kubernetes-silent-seconds'),
    '>=',
    // The restart of a single API server must not notify.
    [['warning', limits.writeSilenceSeconds.warning, minute]],
    {
      summary: '{{ cluster }}: no Kubernetes write has been recorded for {{ value }}',
      description: 'Not even a Lease is renewed, so the API servers may be down or unable to write.',
      meaning:
        'etcdscope can read the cluster, but the writes of Kubernetes have stopped. This includes the Lease renewals that it used to record.',
      impact: 'Controllers and kubelets probably cannot act. The recorded state of the workloads may be outdated.',
      diagnosis: [
        'Run `kubectl get --raw /readyz` against each API server.',
        'Read the logs of the API servers, and check that they can reach etcd and that its database is not full.',
      ],
      mitigation: ['Start the API servers, or repair their connection to etcd.'],
    },
  ),
  rule('TooManyObjects', expression(latest(storageObjectsMetric)), '>', [['warning', 200_000, 15 * minute]], {
    summary: '{{ cluster }}: etcd stores {{ value }} {{ labels.resource }}',
    description: 'So many objects fill the database and make each list request expensive.',
    meaning: 'One resource has very many objects. Usually, a controller creates them and nothing deletes them.',
    impact: 'The database grows toward its quota, and a list request can exhaust the memory of the API server.',
    diagnosis: ['Open Metrics to see when the growth began, and History to see which client creates the objects.'],
    mitigation: ['Stop the client, and delete the objects in batches. A ResourceQuota can limit their number.'],
  }),
]
