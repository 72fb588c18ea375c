// @module-tag etcd

import { Etcd3 } from 'etcd3'
import { afterAll, beforeAll, expect, it } from 'vitest'
import { type RunningAlerts, startAlerts, testRule } from '../../support/alerts/alertEngine'
import { type CollectorHarness, createCollectorHarness } from '../../support/collector/collectorHarness'
import { type EtcdCluster, startEtcd } from '../../support/etcd/etcdServer'

/** Tests the alert engine with a real collector and a real etcd. */

const rules = [
  testRule('ConfigChanged', {
    measure: { kind: 'changes', where: { prefix: '/config/' }, by: ['key'], windowMs: 60_000 },
  }),
  testRule('Behind', {
    measure: { kind: 'state', state: 'recording-lag-seconds' },
    thresholds: [{ severity: 'warning', value: 10 }],
  }),
  testRule('Unreachable', { measure: { kind: 'state', state: 'source-reachable' }, comparison: '==' }),
  testRule('Slowly', {
    measure: { kind: 'metric', metric: 'up', agg: 'last' },
    comparison: '==',
    thresholds: [{ severity: 'info', value: 1, forMs: 6_000 }],
  }),
]

let cluster: EtcdCluster
let client: Etcd3
let harness: CollectorHarness
let alerts: RunningAlerts

beforeAll(async () => {
  cluster = await startEtcd({ version: '3.4' })
  client = new Etcd3({ hosts: [...cluster.endpoints] })
  harness = await createCollectorHarness(cluster)
  await harness.start()
  alerts = await startAlerts(harness.databaseUrl, rules)
})

afterAll(async () => {
  client?.close()
  await alerts?.stop()
  await harness?.dispose()
  await cluster?.stop()
})

it('fires a pending alert once, after its full pending period, when the engine restarts', async () => {
  const pending = await alerts.step('Slowly', 'pending', 0)
  await alerts.stop()
  alerts = await startAlerts(harness.databaseUrl, rules)
  const fired = await alerts.step('Slowly', 'firing', 0)
  expect(fired.alert.id).toBe(pending.alert.id)
  expect(fired.atMs - pending.atMs).toBeGreaterThanOrEqual(6_000)
  const steps = (await alerts.steps()).filter(({ alert }) => alert.rule === 'Slowly')
  expect(steps.map(({ kind }) => kind)).toEqual(['pending', 'firing'])
})

it('fires one alert per changed key', async () => {
  await client.put('/other').value('x').exec()
  for (let i = 0; i < 12; i++) {
    const key = `/config/${i}`
    await client.put(key).value('x').exec()
    await alerts.step('ConfigChanged', 'firing', 0, (alert) => alert.labels.key === key)
  }
  const changed = (await alerts.steps()).filter(
    ({ alert, kind }) => alert.rule === 'ConfigChanged' && kind === 'firing',
  )
  expect(changed).toHaveLength(12)
})

it('fires the lag and reachability alerts while the collector is stopped, and resolves them afterwards', async () => {
  const fromMs = Date.now()
  await harness.stop()
  const behind = await alerts.step('Behind', 'firing', fromMs)
  expect(behind.value).toBeGreaterThan(10)
  await alerts.step('Unreachable', 'firing', fromMs)
  await harness.start()
  await alerts.step('Behind', 'resolved', fromMs)
  await alerts.step('Unreachable', 'resolved', fromMs)
})
