import { isoOf, pod, running, type TestObject } from './testObjects'

/** Pods whose problem begins or ends with time alone. `at` is the second in which they enter that state. */

const withMetadata = (object: TestObject, more: object): TestObject => ({
  ...object,
  metadata: { ...object.metadata, ...more },
})
const createdAt = (at: number, object: TestObject) => withMetadata(object, { creationTimestamp: isoOf(at) })

const terminating = (graceSeconds: number) => (name: string, owner: string, at: number) =>
  withMetadata(pod(name, owner, running(true, 0)), {
    deletionTimestamp: isoOf(at + graceSeconds),
    deletionGracePeriodSeconds: graceSeconds,
  })

export const podStates = {
  unschedulable: (name, owner, at) => {
    const condition = { type: 'PodScheduled', status: 'False', reason: 'Unschedulable', message: 'Insufficient cpu' }
    return createdAt(at, pod(name, owner, { phase: 'Pending', conditions: [condition] }, ''))
  },
  pending: (name, owner, at) => createdAt(at, pod(name, owner, { phase: 'Pending' })),
  notReady: (name, owner, at) => pod(name, owner, running(false, at)),
  stuck: terminating(30),
  draining: terminating(3_600),
  restarted: (name, owner, at) => {
    const lastState = { terminated: { exitCode: 1, startedAt: isoOf(at - 20), finishedAt: isoOf(at - 10) } }
    const state = { running: { startedAt: isoOf(at) } }
    const containerStatuses = [{ name: 'app', ready: true, restartCount: 3, state, lastState }]
    return pod(name, owner, { ...running(true, at), containerStatuses })
  },
  evicted: (name, owner, at) =>
    createdAt(at, pod(name, owner, { phase: 'Failed', reason: 'Evicted', message: 'The node was low on memory.' })),
} satisfies Record<string, (name: string, owner: string, at: number) => TestObject>
