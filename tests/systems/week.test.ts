// @module-tag etcd
// @module-tag kubernetes

import { setTimeout as delay } from 'node:timers/promises'
import { expect, it, onTestFinished } from 'vitest'
import { builtInRules } from '@/lib/alerts/builtin'
import { hourMs, minuteMs } from '@/lib/core/time/lengths'
import { createSkippingClock } from '../acceptance/soak/skippingClock'
import { startHttpReceiver } from '../support/alerts/httpReceiver'
import { startControlPlane } from '../support/kubernetes/controlPlane'
import { report, shortOrLong } from '../support/longRun'
import { runCli } from '../support/product/runCli'
import { until, untilValue } from '../support/until'
import { colleagueOf } from './week/colleague'
import { expectHistoryOfEtcd } from './week/compareWithEtcd'
import { startLaptop } from './week/laptop'

interface Night {
  /** The uptime of a paused virtual machine stops, and that of a suspended laptop goes on. */
  readonly laptop: 'suspended' | 'paused' | 'off'
  readonly morning?: 'late VPN' | 'expired sign-in' | 'new port'
  /** The watches then expire, which leaves a gap. */
  readonly restartsApiserver?: true
}

const week: readonly Night[] = [
  { laptop: 'suspended', morning: 'late VPN', restartsApiserver: true },
  { laptop: 'paused', morning: 'new port' },
  { laptop: 'off', morning: 'expired sign-in' },
  { laptop: 'suspended' },
  { laptop: 'paused', morning: 'late VPN', restartsApiserver: true },
  { laptop: 'off' },
  { laptop: 'suspended', morning: 'expired sign-in' },
]
const nights = week.slice(0, shortOrLong(3, 7))

const faultRules = ['DeletionHangs', 'ServiceLostEndpoints', 'WorkloadNotConverged']
const changeRules = ['ConfigurationChanged', 'RBACWidened']
const blindRule = 'etcdscopeSourceUnreachable'
/** The built-in rules wait up to 16 recorded minutes, which would be most of the test. */
const faultSeconds = 100
const rules = builtInRules
  .filter(({ name }) => faultRules.includes(name))
  .map((rule) => ({ ...rule, thresholds: [{ severity: 'warning', value: faultSeconds, forMs: 0 }] }))

it('lives through a week on a laptop', { timeout: 1_200_000 }, async () => {
  const apiserverFlags = ['--etcd-compaction-interval=0']
  const plane = await startControlPlane({ withControllers: false, users: ['ada'], apiserverFlags })
  onTestFinished(() => plane.stop())
  const clock = createSkippingClock(plane.etcd.folder, Date.now())
  const colleague = await colleagueOf(plane)
  const [hook, alertmanager] = [await startHttpReceiver(), await startHttpReceiver()]
  const channels = [
    { name: 'hook', target: { kind: 'webhook', url: hook.url }, minSeverity: 'info', groupIntervalMs: 5_000 },
    { name: 'alertmanager', target: { kind: 'alertmanager', url: alertmanager.url } },
  ]
  const laptop = await startLaptop(plane, clock, { allowTargets: ['127.0.0.1'], channels, rules })

  const cluster = () => laptop.get('clusters/harbor')
  const isCurrent = ({ state, freshness }) => state === 'live' && !freshness?.keys && !freshness?.resources
  const sent = (from = 0) => hook.requests.slice(from).flatMap(({ body }) => JSON.parse(body).alerts)
  const rulesSent = (status: string, name: string, from = 0) => {
    const alerts = sent(from).filter((one) => one.status === status && one.labels.name === name)
    return [...new Set(alerts.map(({ labels }) => labels.alertname))].sort()
  }
  const untilStored = (revision: string) =>
    untilValue(
      `revision ${revision}`,
      cluster,
      (one) => isCurrent(one) && BigInt(one.storedRevision) >= BigInt(revision),
    )

  /** Skips a few seconds at a time. It waits for a collector that is behind, so a slow machine causes no timeouts. */
  async function skipUntil(read: () => unknown, expected: unknown, isBlind = false) {
    const step = async () => {
      await colleague.renewLease()
      const status = await cluster()
      if (isBlind ? status.state !== 'stopped' : isCurrent(status)) clock.skipTo(clock.nowMs() + 3_000)
      return read()
    }
    await expect.poll(step, { interval: 150 }).toEqual(expected)
  }

  async function sleepHours(hours: number, night: Night) {
    clock.skipTo(clock.nowMs() + hours * hourMs, { stopsUptime: night.laptop === 'paused' })
    // Kubernetes rounds its timestamps down to a second, which must begin after the skip.
    await delay(1_010 - (Date.now() % 1_000))
  }

  const firingAlertsOf = async (name: string) =>
    (await laptop.get('alerts?state=firing')).items.filter(({ labels }) => labels.name === name)

  /** A repeat waits 30 seconds for the first evaluation. Skipping would leave a busy machine under two seconds for it. */
  const untilHeld = (name: string) =>
    untilValue(
      `the alerts of ${name} to be held`,
      () => firingAlertsOf(name),
      (alerts) => alerts.length > 0 && alerts.every(({ asOf }) => asOf !== undefined),
    )

  /** While etcdscope is blind, it says so, and the alerts of the evening stay open without being repeated. */
  async function expectBlindMorning(name: string, eveningMs: number, from: number) {
    const resentFrom = alertmanager.requests.length
    const isBlindSent = () => sent(from).some((one) => one.labels.alertname === blindRule && one.status === 'firing')
    await skipUntil(isBlindSent, true, true)
    const held = await firingAlertsOf(name)
    expect(held.map(({ rule }) => rule).sort()).toEqual(faultRules)
    for (const { asOf } of held) expect(Math.abs(Date.parse(asOf) - eveningMs)).toBeLessThan(5 * minuteMs)
    expect((await runCli(['alerts', '--server', laptop.product.address])).out).toMatch(/As of .*has not converged/)
    const isKeptAlive = () =>
      alertmanager.requests
        .slice(resentFrom)
        .flatMap(({ body }) => JSON.parse(body))
        .some((one) => one.labels.name === name && one.annotations.as_of && Date.parse(one.endsAt) > clock.nowMs())
    await skipUntil(isKeptAlive, true, true)
    const reasons = hook.requests.slice(from).map(({ body }) => JSON.parse(body).reason)
    expect(rulesSent('firing', name, from), `messages with the reasons ${reasons}`).toEqual([])
  }

  await until('the first read', async () => isCurrent(await cluster()))
  const firstRevision = await colleague.renewLease()
  await untilStored(await colleague.breakObjects('lasting-0'))
  await skipUntil(() => rulesSent('firing', 'lasting-0'), faultRules)
  const changes = new Map()
  let lastRevision = firstRevision

  for (const [index, night] of nights.entries()) {
    const day = index + 1
    const [brief, lasting, audited] = [`brief-${day}`, `lasting-${day}`, `audited-${day}`]
    const [stillFiring, repaired] = [`lasting-${day - 1}`, `lasting-${day - 2}`]
    await colleague.breakObjects(brief)
    await untilStored(await colleague.breakObjects(lasting))
    const eveningMs = clock.nowMs()
    await (night.laptop === 'off' ? laptop.product.stop() : laptop.freeze())
    laptop.vpn.cut()

    await sleepHours(16, night)
    const changedMs = clock.nowMs()
    await colleague.makeAuditedChanges(audited)
    await colleague.repairObjects(brief)
    if (day > 1) await colleague.repairObjects(repaired)
    if (night.restartsApiserver) await plane.restartApiserver(apiserverFlags)
    await sleepHours(8, night)

    const [from, runs, wokeMs] = [hook.requests.length, laptop.pluginRuns(), clock.nowMs()]
    if (night.morning === 'expired sign-in') laptop.signOut()
    else laptop.signIn()
    if (night.morning === 'new port') laptop.vpn = await laptop.openPort()
    laptop.vpn.isUp = night.morning !== 'late VPN'
    await (night.laptop === 'off' ? laptop.product.start() : laptop.thaw())
    if (night.morning === 'late VPN' || night.morning === 'expired sign-in') {
      // A paused machine has the old time until skipping has made it accept the new one.
      if (night.laptop !== 'paused') await untilHeld(stillFiring)
      await expectBlindMorning(stillFiring, eveningMs, from)
      expect(laptop.pluginRuns() - runs).toBeLessThan(12)
      laptop.signIn()
      laptop.vpn.isUp = true
      const requests = laptop.vpn.requests
      await skipUntil(() => laptop.vpn.requests > requests, true, true)
    }
    // Without a confirmation from the API server, a paused machine accepts its new time after two minutes.
    const hasWoken = async () => (await laptop.get('alerts')).items.some((one) => Date.parse(one.evaluatedAt) > wokeMs)
    if (night.laptop === 'paused') await skipUntil(hasWoken, true, true)
    lastRevision = await colleague.renewLease()
    await untilStored(lastRevision)
    const resumedMs = clock.nowMs()

    await skipUntil(() => rulesSent('firing', audited), changeRules)
    await skipUntil(() => rulesSent('firing', lasting), faultRules)
    if (day > 1) await skipUntil(() => rulesSent('resolved', repaired), faultRules)
    const isRepeated = () => sent(from).some((one) => one.labels.name === stillFiring && !one.annotations.as_of)
    await skipUntil(isRepeated, true)

    const { gaps } = await cluster()
    const isTrue = ({ status, labels: { alertname, name }, annotations, startsAt }) => {
      const startsMs = Date.parse(startsAt)
      if (alertname === blindRule) return status === 'resolved' || startsMs < resumedMs + minuteMs / 2
      if (alertname === 'etcdscopeRecordingGap') return gaps.length > 0
      if (changeRules.includes(alertname)) return name.startsWith('audited-')
      if (!faultRules.includes(alertname) || / for \d+ (h|d)/.test(annotations.summary)) return false
      if (name === repaired) return status === 'resolved' || annotations.as_of !== undefined
      return status === 'firing' && (name === stillFiring || (name === lasting && startsMs > wokeMs))
    }
    expect(
      sent(from).filter((one) => !isTrue(one)),
      `false messages on day ${day}`,
    ).toEqual([])

    const { items } = await laptop.get('clusters/harbor/changes?resource=-leases&limit=500')
    for (const change of items) changes.set(`${change.revision} ${change.ordinal}`, change)
    const minutesOff = items
      .filter(({ name }) => name === audited)
      .map(({ at }) => Math.abs(Date.parse(at) - changedMs) / minuteMs)
    expect(minutesOff.map(Math.floor), `the times of night ${day}`).toEqual([0, 0])
    report(`Day ${day}: ${hook.requests.length - from} messages after ${JSON.stringify(night)}`)
  }

  const { gaps, epochs } = await cluster()
  expect(epochs).toHaveLength(1)
  await expectHistoryOfEtcd(
    plane.etcd,
    { changes: [...changes.values()], gaps },
    BigInt(firstRevision),
    BigInt(lastRevision),
  )
})
