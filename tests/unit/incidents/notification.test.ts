// @module-tag slow

import { randomUUID } from 'node:crypto'
import { afterAll, expect, it, onTestFinished } from 'vitest'
import { builtInRules } from '@/lib/alerts/builtin'
import { ClusterRules } from '@/lib/alerts/engine/clusterRules'
import { openClusterView } from '@/lib/alerts/evaluation/clusterView'
import { createDeliver } from '@/lib/alerts/notify/deliver'
import { recentIncidents } from '@/lib/alerts/notify/incidents/incidentAlerts'
import { contextAt } from '@/lib/alerts/notify/message/withContext'
import { systemResolve } from '@/lib/alerts/notify/network/checkedTarget'
import { type NotifiedAlert, notification } from '@/lib/alerts/notify/notification'
import { Planner } from '@/lib/alerts/notify/planner'
import { effectiveRules } from '@/lib/alerts/rules/effectiveRules'
import { FailureLog } from '@/lib/core/failureLog'
import { openAlertStore, openNotifyStore } from '@/lib/store'
import { startHttpReceiver } from '@/tests/support/alerts/httpReceiver'
import { fakeChannel } from '../alerts/notify/notifyFixture'
import { at, type Lanes, type Model, openIncidentDatabase } from './modelCluster'

const db = await openIncidentDatabase()
afterAll(() => db.close())

/** Takes a cluster's metrics through the rule, the planner and the outbox to a webhook. Times are in seconds. */
async function webhooksFor(model: Model, to: number, lanes: Lanes = {}, everySeconds = 20, restoredAt?: number) {
  const cluster = await db.addModel(model, { to, interval: 10, lanes })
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
  for (let seconds = 60; seconds <= to; seconds += everySeconds) {
    const nowMs = at(seconds)
    if (seconds === restoredAt) {
      const lease = await db.writer.acquire(cluster, 'test', 60_000, Date.now())
      await db.writer.openEpoch(cluster, lease, {
        etcdClusterId: 'b',
        kind: 'replaced',
        reason: 'cluster id changed',
        atMs: nowMs,
      })
    }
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
    '[FIRING:1] Suspected: slow disk on m2',
    '[FIRING:1] Suspected: slow disk on m1',
    '[RESOLVED] Suspected: slow disk on m2',
  ])
  const [first, second, resolved] = received
  expect(second.seconds - first.seconds).toBeLessThan(300)
  expect(second.text).toContain('WAL fsync on m1: 300 ms')
  expect(resolved.groupKey).toBe(first.groupKey)
  const times = [60, 120].map((seconds) => new Date(at(seconds)).toISOString())
  expect(resolved.alerts[0].annotations).toMatchObject({ began_at: times[0], ended_at: times[1] })
  expect(resolved.text).toContain(`${times[0].slice(11, 16)} to ${times[1].slice(11, 16)} UTC`)
  expect(second.text).toContain('Since 2027-01-05 12:04 UTC.')
  // A receiver of Alertmanager's format tells groups apart by their labels.
  const incidents = received.map(({ alerts }) => alerts[0].labels.incident)
  expect(received.map(({ groupLabels }) => groupLabels.incident)).toEqual(incidents)
  expect(incidents[1]).not.toBe(incidents[0])
})

const titlesOf = (received) => received.map(({ title }) => title.replace(/model-\d+: /, ''))

/** No member responds between the two times. The first scrape afterwards has the increases of the whole period. */
function silent(untilSeconds: number, term = 2): Lanes {
  const lane = (state: string) => [
    [0, state],
    [100, 'down'],
    [untilSeconds, state, term],
  ]
  return { m0: lane('leader'), m1: lane('follower'), m2: lane('follower') }
}

it.each([
  [130, []],
  [400, ['[FIRING:1] etcdscope cannot reach the cluster']],
])('a lost link until %i s notifies only after two minutes, and not as an outage', async (untilSeconds, titles) => {
  const received = await webhooksFor(() => undefined, 420, silent(untilSeconds))
  expect(titlesOf(received).filter((title) => title.startsWith('[FIRING'))).toEqual(titles)
  for (const { seconds } of received) expect(seconds).toBeGreaterThanOrEqual(220)
})

it('a silence of all members is an outage once their new processes show it, and its title says that it is over', async () => {
  const restarted: Model = (signal, _, seconds) =>
    signal === 'processStart' && seconds > 130 ? at(128) / 1000 : undefined
  const [first] = titlesOf(await webhooksFor(restarted, 200, silent(130, 3), 10))
  expect(first).toMatch(/^\[FIRING:\d\] Suspected: quorum lost \(already over\)$/)
})

it('a lost quorum ends while a member stays down, and a second loss notifies at once', async () => {
  const lanes: Lanes = {
    m0: [
      [0, 'leader'],
      [150, 'no-leader'],
      [200, 'leader', 3],
      [300, 'no-leader', 3],
    ],
    m1: [
      [0, 'follower'],
      [150, 'down'],
      [200, 'follower', 3],
      [300, 'down'],
    ],
    m2: [
      [0, 'follower'],
      [70, 'down'],
    ],
  }
  const received = await webhooksFor(
    (_, member, seconds) => (member === 'm2' && seconds > 70 ? null : undefined),
    360,
    lanes,
    10,
  )
  const critical = received.filter(({ alerts }) =>
    alerts.some((one) => one.status === 'firing' && one.labels.severity === 'critical'),
  )
  expect(critical.map(({ seconds }) => seconds > 300)).toEqual([false, true])
  expect(titlesOf(critical)).toEqual([
    expect.stringMatching(/\] Suspected: quorum lost$/),
    expect.stringMatching(/\] Suspected: quorum lost$/),
  ])
  const update = received[received.indexOf(critical[1]) - 1]
  expect(update).toMatchObject({ reason: 'changed', status: 'firing' })
  expect(update.title).toMatch(/^\[UPDATE\] .* The quorum is back\. m2 is /)
  const ended = update.alerts.find(({ status }) => status === 'resolved')
  expect(Date.parse(ended.endsAt)).toBeLessThanOrEqual(at(240))
})

it.each([
  [140, 'Next step: Start m1 and m2 again, and remove no member.'],
  [170, 'Next step: Check the firewall, the server certificate and the open connections on the client port of m2.'],
])('an update at %i s gives the advice for a lost quorum only until it returns at 150 s', async (to, step) => {
  const lanes: Lanes = {
    m0: [
      [0, 'leader'],
      [100, 'no-leader'],
      [150, 'leader', 3],
    ],
    m1: [
      [0, 'follower'],
      [100, 'down'],
      [150, 'follower', 3],
    ],
    m2: [
      [0, 'follower'],
      [100, 'down'],
    ],
  }
  const isDown = (member, seconds) => seconds > 100 && (member === 'm2' || (member === 'm1' && seconds < 150))
  const model: Model = (_, member, seconds) => (isDown(member, seconds) ? null : undefined)
  const cluster = await db.addModel(model, { to, interval: 10, lanes })
  await db.analyze({ reader: db.reader, nowMs: at(to) }, cluster.name)
  const [incident] = await recentIncidents(db.reader, cluster, at(to))
  expect([incident.to, incident.causes[0].kind]).toEqual([null, 'quorum-lost'])
  expect(incident.quietSince).toBeUndefined()
  const labels = { incident: incident.id }
  const alert = { cluster: cluster.name, rule: 'etcdIncident', firing: true, annotations: {}, labels }
  const withContext = contextAt(db.reader, at(to), new FailureLog(() => {}))
  expect((await withContext(alert as NotifiedAlert, 'updated')).surroundings).toContain(step)
})

it('a restore notifies although the lost quorum before it has already paged', async () => {
  const lanes: Lanes = {
    ...silent(200, 3),
    m0: [
      [0, 'leader'],
      [100, 'no-leader'],
      [200, 'leader', 3],
    ],
  }
  const titles = titlesOf(await webhooksFor(() => undefined, 260, lanes, 10, 210))
  expect(titles).toEqual([
    expect.stringMatching(/FIRING.*Quorum lost/),
    '[RESOLVED] Quorum lost',
    expect.stringMatching(/FIRING.*restored or replaced/),
  ])
})

it('a removal that leaves two voters notifies once, after five minutes', async () => {
  const model: Model = (_, member, seconds) => (member === 'm2' && seconds > 100 ? null : undefined)
  const received = await webhooksFor(model, 520, {
    m2: [
      [0, 'follower'],
      [100, 'removed'],
    ],
  })
  expect(titlesOf(received)).toEqual(['[FIRING:1] No failure is tolerated since m2 was removed'])
  expect(received[0].seconds).toBeGreaterThanOrEqual(400)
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
  const summary = `${name}: Suspected: slow disk on m2`
  expect(await contextAt(db.reader, at(150), new FailureLog(() => {}))(alert)).toMatchObject({
    summary,
    annotations: { summary },
    surroundings: expect.stringContaining('The disk of m2 is slow'),
  })
})

it('a critical alert names the cause of the warning that explains it', async () => {
  const isolated: Model = (signal, member, seconds, peer) =>
    seconds > 60 && (member === 'm2' || peer === 'm2') ? { peerBytes: 0, peerBytesOut: 0 }[signal] : undefined
  const cluster = await db.addModel(isolated, {
    lanes: {
      m2: [
        [0, 'follower'],
        [60, 'no-leader'],
      ],
    },
  })
  await db.analyze({ reader: db.reader, nowMs: at(150) }, cluster.name)
  const withContext = contextAt(db.reader, at(150), new FailureLog(() => {}))
  const about = async (member: string) => {
    const alert = { cluster: cluster.name, rule: 'etcdNoLeader', severity: 'critical', firing: true, annotations: {} }
    return (await withContext({ ...alert, startsMs: at(120), labels: { member } } as NotifiedAlert)).surroundings ?? ''
  }
  expect(await about('m2')).toMatch(/^Likely cause: m2 is running but cannot reach/)
  expect(await about('m1')).not.toContain('cannot reach')
})
