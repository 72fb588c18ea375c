import { describe, expect, it } from 'vitest'
import { statusOf } from '@/lib/kubernetes/kinds/statusOf'

/**
 * Tests each kstatus rule on both sides of its boundary. The reasons come from
 * https://github.com/kubernetes-sigs/cli-utils/tree/master/pkg/kstatus.
 */

const nowMs = Date.parse('2026-11-22T12:00:00Z')
const secondsAgo = (seconds: number) => new Date(nowMs - seconds * 1000).toISOString().replace('.000Z', 'Z')

type Parts = { metadata?: object; spec?: unknown; status?: unknown }
const object = (apiVersion: string, kind: string, { metadata = {}, ...rest }: Parts = {}) => ({
  apiVersion,
  kind,
  metadata: { name: 'a', namespace: 'b', ...metadata },
  ...rest,
})
const condition = (type: string, status: string, reason = '', message = '') => ({ type, status, reason, message })
const statusText = (parts: Record<string, unknown>) => {
  const { status, reason } = statusOf(parts, nowMs)
  return reason === null ? status : `${status} ${reason}`
}
type Rows = readonly (readonly [what: string, expected: string, object: Record<string, unknown>])[]

describe('the generic rules', () => {
  const any = (parts: Parts) => object('example.org/v1', 'Thing', parts)
  const rows: Rows = [
    [
      'a deletion timestamp takes precedence',
      'Terminating',
      any({
        metadata: { deletionTimestamp: secondsAgo(5), generation: 2 },
        status: { observedGeneration: 1, conditions: [condition('Stalled', 'True')] },
      }),
    ],
    ['an empty deletion timestamp is ignored', 'Current', any({ metadata: { deletionTimestamp: '' } })],
    [
      'generation ahead of observedGeneration',
      'InProgress LatestGenerationNotObserved',
      any({ metadata: { generation: 2 }, status: { observedGeneration: 1 } }),
    ],
    [
      'generation behind observedGeneration',
      'InProgress LatestGenerationNotObserved',
      any({ metadata: { generation: 1 }, status: { observedGeneration: 2 } }),
    ],
    ['equal generations', 'Current', any({ metadata: { generation: 2 }, status: { observedGeneration: 2 } })],
    ['no generation', 'Current', any({ status: { observedGeneration: 2 } })],
    ['no observedGeneration', 'Current', any({ metadata: { generation: 2 }, status: {} })],
    [
      'a fractional generation counts as absent',
      'Current',
      any({ metadata: { generation: 2.5 }, status: { observedGeneration: 1 } }),
    ],
    [
      'a string observedGeneration counts as absent',
      'Current',
      any({ metadata: { generation: 2 }, status: { observedGeneration: '1' } }),
    ],
    [
      'generation before Stalled',
      'InProgress LatestGenerationNotObserved',
      any({
        metadata: { generation: 2 },
        status: { observedGeneration: 1, conditions: [condition('Stalled', 'True', 'Bad')] },
      }),
    ],
    [
      'Reconciling=True',
      'InProgress Working',
      any({ status: { conditions: [condition('Reconciling', 'True', 'Working')] } }),
    ],
    [
      'Reconciling=True without a reason',
      'InProgress',
      any({ status: { conditions: [condition('Reconciling', 'True')] } }),
    ],
    ['Reconciling=False', 'Current', any({ status: { conditions: [condition('Reconciling', 'False', 'Done')] } })],
    ['Stalled=True', 'Failed Bad', any({ status: { conditions: [condition('Stalled', 'True', 'Bad')] } })],
    ['Stalled=Unknown', 'Current', any({ status: { conditions: [condition('Stalled', 'Unknown', 'Bad')] } })],
    [
      'the first of the two decides: Reconciling',
      'InProgress A',
      any({ status: { conditions: [condition('Reconciling', 'True', 'A'), condition('Stalled', 'True', 'B')] } }),
    ],
    [
      'the first of the two decides: Stalled',
      'Failed B',
      any({ status: { conditions: [condition('Stalled', 'True', 'B'), condition('Reconciling', 'True', 'A')] } }),
    ],
    [
      'standard conditions precede the rule of a kind',
      'Failed B',
      object('v1', 'ConfigMap', { status: { conditions: [condition('Stalled', 'True', 'B')] } }),
    ],
  ]
  it.each(rows)('%s: %s', (_, expected, given) => expect(statusText(given)).toBe(expected))
})

describe('kinds without a rule, custom resources included', () => {
  const any = (conditions: unknown) => object('db.acme.example/v1', 'Database', { status: { conditions } })
  const rows: Rows = [
    ['nothing at all', 'Current', object('db.acme.example/v1', 'Database')],
    ['no metadata either', 'Current', { apiVersion: 'v1', kind: 'Odd' }],
    ['no kind', 'Current', {}],
    ['Ready=True', 'Current', any([condition('Ready', 'True')])],
    ['Ready=False', 'InProgress Waiting', any([condition('Ready', 'False', 'Waiting')])],
    ['Ready=Unknown', 'InProgress Lost', any([condition('Ready', 'Unknown', 'Lost')])],
    ['an invalid Ready status is ignored', 'Current', any([condition('Ready', 'Maybe', 'Lost')])],
    ['other conditions are ignored', 'Current', any([condition('Healthy', 'False', 'Sick')])],
    [
      'a Node that is not ready',
      'InProgress KubeletNotReady',
      object('v1', 'Node', { status: { conditions: [condition('Ready', 'False', 'KubeletNotReady')] } }),
    ],
    [
      'a built-in kind name in another group gets no built-in rule',
      'Current',
      object('example.org/v1', 'Deployment', { spec: { replicas: 3 } }),
    ],
  ]
  it.each(rows)('%s: %s', (_, expected, given) => expect(statusText(given)).toBe(expected))
})

describe('Deployment', () => {
  const allReady = { replicas: 3, updatedReplicas: 3, readyReplicas: 3, availableReplicas: 3 }
  const good = [condition('Progressing', 'True', 'NewReplicaSetAvailable'), condition('Available', 'True')]
  const build = (
    status: object,
    spec: object = { replicas: 3, progressDeadlineSeconds: 600 },
    conditions: unknown = good,
  ) => object('apps/v1', 'Deployment', { spec, status: { ...allReady, ...status, conditions } })
  const one = { replicas: 1, updatedReplicas: 1, readyReplicas: 1, availableReplicas: 1 }
  const rows: Rows = [
    ['fully available', 'Current', build({})],
    [
      'the old group has the same rule',
      'InProgress LessReplicas',
      object('extensions/v1beta1', 'Deployment', { spec: { replicas: 1 }, status: {} }),
    ],
    [
      'deadline exceeded comes before every number',
      'Failed ProgressDeadlineExceeded',
      build({}, { replicas: 3 }, [condition('Progressing', 'False', 'ProgressDeadlineExceeded'), ...good]),
    ],
    [
      'the deadline reason is ignored on other conditions',
      'Current',
      build({}, undefined, [...good, condition('Other', 'False', 'ProgressDeadlineExceeded')]),
    ],
    ['fewer replicas', 'InProgress LessReplicas', build({ replicas: 2 })],
    ['no status at all', 'InProgress LessReplicas', object('apps/v1', 'Deployment', { spec: { replicas: 1 } })],
    ['fewer updated', 'InProgress LessUpdated', build({ updatedReplicas: 2 })],
    ['more replicas than wanted', 'InProgress ExtraPods', build({ replicas: 4 })],
    ['fewer available than updated', 'InProgress LessAvailable', build({ availableReplicas: 2 })],
    ['fewer ready than wanted', 'InProgress LessReady', build({ readyReplicas: 2 })],
    ['replicas before updated', 'InProgress LessReplicas', build({ replicas: 2, updatedReplicas: 1 })],
    ['updated before extra', 'InProgress LessUpdated', build({ replicas: 4, updatedReplicas: 1 })],
    ['extra before available', 'InProgress ExtraPods', build({ replicas: 4, availableReplicas: 1 })],
    ['available before ready', 'InProgress LessAvailable', build({ availableReplicas: 1, readyReplicas: 1 })],
    [
      'the new ReplicaSet is not there yet',
      'InProgress ReplicaSetNotAvailable',
      build({}, undefined, [condition('Progressing', 'True', 'ReplicaSetUpdated'), condition('Available', 'True')]),
    ],
    [
      'Progressing=False with the right reason is not enough',
      'InProgress ReplicaSetNotAvailable',
      build({}, undefined, [
        condition('Progressing', 'False', 'NewReplicaSetAvailable'),
        condition('Available', 'True'),
      ]),
    ],
    [
      'Progressing is not required without a deadline',
      'Current',
      build({}, { replicas: 3 }, [condition('Available', 'True')]),
    ],
    [
      'the maximum int32 means no deadline',
      'Current',
      build({}, { replicas: 3, progressDeadlineSeconds: 2_147_483_647 }, [condition('Available', 'True')]),
    ],
    [
      'the maximum int32 minus one is a deadline',
      'InProgress ReplicaSetNotAvailable',
      build({}, { replicas: 3, progressDeadlineSeconds: 2_147_483_646 }, [condition('Available', 'True')]),
    ],
    [
      'not available',
      'InProgress DeploymentNotAvailable',
      build({}, undefined, [
        condition('Progressing', 'True', 'NewReplicaSetAvailable'),
        condition('Available', 'False'),
      ]),
    ],
    [
      'no condition Available',
      'InProgress DeploymentNotAvailable',
      build({}, undefined, [condition('Progressing', 'True', 'NewReplicaSetAvailable')]),
    ],
    ['replicas default to one', 'Current', build(one, { progressDeadlineSeconds: 600 })],
    ['fractional replicas default to one', 'Current', build(one, { replicas: 64.02, progressDeadlineSeconds: 600 })],
    ['a status number with a fraction counts as zero', 'InProgress LessReplicas', build({ replicas: 3.5 })],
    [
      'scaled to zero',
      'Current',
      build(
        { replicas: 0, updatedReplicas: 0, readyReplicas: 0, availableReplicas: 0 },
        { replicas: 0, progressDeadlineSeconds: 600 },
      ),
    ],
  ]
  it.each(rows)('%s: %s', (_, expected, given) => expect(statusText(given)).toBe(expected))
})

describe('StatefulSet', () => {
  const allReady = {
    replicas: 3,
    readyReplicas: 3,
    currentReplicas: 3,
    updatedReplicas: 3,
    currentRevision: 'r1',
    updateRevision: 'r1',
  }
  const build = (status: object, spec: object = {}) =>
    object('apps/v1', 'StatefulSet', { spec: { replicas: 3, ...spec }, status: { ...allReady, ...status } })
  const partition = (value: unknown) => ({
    updateStrategy: { type: 'RollingUpdate', rollingUpdate: { partition: value } },
  })
  const rows: Rows = [
    ['fully available', 'Current', build({})],
    [
      'OnDelete is Current whatever the numbers',
      'Current',
      build({ replicas: 0, readyReplicas: 0 }, { updateStrategy: { type: 'OnDelete' } }),
    ],
    ['fewer replicas', 'InProgress LessReplicas', build({ replicas: 2 })],
    ['fewer ready', 'InProgress LessReady', build({ readyReplicas: 2 })],
    ['more replicas', 'InProgress ExtraPods', build({ replicas: 4 })],
    ['replicas before ready', 'InProgress LessReplicas', build({ replicas: 2, readyReplicas: 1 })],
    ['ready before extra', 'InProgress LessReady', build({ replicas: 4, readyReplicas: 2 })],
    ['a partition still to be updated', 'InProgress PartitionRollout', build({ updatedReplicas: 0 }, partition(2))],
    ['a partition just reached', 'Current', build({ updatedReplicas: 1, currentRevision: 'r0' }, partition(2))],
    [
      'a partition above the replica count needs no updates',
      'Current',
      build({ updatedReplicas: 0, currentReplicas: 0, currentRevision: 'r0' }, partition(4)),
    ],
    ['partition zero needs all updates', 'InProgress PartitionRollout', build({ updatedReplicas: 2 }, partition(0))],
    ['partition -1 is ignored', 'InProgress RevisionMismatch', build({ currentRevision: 'r0' }, partition(-1))],
    [
      'a fractional partition is ignored',
      'InProgress RevisionMismatch',
      build({ currentRevision: 'r0' }, partition(1.5)),
    ],
    ['fewer of the current revision', 'InProgress LessCurrent', build({ currentReplicas: 2 })],
    ['two revisions', 'InProgress RevisionMismatch', build({ updateRevision: 'r2' })],
    ['absent revisions are equal', 'Current', build({ currentRevision: undefined, updateRevision: undefined })],
    ['current before revisions', 'InProgress LessCurrent', build({ currentReplicas: 2, updateRevision: 'r2' })],
    [
      'replicas default to one',
      'Current',
      build({ ...allReady, replicas: 1, readyReplicas: 1, currentReplicas: 1 }, { replicas: undefined }),
    ],
  ]
  it.each(rows)('%s: %s', (_, expected, given) => expect(statusText(given)).toBe(expected))
})

describe('DaemonSet', () => {
  const allReady = {
    desiredNumberScheduled: 3,
    currentNumberScheduled: 3,
    updatedNumberScheduled: 3,
    numberAvailable: 3,
    numberReady: 3,
    observedGeneration: 4,
  }
  const build = (status: object, metadata: object = { generation: 4 }) =>
    object('apps/v1', 'DaemonSet', { metadata, status: { ...allReady, ...status } })
  const rows: Rows = [
    ['fully available', 'Current', build({})],
    ['no generation', 'InProgress NoGeneration', build({}, {})],
    ['no observedGeneration', 'InProgress NoObservedGeneration', build({ observedGeneration: undefined })],
    ['no desired number', 'InProgress NoDesiredNumber', build({ desiredNumberScheduled: undefined })],
    ['a desired number with a fraction', 'InProgress NoDesiredNumber', build({ desiredNumberScheduled: 2.5 })],
    ['a desired number of minus one', 'InProgress NoDesiredNumber', build({ desiredNumberScheduled: -1 })],
    [
      'no node to run on',
      'Current',
      build({
        desiredNumberScheduled: 0,
        currentNumberScheduled: 0,
        updatedNumberScheduled: 0,
        numberAvailable: 0,
        numberReady: 0,
      }),
    ],
    ['fewer scheduled', 'InProgress LessCurrent', build({ currentNumberScheduled: 2 })],
    ['fewer updated', 'InProgress LessUpdated', build({ updatedNumberScheduled: 2 })],
    ['fewer available', 'InProgress LessAvailable', build({ numberAvailable: 2 })],
    ['fewer ready', 'InProgress LessReady', build({ numberReady: 2 })],
    [
      'scheduled before updated',
      'InProgress LessCurrent',
      build({ currentNumberScheduled: 2, updatedNumberScheduled: 1 }),
    ],
    ['updated before available', 'InProgress LessUpdated', build({ updatedNumberScheduled: 2, numberAvailable: 1 })],
    ['available before ready', 'InProgress LessAvailable', build({ numberAvailable: 2, numberReady: 1 })],
  ]
  it.each(rows)('%s: %s', (_, expected, given) => expect(statusText(given)).toBe(expected))
})

describe('ReplicaSet', () => {
  const allReady = { replicas: 2, fullyLabeledReplicas: 2, availableReplicas: 2, readyReplicas: 2 }
  const build = (status: object, spec: object = { replicas: 2 }) =>
    object('apps/v1', 'ReplicaSet', { spec, status: { ...allReady, ...status } })
  const rows: Rows = [
    ['fully available', 'Current', build({})],
    [
      'ReplicaFailure comes before every number',
      'InProgress ReplicaFailure',
      build({ conditions: [condition('ReplicaFailure', 'True', 'FailedCreate')] }),
    ],
    ['ReplicaFailure=False', 'Current', build({ conditions: [condition('ReplicaFailure', 'False')] })],
    ['fewer labelled', 'InProgress LessLabelled', build({ fullyLabeledReplicas: 1 })],
    ['fewer available', 'InProgress LessAvailable', build({ availableReplicas: 1 })],
    ['fewer ready', 'InProgress LessReady', build({ readyReplicas: 1 })],
    ['more replicas', 'InProgress ExtraPods', build({ replicas: 3 })],
    ['labelled before available', 'InProgress LessLabelled', build({ fullyLabeledReplicas: 1, availableReplicas: 1 })],
    ['available before ready', 'InProgress LessAvailable', build({ availableReplicas: 1, readyReplicas: 1 })],
    ['ready before extra', 'InProgress LessReady', build({ readyReplicas: 1, replicas: 3 })],
    [
      'replicas default to one',
      'Current',
      build({ replicas: 1, fullyLabeledReplicas: 1, availableReplicas: 1, readyReplicas: 1 }, {}),
    ],
  ]
  it.each(rows)('%s: %s', (_, expected, given) => expect(statusText(given)).toBe(expected))
})

describe('Pod', () => {
  const build = (status: object, createdSecondsAgo = 60) =>
    object('v1', 'Pod', { metadata: { creationTimestamp: secondsAgo(createdSecondsAgo) }, status })
  const unschedulable = { phase: 'Pending', conditions: [condition('PodScheduled', 'False', 'Unschedulable')] }
  const waiting = (reason: string) => ({
    phase: 'Running',
    containerStatuses: [{ name: 'app', state: { waiting: { reason } } }],
  })
  const rows: Rows = [
    ['Succeeded', 'Current', build({ phase: 'Succeeded' })],
    ['Failed has completed', 'Current', build({ phase: 'Failed' })],
    ['Running and ready', 'Current', build({ phase: 'Running', conditions: [condition('Ready', 'True')] })],
    [
      'ready wins over a crashing container',
      'Current',
      build({ ...waiting('CrashLoopBackOff'), conditions: [condition('Ready', 'True')] }),
    ],
    ['a container crashes', 'Failed ContainerCrashLooping', build(waiting('CrashLoopBackOff'))],
    ['a container waits for another reason', 'InProgress PodRunningNotReady', build(waiting('ImagePullBackOff'))],
    [
      'Running and not ready',
      'InProgress PodRunningNotReady',
      build({ phase: 'Running', conditions: [condition('Ready', 'False')] }),
    ],
    ['unschedulable at 14.999 s', 'InProgress PodNotScheduled', build(unschedulable, 14.999)],
    ['unschedulable at 15 s', 'Failed PodUnschedulable', build(unschedulable, 15)],
    ['unschedulable at 16 s', 'Failed PodUnschedulable', build(unschedulable, 16)],
    [
      'not scheduled for another reason',
      'InProgress PodPending',
      build({ phase: 'Pending', conditions: [condition('PodScheduled', 'False', 'SchedulerError')] }),
    ],
    [
      'scheduled and pending',
      'InProgress PodPending',
      build({ phase: 'Pending', conditions: [condition('PodScheduled', 'True')] }),
    ],
    ['pending without conditions', 'InProgress PodPending', build({ phase: 'Pending' })],
    ['no phase', 'InProgress PodNotObserved', build({})],
    ['an unknown phase is an error', 'Unknown UnknownPhase', build({ phase: 'Dreaming' })],
  ]
  it.each(rows)('%s: %s', (_, expected, given) => expect(statusText(given)).toBe(expected))
})

describe('Job', () => {
  const build = (status: object, spec: object = {}) => object('batch/v1', 'Job', { spec, status })
  const started = { startTime: secondsAgo(60) }
  const rows: Rows = [
    ['Complete', 'Current', build({ ...started, conditions: [condition('Complete', 'True')] })],
    [
      'Failed',
      'Failed JobFailed',
      build({ ...started, conditions: [condition('Failed', 'True', 'BackoffLimitExceeded')] }),
    ],
    [
      'the first of the two decides',
      'Current',
      build({ conditions: [condition('Complete', 'True'), condition('Failed', 'True')] }),
    ],
    [
      'the first of the two decides, the other way',
      'Failed JobFailed',
      build({ conditions: [condition('Failed', 'True'), condition('Complete', 'True')] }),
    ],
    ['Complete=False is ignored', 'InProgress JobNotStarted', build({ conditions: [condition('Complete', 'False')] })],
    ['suspended on purpose', 'Current', build({ conditions: [condition('Suspended', 'True')] }, { suspend: true })],
    ['suspended against its spec', 'InProgress JobNotStarted', build({ conditions: [condition('Suspended', 'True')] })],
    ['not started', 'InProgress JobNotStarted', build({})],
    ['an empty start time', 'InProgress JobNotStarted', build({ startTime: '' })],
    ['running', 'Current', build({ ...started, active: 1 })],
  ]
  it.each(rows)('%s: %s', (_, expected, given) => expect(statusText(given)).toBe(expected))
})

describe('the other kinds', () => {
  const claim = (status: object) => object('v1', 'PersistentVolumeClaim', { status })
  const service = (spec: object) => object('v1', 'Service', { spec })
  const definition = (...conditions: object[]) =>
    object('apiextensions.k8s.io/v1', 'CustomResourceDefinition', { status: { conditions } })
  const notReady = { status: { conditions: [condition('Ready', 'False', 'No')] } }
  const late = { metadata: { generation: 2 }, status: { observedGeneration: 1 } }
  const rows: Rows = [
    ['a bound claim', 'Current', claim({ phase: 'Bound' })],
    ['a pending claim', 'InProgress NotBound', claim({ phase: 'Pending' })],
    ['a claim without a phase', 'InProgress NotBound', claim({})],
    ['a Service', 'Current', service({ type: 'ClusterIP' })],
    ['a load balancer with a cluster IP', 'Current', service({ type: 'LoadBalancer', clusterIP: '10.0.0.1' })],
    ['a load balancer without one', 'InProgress NoIPAssigned', service({ type: 'LoadBalancer' })],
    ['a load balancer with an empty one', 'InProgress NoIPAssigned', service({ type: 'LoadBalancer', clusterIP: '' })],
    [
      'a definition that is established',
      'Current',
      definition(condition('NamesAccepted', 'True'), condition('Established', 'True')),
    ],
    ['its names are rejected', 'Failed Conflict', definition(condition('NamesAccepted', 'False', 'Conflict'))],
    [
      'it is being installed',
      'InProgress Installing',
      definition(condition('NamesAccepted', 'True'), condition('Established', 'False', 'Installing')),
    ],
    ['it cannot be installed', 'Failed Broken', definition(condition('Established', 'False', 'Broken'))],
    ['it has no conditions yet', 'InProgress Installing', definition()],
    ['a ConfigMap', 'Current', object('v1', 'ConfigMap', notReady)],
    ['a Secret', 'Current', object('v1', 'Secret', notReady)],
    ['a CronJob', 'Current', object('batch/v1', 'CronJob', notReady)],
    ['a PodDisruptionBudget', 'Current', object('policy/v1', 'PodDisruptionBudget', notReady)],
    [
      'a PodDisruptionBudget whose generation was not observed',
      'InProgress LatestGenerationNotObserved',
      object('policy/v1', 'PodDisruptionBudget', late),
    ],
    [
      'a CronJob whose generation was not observed',
      'InProgress LatestGenerationNotObserved',
      object('batch/v1', 'CronJob', late),
    ],
  ]
  it.each(rows)('%s: %s', (_, expected, given) => expect(statusText(given)).toBe(expected))
})

describe('a malformed object', () => {
  const rows: readonly [string, Record<string, unknown>][] = [
    ['metadata of text', { kind: 'Pod', apiVersion: 'v1', metadata: 'no' }],
    ['metadata of null', { kind: 'Pod', apiVersion: 'v1', metadata: null }],
    ['a deletion timestamp that is a number', object('v1', 'Pod', { metadata: { deletionTimestamp: 5 } })],
    ['a status of text', object('apps/v1', 'Deployment', { status: 'fine' })],
    ['conditions that are not a list', object('apps/v1', 'Deployment', { status: { conditions: {} } })],
    ['a condition of null', object('apps/v1', 'Deployment', { status: { conditions: [null] } })],
    [
      'a condition with a number as its status',
      object('v1', 'Thing', { status: { conditions: [{ type: 'Ready', status: 1 }] } }),
    ],
  ]
  it.each(rows)('is Unknown with a reason for %s', (_, given) => {
    const { status, reason, message } = statusOf(given, nowMs)
    expect([status, reason]).toEqual(['Unknown', 'Unreadable'])
    expect(message).toMatch(/^The object cannot be evaluated: /)
  })

  it.each<[string, Record<string, unknown>]>([
    ['negative replicas', object('apps/v1', 'Deployment', { spec: { replicas: -3 }, status: {} })],
    [
      'replicas outside the integer range',
      object('apps/v1', 'Deployment', { spec: { replicas: 1e300 }, status: { replicas: 1e300 } }),
    ],
    [
      'not a number',
      object('apps/v1', 'StatefulSet', { spec: { replicas: Number.NaN }, status: { replicas: Number.NaN } }),
    ],
    ['a status without a spec', object('apps/v1', 'Deployment', { status: { replicas: 2 } })],
    ['a spec of text', object('apps/v1', 'Deployment', { spec: 'three', status: {} })],
    ['lists where maps belong', object('v1', 'Pod', { spec: [], status: { phase: ['Running'] } })],
    [
      'containers of null',
      object('v1', 'Pod', { status: { phase: 'Running', containerStatuses: [null, 7, { state: [] }] } }),
    ],
  ])('gets a status despite %s', (_, given) => {
    expect(['Current', 'InProgress', 'Failed', 'Unknown']).toContain(statusOf(given, nowMs).status)
  })
})
