import { expect, it } from 'vitest'
import { conditionsOf } from '@/lib/kubernetes/decode/fields'
import { podStateOf } from '@/lib/kubernetes/kinds/podState'

const created = '2026-11-22T12:00:00Z'
const createdMs = Date.parse(created)
const podWith = (status: object, metadata: object = {}) => ({
  metadata: { creationTimestamp: created, ...metadata },
  status,
})
const container = (state: object, more: object = {}) => ({
  name: 'app',
  image: 'app:1',
  ready: false,
  restartCount: 0,
  state,
  ...more,
})
const unready = {
  type: 'Ready',
  status: 'False',
  reason: 'ContainersNotReady',
  lastTransitionTime: '2026-11-22T12:10:00Z',
}
const waitingPod = (reason: string, more: object = {}) =>
  podWith({ phase: 'Pending', containerStatuses: [container({ waiting: { reason } }, more)] })

it.each<[string, object, string, string | null, string | null]>([
  ['it is new', podWith({ phase: 'Pending' }), 'pending', null, 'PodsNotReady'],
  [
    'it is unschedulable',
    podWith({
      phase: 'Pending',
      conditions: [{ type: 'PodScheduled', status: 'False', reason: 'Unschedulable', message: '0/3 nodes' }],
    }),
    'pending',
    'Unschedulable',
    'PodsUnschedulable',
  ],
  ['its containers are starting', waitingPod('ContainerCreating'), 'pending', 'ContainerCreating', 'PodsNotReady'],
  ['its image cannot be pulled', waitingPod('ImagePullBackOff'), 'waiting', 'ImagePullBackOff', 'PodsImage'],
  ['its image name is invalid', waitingPod('InvalidImageName'), 'waiting', 'InvalidImageName', 'PodsImage'],
  [
    'its configuration is missing',
    waitingPod('CreateContainerConfigError'),
    'waiting',
    'CreateContainerConfigError',
    'PodsNotReady',
  ],
  ['it crashes', waitingPod('CrashLoopBackOff'), 'waiting', 'CrashLoopBackOff', 'PodsCrashing'],
  [
    'an init container crashes',
    podWith({ phase: 'Pending', initContainerStatuses: [container({ waiting: { reason: 'CrashLoopBackOff' } })] }),
    'waiting',
    'CrashLoopBackOff',
    'PodsCrashing',
  ],
  [
    'it runs and is not ready',
    podWith({ phase: 'Running', conditions: [unready], containerStatuses: [container({ running: {} })] }),
    'notReady',
    'ContainersNotReady',
    'PodsNotReady',
  ],
  [
    'a container was killed',
    podWith({
      phase: 'Running',
      conditions: [unready],
      containerStatuses: [container({ terminated: { reason: 'OOMKilled', exitCode: 137 } })],
    }),
    'notReady',
    'OOMKilled',
    'PodsNotReady',
  ],
  [
    'a container has exited successfully',
    podWith({
      phase: 'Running',
      conditions: [unready],
      containerStatuses: [container({ terminated: { reason: 'Completed', exitCode: 0 } })],
    }),
    'notReady',
    'ContainersNotReady',
    'PodsNotReady',
  ],
  [
    'it is ready',
    podWith({ phase: 'Running', conditions: [{ ...unready, status: 'True', reason: '' }] }),
    'ready',
    null,
    null,
  ],
  ['it has succeeded', podWith({ phase: 'Succeeded' }), 'succeeded', null, null],
  [
    'it was evicted',
    podWith({ phase: 'Failed', reason: 'Evicted', message: 'low on memory' }),
    'failed',
    'Evicted',
    'PodsFailed',
  ],
  [
    'it failed',
    podWith({ phase: 'Failed', containerStatuses: [container({ terminated: { reason: 'Error', exitCode: 3 } })] }),
    'failed',
    'Error',
    'PodsFailed',
  ],
  [
    'it is being deleted, regardless of its phase',
    podWith({ phase: 'Failed' }, { deletionTimestamp: created }),
    'terminating',
    null,
    'PodsTerminating',
  ],
  ['its node is lost', podWith({ phase: 'Unknown', reason: 'NodeLost' }), 'unknown', 'NodeLost', null],
  ['it has no status', podWith({}), 'unknown', null, null],
])('derives the state of a Pod when %s', (_, pod, phase, reason, problem) => {
  const state = podStateOf({ ...pod }, conditionsOf({ ...pod }) ?? [])
  expect([state.phase, state.reason, state.problem?.kind ?? null]).toEqual([phase, reason, problem])
})

it.each<[string, object, number | null]>([
  [
    'a Pod without a node: 15 s after its creation',
    podWith({ phase: 'Pending', conditions: [{ type: 'PodScheduled', status: 'False', reason: 'Unschedulable' }] }),
    createdMs + 15_000,
  ],
  ['a Pod that does not start: 5 min after its creation', waitingPod('ContainerCreating'), createdMs + 300_000],
  [
    'a Pod that is not ready: a minute after it became unready',
    podWith({ phase: 'Running', conditions: [unready] }),
    Date.parse('2026-11-22T12:11:00Z'),
  ],
  ['a Pod that crashes: immediately', waitingPod('CrashLoopBackOff'), null],
])('sets the time from which the problem counts for %s', (_, pod, fromMs) => {
  expect(podStateOf({ ...pod }, conditionsOf({ ...pod }) ?? []).problem?.fromMs).toBe(fromMs)
})

it('reports the crash details and the total restarts of all containers', () => {
  const crashed = { lastState: { terminated: { reason: 'OOMKilled', exitCode: 137 } }, restartCount: 4 }
  const pod = podWith({
    phase: 'Running',
    containerStatuses: [
      container({ waiting: { reason: 'CrashLoopBackOff' } }, crashed),
      container({ running: {} }, { name: 'side', restartCount: 2 }),
    ],
  })
  const { problem, restarts } = podStateOf(pod, [])
  expect(problem?.detail).toBe('container app, OOMKilled, exit code 137')
  expect(restarts).toBe(6)
})

it.each([
  ['Never', 'Always', 'PodsCrashing'],
  ['Always', 'OnFailure', 'PodsNotReady'],
])("lets a container's restart policy override %s with %s when it exits with 0", (restartPolicy, own, problem) => {
  const run = { exitCode: 0, startedAt: '2026-11-22T12:10:00Z', finishedAt: '2026-11-22T12:10:01Z' }
  const status = container({ terminated: run }, { restartCount: 3, lastState: { terminated: run } })
  const pod = {
    ...podWith({ phase: 'Running', conditions: [unready], containerStatuses: [status] }),
    spec: { restartPolicy, containers: [{ name: 'app', restartPolicy: own }] },
  }
  expect(podStateOf(pod, conditionsOf(pod) ?? []).problem?.kind).toBe(problem)
})
