import { randomUUID } from 'node:crypto'
import { afterAll, expect, it, onTestFinished } from 'vitest'
import { builtInRules } from '@/lib/alerts/builtin'
import { ClusterRules } from '@/lib/alerts/engine/clusterRules'
import { openClusterView } from '@/lib/alerts/evaluation/clusterView'
import { createDeliver } from '@/lib/alerts/notify/deliver'
import { contextAt } from '@/lib/alerts/notify/message/withContext'
import { systemResolve } from '@/lib/alerts/notify/network/checkedTarget'
import { type NotifiedAlert, notification } from '@/lib/alerts/notify/notification'
import { Planner } from '@/lib/alerts/notify/planner'
import { effectiveRules } from '@/lib/alerts/rules/effectiveRules'
import { FailureLog } from '@/lib/core/failureLog'
import { openAlertStore, openNotifyStore } from '@/lib/store'
import { startHttpReceiver } from '@/tests/support/alerts/httpReceiver'
import { fakeChannel } from '../alerts/notify/notifyFixture'
import { at, type Model, openIncidentDatabase } from './modelCluster'

const db = await openIncidentDatabase()
afterAll(() => db.close())

/** Takes a cluster's metrics through the rule, the planner and the outbox to a webhook. Times are in seconds. */
async function webhooksFor(model: Model, to: number) {
  const cluster = await db.addModel(model, { to, interval: 10 })
  const [store, outbox] = [await openAlertStore(db.options), await openNotifyStore(db.options)]
  onTestFinished(() => store.close())
  onTestFinished(() => outbox.close())
  const ownership = await store.acquireAlerts('test', 3_600_000)
  const rules = new ClusterRules(cluster, openClusterView(db.reader, cluster), [])
  rules.setRules(effectiveRules(builtInRules, []).filter(({ rule }) => rule.name === 'etcdIncident'))
  const receiver = await startHttpReceiver()
  const channel = fakeChannel('hook', { target: { kind: 'webhook', url: receiver.url }, groupIntervalMs: 300_000 })
  const network = { check: () => true, resolve: systemResolve, timeoutMs: 60_000, nowMs: () => 0, ca: null }
  const planner = new Planner({
    reader: db.reader,
    writer: outbox,
    loadChannels: async () => [channel],
    newKey: randomUUID,
    contextAt: (nowMs) => contextAt(db.reader, nowMs, new FailureLog(() => {})),
  })
  const received = []
  for (let seconds = 60; seconds <= to; seconds += 20) {
    const nowMs = at(seconds)
    await db.analyze({ reader: db.reader, nowMs }, cluster.name)
    const cycle = await rules.evaluateCycle({ nowMs, maxStepMs: 30_000, signal: AbortSignal.any([]) }, 0)
    await store.writeEvaluation(ownership, { alerts: cycle.alerts, steps: cycle.steps, faults: null })
    cycle.commit()
    await planner.plan(nowMs, ownership)
    for (const row of await outbox.waiting(channel.id, 10)) {
      const delivery = {
        key: row.key,
        notification: notification.parse(row.document),
        externalUrl: 'http://scope.test',
      }
      await createDeliver(network)(channel, delivery)
      await outbox.recordSent(row, nowMs)
      received.push({ seconds, ...JSON.parse(receiver.requests.at(-1).body) })
    }
  }
  return received
}

it('a second incident is sent without waiting for the group interval, and is resolved on its own', async () => {
  const received = await webhooksFor((signal, member, seconds) => {
    const isSlow = (member === 'm2' && seconds > 60 && seconds <= 120) || (member === 'm1' && seconds > 260)
    return isSlow ? { fsync: 0.3, readLatency: 1.6 }[signal] : undefined
  }, 440)
  expect(received.map(({ title }) => title.replace(/model-\d+: /, ''))).toEqual([
    '[FIRING:1] Slow disk on m2',
    '[FIRING:1] Slow disk on m1',
    '[RESOLVED] Slow disk on m2',
  ])
  const [first, second, resolved] = received
  expect(second.seconds - first.seconds).toBeLessThan(300)
  expect(second.text).toContain('The disk of m1 is slow')
  expect(resolved.groupKey).toBe(first.groupKey)
  // A receiver of Alertmanager's format tells groups apart by their labels.
  const incidents = received.map(({ alerts }) => alerts[0].labels.incident)
  expect(received.map(({ groupLabels }) => groupLabels.incident)).toEqual(incidents)
  expect(incidents[1]).not.toBe(incidents[0])
})

it('the summary and the text of a notification name the same cause', async () => {
  const { name } = await db.addModel((signal, member, seconds) =>
    signal === 'fsync' && member === 'm2' && seconds > 60 ? 0.3 : undefined,
  )
  await db.analyze({ reader: db.reader, nowMs: at(150) }, name)
  const outdated = `${name}: Problem with an unknown cause`
  const alert = {
    rule: 'etcdIncident',
    cluster: name,
    firing: true,
    labels: { incident: '20270105T120100Z' },
    annotations: { summary: outdated },
    summary: outdated,
  } as unknown as NotifiedAlert
  const summary = `${name}: Slow disk on m2`
  expect(await contextAt(db.reader, at(150), new FailureLog(() => {}))(alert)).toMatchObject({
    summary,
    annotations: { summary },
    surroundings: expect.stringContaining('The disk of m2 is slow'),
  })
})
