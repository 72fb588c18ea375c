// @module-tag slow

import { expect, it } from 'vitest'
import { replayedCluster } from '../../support/history/replayedCluster'
import { deployment, isoOf, pod, replicaSet, timeOf } from '../workloads/testObjects'

/** The components and a Node renew every two seconds. At second 100, `web` gets a new image. */

const write = (second: number, key: string, object: object) => ({
  atMs: timeOf(second),
  key: `/registry/${key}`,
  value: Buffer.from(JSON.stringify(object)),
})

function renewals(namespace: string, name: string, untilSecond: number) {
  return Array.from({ length: untilSecond / 2 }, (_, at) =>
    write(2 * at + 1, `leases/${namespace}/${name}`, {
      apiVersion: 'coordination.k8s.io/v1',
      kind: 'Lease',
      metadata: { namespace, name },
      spec: { holderIdentity: 'a', leaseDurationSeconds: 15, leaseTransitions: 0, renewTime: isoOf(2 * at + 1) },
    }),
  )
}

async function rollout({ scheduler = 200, manager = 200, node = 200, spec = {} }) {
  const web = (state: object) => deployment('web', { generation: 2, replicas: 1, ready: 0, image: 'app:2', ...state })
  const pending = pod('web-2-a', 'web-2', { phase: 'Pending' }, '')
  const reactions = [
    write(101, 'replicasets/shop/web-2', replicaSet('web-2', 'web')),
    write(101, 'pods/shop/web-2-a', { ...pending, spec: { ...pending.spec, ...spec } }),
    write(102, 'deployments/shop/web', web({})),
  ]
  const writes = [
    write(1, 'deployments/shop/web', web({ generation: 1, ready: 1, image: 'app:1' })),
    write(100, 'deployments/shop/web', web({ observed: 1, ready: 1 })),
    ...(manager > 100 ? reactions : []),
    ...renewals('kube-system', 'kube-scheduler', scheduler),
    ...renewals('kube-system', 'kube-controller-manager', manager),
    ...renewals('kube-node-lease', 'n1', node),
  ].sort((a, b) => a.atMs - b.atMs)
  const cluster = await replayedCluster({ startMs: timeOf(0), writes, rules: [] })
  await cluster.runUntil(timeOf(200))
  const explanation = await cluster.request('explain', { key: '/registry/deployments/shop/web' })
  const [listed] = (await cluster.request('workloads', { insight: 'true' })).items
  return { cluster, explanation, listed }
}

it.each([
  ['kube-scheduler', { scheduler: 50 }],
  ['kube-controller-manager', { manager: 50 }],
])('explain and Workloads name a stopped %s', async (component, stop) => {
  const { cluster, explanation, listed } = await rollout(stop)
  expect(explanation).toMatchObject({ state: 'problem', symptom: { summary: expect.stringContaining(component) } })
  expect(explanation.causes[0]).toMatchObject({ kind: 'Lease', name: component })
  expect(listed).toMatchObject({
    healthMessage: expect.stringContaining(component),
    insights: [{ kind: 'ComponentStopped' }],
  })
  const before = await cluster.request('workloads', { at: isoOf(60) })
  expect(before.items[0].insights).toEqual([])
})

it.each([
  ['both components run', {}],
  ['no other Lease shows that a renewal could have been recorded', { scheduler: 102, manager: 102, node: 102 }],
  ['the Pod has a Node', { scheduler: 50, spec: { nodeName: 'n1' } }],
  ['the Pod has another scheduler', { scheduler: 50, spec: { schedulerName: 'batch' } }],
  ['the Pod has a scheduling gate', { scheduler: 50, spec: { schedulingGates: [{ name: 'quota' }] } }],
])('blames no component if %s', async (_case, given) => {
  const { explanation, listed } = await rollout(given)
  expect(JSON.stringify([explanation, listed])).not.toContain('ComponentStopped')
})
