// @module-tag slow

import { afterEach, describe, expect, it } from 'vitest'
import { endpoints } from '@/lib/contract'
import { deletions } from '@/lib/query/changes/deletions'
import { workload } from '@/lib/query/workloads/detail'
import { workloads } from '@/lib/query/workloads/list'
import type { ChangeInput } from '@/lib/store'
import { insightsAt } from '@/lib/store/interfaces/workloads'
import { openWorkloadDatabase, type WorkloadDatabase } from '../../support/history/workloadDatabase'
import { change, deployment, isoOf, pod, replicaSet, running, type TestObject, timeOf } from './testObjects'

/** Intended Kubernetes behaviour must not be reported as a problem, and real problems must show their root cause. */

let history: WorkloadDatabase | null = null
afterEach(async () => {
  await history?.close()
  history = null
})

const webSet = replicaSet('web-1', 'web')
const kubeObject = (kind: string, name: string, parts: object, metadata: object = {}): TestObject =>
  ({
    apiVersion: 'v1',
    kind,
    metadata: { name, namespace: 'shop', uid: `uid-${name}`, ...metadata },
    ...parts,
  }) as TestObject
const created = (revision: number, resource: string, object: TestObject) =>
  change(revision, resource, object, object.metadata.name, { op: 'create' })

async function insightsOf(changes: readonly ChangeInput[], name = 'web', role: 'workload' | 'service' = 'workload') {
  history = await openWorkloadDatabase()
  await history.append(changes)
  await history.derive()
  const last = Number(changes.at(-1)?.revision)
  const rows = await history.reader.trackedAt(history.cluster, 1, BigInt(last), role)
  const row = rows.find((one) => one.name === name)
  return { row, insights: insightsAt(row?.step.insights ?? [], timeOf(last)).map(({ kind, detail }) => [kind, detail]) }
}

/** Returns the message and insights of the first listed workload. */
async function messagesAt(revision: number, changes: readonly ChangeInput[]) {
  await insightsOf(changes)
  if (history === null) throw new Error('nothing is recorded')
  const input = { cluster: 'prod', ...endpoints.workloads.query.parse({ at: String(revision) }) }
  const { items } = await workloads({ reader: history.reader, nowMs: timeOf(revision), version: 'test' }, input)
  return items.map(({ message, insights }) => [message, ...insights.map((one) => one.message)])[0]
}

describe('a workload', () => {
  it('reports that a webhook rejects its pods', async () => {
    const refused = deployment('web', { generation: 1, replicas: 0, ready: 0 })
    const message = 'Internal error occurred: failed calling webhook "validate.acme.example"'
    const status = refused.status as { conditions: object[] }
    status.conditions.push({ type: 'ReplicaFailure', status: 'True', reason: 'FailedCreate', message })
    ;(refused.spec as { replicas: number }).replicas = 3
    const { insights } = await insightsOf([created(1, 'deployments', refused)])
    expect(insights).toEqual([['PodsRefused', message]])
  })

  describe('a workload without a ReplicaFailure condition', () => {
    const refusal = 'create Pod db-0 in StatefulSet db failed error: admission webhook "policy.example" denied it'
    const statefulSet = kubeObject('StatefulSet', 'db', { apiVersion: 'apps/v1', spec: { replicas: 3 }, status: {} })
    const event = (revision: number, reason: string, about = 'StatefulSet', message = refusal) =>
      created(
        revision,
        'events',
        kubeObject('Event', `db.${revision}`, {
          reason,
          message,
          lastTimestamp: isoOf(revision),
          involvedObject: { kind: about, namespace: 'shop', name: 'db' },
        }),
      )
    const counted = ['Replicas: 0/3']

    it.each<[string, ChangeInput[], unknown[]]>([
      [
        'reports why the latest attempt failed',
        [event(3, 'FailedCreate')],
        [refusal, `Its pods cannot be created: ${refusal}`],
      ],
      [
        'ignores a failure that was followed by a success',
        [event(3, 'FailedCreate'), event(4, 'SuccessfulCreate')],
        counted,
      ],
      ['ignores another kind with the same name', [event(3, 'FailedCreate', 'Service')], counted],
      ['ignores old failures', [event(3, 'FailedCreate'), event(3_700, 'Pulled')], counted],
    ])('%s', async (_what, events, expected) => {
      const last = Number(events.at(-1)?.revision)
      expect(await messagesAt(last, [created(1, 'statefulsets', statefulSet), ...events])).toEqual(expected)
    })
  })

  it('names the scheduling gate that its pods wait for', async () => {
    const gated = pod('web-1-a', 'web-1', {
      phase: 'Pending',
      conditions: [{ type: 'PodScheduled', status: 'False', reason: 'SchedulingGated' }],
    })
    Object.assign(gated.spec as object, { schedulingGates: [{ name: 'kueue.x-k8s.io/admission' }] })
    const up = deployment('web', { generation: 1, replicas: 1, ready: 0 })
    const { insights } = await insightsOf([
      created(1, 'deployments', up),
      created(2, 'replicasets', webSet),
      created(3, 'pods', gated),
    ])
    expect(insights).toEqual([['PodsGated', 'kueue.x-k8s.io/admission']])
  })

  it('ignores a mistyped image in an ephemeral debug container', async () => {
    const debugged = pod('web-1-a', 'web-1', {
      ...running(true, 1),
      ephemeralContainerStatuses: [
        { name: 'debugger', image: 'bosybox', state: { waiting: { reason: 'ErrImagePull' } } },
      ],
    })
    const { insights } = await insightsOf([
      created(1, 'deployments', deployment('web', { generation: 1, replicas: 1, ready: 1 })),
      created(2, 'replicasets', webSet),
      created(3, 'pods', debugged),
    ])
    expect(insights).toEqual([])
  })

  it.each([
    [true, []],
    [false, [['PodsFailed', 'Error, exit code 1']]],
  ])('reports failed pods only until its Job completes (completed: %s)', async (isDone, expected) => {
    const conditions = isDone ? [{ type: 'Complete', status: 'True', lastTransitionTime: isoOf(3) }] : []
    const job = kubeObject('Job', 'import', { spec: {}, status: { startTime: isoOf(1), conditions } })
    const owner = { apiVersion: 'batch/v1', kind: 'Job', name: 'import', uid: 'uid-import', controller: true }
    const terminated = { reason: 'Error', exitCode: 1 }
    const failed = kubeObject(
      'Pod',
      'import-a',
      { spec: {}, status: { phase: 'Failed', containerStatuses: [{ name: 'app', state: { terminated } }] } },
      { ownerReferences: [owner] },
    )
    const { insights } = await insightsOf([created(1, 'jobs', job), created(2, 'pods', failed)], 'import')
    expect(insights).toEqual(expected)
  })

  it('can be a static Pod, although a Node owns it', async () => {
    const owner = { apiVersion: 'v1', kind: 'Node', name: 'cp-1', uid: 'uid-cp-1', controller: true }
    const etcd = kubeObject('Pod', 'etcd-cp-1', { spec: {}, status: running(true, 1) }, { ownerReferences: [owner] })
    const node = kubeObject('Node', 'cp-1', { status: { conditions: [{ type: 'Ready', status: 'True' }] } })
    const { row } = await insightsOf([created(1, 'nodes', node), created(2, 'pods', etcd)], 'etcd-cp-1')
    expect(row?.step.status).toBe('Current')
  })
})

describe('a CronJob', () => {
  /** Runs every 15 minutes, so the first run is due 900 s after the start. */
  const cronJob = (spec: object, status: object, editedAt = 0) =>
    kubeObject(
      'CronJob',
      'report',
      { apiVersion: 'batch/v1', spec: { schedule: '*/15 * * * *', timeZone: 'Etc/UTC', ...spec }, status },
      {
        creationTimestamp: isoOf(0),
        managedFields: [
          { manager: 'kubectl', time: isoOf(editedAt) },
          { manager: 'kube-controller-manager', subresource: 'status', time: isoOf(3_000) },
        ],
      },
    )
  const ranAt = (second: number, more: object = {}) => ({
    lastScheduleTime: isoOf(second),
    lastSuccessfulTime: isoOf(second),
    ...more,
  })
  const messageAt = (revision: number, ...versions: (readonly [at: number, object: TestObject])[]) =>
    messagesAt(revision, [
      ...versions.map(([at, object]) => change(at, 'cronjobs', object, 'report', at === 1 ? { op: 'create' } : {})),
      created(revision, 'services', kubeObject('Service', 'x', { spec: {} })),
    ])
  const onTime = ['Resource is always ready']
  const forbidConcurrency = { concurrencyPolicy: 'Forbid', startingDeadlineSeconds: 60 }
  const late = (second: number) => [
    ...onTime,
    `A run is late: it should have started by ${isoOf(second).replace('T', ' ').replace('.000Z', ' UTC')}`,
  ]

  it.each<[string, number, (readonly [number, TestObject])[], unknown[]]>([
    ['is late if its run did not start', 970, [[1, cronJob({}, ranAt(0))]], late(960)],
    [
      'is not late if a long previous run caused a skip',
      1_100,
      [
        [1, cronJob(forbidConcurrency, ranAt(0, { active: [{ name: 'report-1' }] }))],
        [1_000, cronJob(forbidConcurrency, ranAt(0, { lastSuccessfulTime: isoOf(1_000) }))],
      ],
      onTime,
    ],
    [
      'is late if the run after a skip did not start',
      1_870,
      [[1, cronJob(forbidConcurrency, ranAt(0, { lastSuccessfulTime: isoOf(1_000) }))]],
      late(1_860),
    ],
    [
      'is not late if it was suspended when the run was due',
      1_100,
      [
        [1, cronJob({ suspend: true, startingDeadlineSeconds: 60 }, ranAt(0))],
        [1_000, cronJob({ startingDeadlineSeconds: 60 }, ranAt(0), 1_000)],
      ],
      onTime,
    ],
    ['is not late 30 s after an edit, despite a missed run', 1_030, [[1, cronJob({}, ranAt(0), 1_000)]], onTime],
    ['is late if no run starts within 60 s of an edit', 1_070, [[1, cronJob({}, ranAt(0), 1_000)]], late(1_060)],
    [
      'reports an unknown time zone',
      10,
      [[1, cronJob({ timeZone: 'Europe/Belin' }, {})]],
      Array(2).fill('The time zone Europe/Belin is unknown, so no Job starts'),
    ],
    [
      'warns about the time zone if it sets none and its last run does not match the schedule in UTC',
      90_000,
      [[1, cronJob({ schedule: '0 3 * * *', timeZone: undefined }, ranAt(3_600))]],
      ['The schedule 0 3 * * * uses the time zone of the controller manager, which is unknown'],
    ],
  ])('%s', async (_what, at, versions, expected) => {
    expect(await messageAt(at, ...versions)).toEqual(expected)
  })
})

it('counts each pod of a dual-stack Service once', async () => {
  const service = kubeObject('Service', 'web', { spec: { selector: { app: 'web' } } })
  const slice = (addressType: string) =>
    kubeObject(
      'EndpointSlice',
      `web-${addressType.toLowerCase()}`,
      { addressType, endpoints: [1, 2, 3].map(() => ({ conditions: { ready: true } })) },
      { labels: { 'kubernetes.io/service-name': 'web' } },
    )
  const { row } = await insightsOf(
    [
      created(1, 'services', service),
      created(2, 'endpointslices', slice('IPv4')),
      created(3, 'endpointslices', slice('IPv6')),
    ],
    'web',
    'service',
  )
  expect(row?.step.ready).toBe(3)
})

it("counts each pod once if a Service's ports differ between pods", async () => {
  const target = (name: string, ready: boolean) => ({
    addresses: [`10.0.0.${name}`],
    conditions: { ready },
    targetRef: { kind: 'Pod', name, uid: `uid-${name}` },
  })
  const slice = (name: string, ...endpoints: object[]) =>
    kubeObject(
      'EndpointSlice',
      name,
      { addressType: 'IPv4', endpoints },
      { labels: { 'kubernetes.io/service-name': 'web' } },
    )
  const { row } = await insightsOf(
    [
      created(1, 'services', kubeObject('Service', 'web', { spec: { selector: { app: 'web' } } })),
      created(2, 'endpointslices', slice('web-http', target('1', true), target('2', false))),
      created(3, 'endpointslices', slice('web-admin', target('1', true))),
    ],
    'web',
    'service',
  )
  expect(row?.step).toMatchObject({ ready: 1, current: 2 })
})

describe('a Service without a ready endpoint', () => {
  const service = (selector: object) => kubeObject('Service', 'web', { spec: { selector } })
  const web = { app: 'web' }
  const podTarget = { kind: 'Pod', namespace: 'shop', name: 'web-1-a' }
  const slice = (...endpoints: object[]) =>
    kubeObject('EndpointSlice', 'web-x', { endpoints }, { labels: { 'kubernetes.io/service-name': 'web' } })
  const ready = { conditions: { ready: true }, targetRef: podTarget }
  const up = deployment('web', { generation: 1, replicas: 1, ready: 1 })
  const before = [
    created(1, 'deployments', up),
    created(2, 'replicasets', webSet),
    created(3, 'pods', pod('web-1-a', 'web-1', running(true, 3))),
    created(4, 'services', service(web)),
  ]

  it('is not reported if EndpointSlices are not recorded', async () => {
    const { insights } = await insightsOf(before)
    expect(insights).toEqual([])
    expect((await servicesOfWeb(4)).services).toMatchObject([{ name: 'web', steps: [], emptied: [] }])
  })

  it.each([
    [0, []],
    [2, [['EndpointsEmpty', 'web']]],
  ])('is reported only if the workload wants pods (%i replicas)', async (replicas, expected) => {
    const changes = [
      created(1, 'deployments', deployment('web', { generation: 1, replicas, ready: 0 })),
      created(2, 'services', service(web)),
      created(3, 'endpointslices', slice()),
    ]
    expect((await insightsOf(changes)).insights).toEqual(expected)
  })

  it.each([
    ['its selector was edited', change(6, 'services', service({ app: 'wbe' }), 'web', { summary: 'selector' })],
    [
      'the workload was scaled to zero',
      change(6, 'deployments', deployment('web', { generation: 2, replicas: 0, ready: 0 }), 'web', {
        summary: 'replicas 1 → 0',
      }),
    ],
    [
      'its last Pod became unready',
      change(6, 'pods', pod('web-1-a', 'web-1', running(false, 6)), 'web-1-a', { summary: 'not ready' }),
    ],
  ])('names the change that removed the last endpoint: %s', async (_why, cause) => {
    const changes = [...before, created(5, 'endpointslices', slice(ready)), cause]
    await insightsOf([...changes, change(7, 'endpointslices', slice(), 'web-x')])
    const [found] = (await servicesOfWeb(7)).services
    expect(found?.emptied.map((one) => one.cause)).toMatchObject([{ revision: '6', summary: cause.summary }])
  })

  async function servicesOfWeb(at: number) {
    if (history === null) throw new Error('nothing is recorded')
    const query = endpoints.workload.query.parse({ at: String(at) })
    const where = { cluster: 'prod', kind: 'Deployment', namespace: 'shop', name: 'web' }
    return workload({ reader: history.reader, nowMs: timeOf(at), version: 'test' }, { ...where, ...query })
  }
})

describe('a stuck deletion', () => {
  const terminatingPod = (name: string, endsAt: number, finalizers: string[] = []) => {
    const object = pod(name, 'web-1', running(true, 3))
    const times = { deletionTimestamp: isoOf(endsAt), deletionGracePeriodSeconds: 30 }
    return { ...object, metadata: { ...object.metadata, ...times, finalizers } }
  }
  const deleteRequest = (revision: number, object: TestObject) =>
    change(revision, 'pods', object, object.metadata.name, { significance: 'status', summary: 'deletion requested' })

  async function stuckDeletions(atRevision: number) {
    if (history === null) throw new Error('nothing is recorded')
    const scope = { reader: history.reader, nowMs: timeOf(atRevision), version: 'test' }
    return (await deletions(scope, { cluster: 'prod' } as never)).items
  }

  it('is reported only for pods that outlast their grace period, with the node or finalizer at fault', async () => {
    const names = ['web-1-lost', 'web-1-held', 'web-1-slow', 'web-1-gone']
    await insightsOf([
      created(1, 'deployments', deployment('web', { generation: 1, replicas: 1, ready: 1 })),
      created(2, 'replicasets', webSet),
      ...names.map((name, at) => created(3 + at, 'pods', pod(name, 'web-1', running(true, 3)))),
      deleteRequest(10, terminatingPod('web-1-lost', 40)),
      deleteRequest(11, terminatingPod('web-1-held', 41, ['acme.example/drain'])),
      deleteRequest(12, terminatingPod('web-1-slow', 3_600)),
      deleteRequest(13, terminatingPod('web-1-gone', 43)),
      change(44, 'pods', null, 'web-1-gone'),
      change(200, 'deployments', deployment('web', { generation: 1, replicas: 1, ready: 0 }), 'web'),
    ])
    expect(await stuckDeletions(200)).toMatchObject([
      {
        name: 'web-1-lost',
        since: isoOf(10),
        remarks: ['the node node-1, which has not confirmed that the Pod stopped'],
      },
      { name: 'web-1-held', since: isoOf(11), waitsFor: [{ finalizer: 'acme.example/drain' }], remarks: [] },
    ])
  })
})

it("does not start a rollout when an annotation increments a Deployment's generation", async () => {
  const annotated = deployment('web', { generation: 2, replicas: 1, ready: 1 })
  const { row } = await insightsOf([
    created(1, 'deployments', deployment('web', { generation: 1, replicas: 1, ready: 1 })),
    change(2, 'deployments', annotated, 'web'),
    change(3, 'deployments', deployment('web', { generation: 3, replicas: 2, ready: 2 }), 'web'),
  ])
  const rollouts = await history?.reader.rollouts(history.cluster, 1, [row?.keyId ?? 0], 100n)
  expect(rollouts?.map(({ fromRevision, cause }) => [fromRevision, cause])).toEqual([
    [1n, 'create'],
    [3n, 'scale'],
  ])
})
