// @module-tag slow
// @module-tag alertmanager

import { mkdtemp, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import path from 'node:path'
import { afterAll, beforeAll, expect, it } from 'vitest'
import { createDeliver } from '@/lib/alerts/notify/deliver'
import { systemResolve } from '@/lib/alerts/notify/network/checkedTarget'
import { channelKindNames } from '@/lib/contract'
import { seededRandom } from '../support/generators/seededRandom'
import { shortOrLong } from '../support/longRun'
import { freePorts } from '../support/network/freePorts'
import { type RunningProgram, startPrometheusProgram } from '../support/prometheus/prometheusPrograms'
import { fakeChannel, minuteMs, notifyFixture } from '../unit/alerts/notify/notifyFixture'
import { faults, type Receiver, startReceivers } from './support/delivery/receivers'

/** Alerts come and go while receivers break and silences begin. The database, notifier, senders and sockets are real. */

const [from = '0', to = from] = process.env.SIMULATION_SEED?.split('-') ?? ['0', shortOrLong('3', '99')]
const seeds = Array.from({ length: Number(to) - Number(from) + 1 }, (_, i) => Number(from) + i)
const stepMs = 10_000
/** Four consecutive seeds give every receiver every fault. */
const faultsPerSeed = 4
const stepsPerFault = 18
/** The alerts of this rule replace each other with another severity. */
const changing = 'Changing'

let alertmanager: RunningProgram
let folder: string
beforeAll(async () => {
  folder = await mkdtemp(path.join(tmpdir(), 'alertmanager-'))
  const config = { route: { receiver: 'none' }, receivers: [{ name: 'none' }] }
  alertmanager = await startPrometheusProgram('prometheus-alertmanager', (await freePorts(1))[0], folder, config)
})
afterAll(async () => {
  await alertmanager.stop()
  await rm(folder, { recursive: true })
})

it.each(seeds)("leaves every receiver with the alerts' state (seed %i)", async (seed) => {
  const random = seededRandom(seed + 1)
  const pick = <T>(items: readonly T[]) => items[Math.floor(random() * items.length)]
  const broken: string[] = []
  const firing = new Map<string, { id: string; rule: string; severity: string; member: string }>()
  const changes: { id: string; atMs: number; isSilenced: boolean }[] = []
  const wasPaged = new Set<Receiver>()
  const receivers = await startReceivers({
    alertmanagerUrl: alertmanager.url,
    nowMs: () => clock.nowMs(),
    random: seededRandom(seed + 1_000),
    onAccept(receiver) {
      if ([...(receiver.open?.values() ?? [])].some(({ rule }) => rule === changing)) wasPaged.add(receiver)
      else if (wasPaged.delete(receiver)) broken.push(`${receiver.target.kind} was told to stand down at ${now()}`)
    },
  })
  expect(Object.keys(receivers).sort()).toEqual([...channelKindNames].sort())
  const groupIntervalMs = pick([0, minuteMs])
  const channels = Object.values(receivers).map(({ target }) => fakeChannel(target.kind, { target, groupIntervalMs }))
  const fixture = await notifyFixture(channels)
  const { clock } = fixture
  const now = () => (clock.nowMs() - fixture.startMs) / 1_000

  const network = { check: () => true, resolve: systemResolve, timeoutMs: 120_000, nowMs: Date.now, ca: null }
  const attempts = new Set<Promise<unknown>>()
  function tracked<T>(work: Promise<T>): Promise<T> {
    attempts.add(work)
    return work.finally(() => attempts.delete(work))
  }
  // Some reads take real time too.
  for (const [name, read] of Object.entries(fixture.reader))
    fixture.reader[name] = (...args) => {
      const result = read(...args)
      return result instanceof Promise ? tracked(result) : result
    }
  const heard = new Map(channels.map(({ name }) => [name, new Map<string, boolean>()]))
  let silence = { untilMs: 0, label: ['', ''] }
  const isSilenced = (labels: object) =>
    clock.nowMs() < silence.untilMs && labels[silence.label[0]] === silence.label[1]
  for (const channel of channels) {
    const [known, { accepted, open }] = [heard.get(channel.name), receivers[channel.name]]
    fixture.responders.set(channel.name, async (delivery) => {
      const { alerts } = delivery.notification
      for (const { id, firing, labels } of alerts)
        if (firing && isSilenced(labels) && !(channel.name === 'alertmanager' && known.has(id)))
          broken.push(`${channel.name} was sent ${id} during a silence at ${now()}`)
      const outcome = await tracked(createDeliver(network)(channel, delivery))
      for (const { id, firing } of outcome.ok ? alerts : []) {
        const saysSo = accepted.some(({ body }) => new RegExp(`${id} failed \\W+already over`).test(body))
        if (!firing && !known.has(id) && open === null && !saysSo)
          broken.push(`${channel.name} got only the end of ${id}`)
        known.set(id, firing)
      }
      return outcome
    })
  }
  let notifier = fixture.start()
  /** The clock waits for sockets and reads. It skips most of each step, in which the workers would only poll. */
  async function step(ms = stepMs) {
    notifier.wake()
    for (const skippedMs of [0, ms - 2_000]) {
      clock.skipTime(skippedMs)
      await clock.advance(1_000)
      while (attempts.size > 0) await Promise.allSettled(attempts).then(() => clock.advance(0))
    }
  }

  let count = 0
  const identity = (rule: string, member: string, severity: string) => ({
    rule,
    severity,
    fingerprint: `${rule}-${member}-${severity}`,
    labels: { member, seed: `${seed}` },
  })
  async function toggle(rule: string, member: string, severity: string, groupKey = rule) {
    const fields = identity(rule, member, severity)
    const id = firing.get(fields.fingerprint)?.id ?? `alert${count++}x`
    if (firing.delete(fields.fingerprint)) return fixture.alert(id, 'resolved')
    firing.set(fields.fingerprint, { id, rule, severity, member })
    await fixture.alert(id, 'firing', { ...fields, groupKey, summary: `prod: ${id} failed` })
  }
  // A rule can be grouped by severity, so that the replacement is in another group.
  const isSplit = seed % 2 === 1
  const toggleChanging = (severity: string) => toggle(changing, 'm1', severity, isSplit ? severity : changing)
  async function replace() {
    const order = firing.has(`${changing}-m1-warning`) ? ['critical', 'warning'] : ['warning', 'critical']
    for (const severity of order) await toggleChanging(severity)
  }
  async function edit() {
    const [id, atMs] = [`change${count++}x`, clock.nowMs()]
    const fields = identity('Edits', id, 'warning')
    changes.push({ id, atMs, isSilenced: isSilenced({ ...fields, cluster: 'prod' }) })
    const recent = [{ id: `e1-${count}`, number: 1, atMs, atSource: 'observed', author: 'ada' }]
    const summary = `prod: ${id} changed`
    await fixture.alert(id, 'firing', { ...fields, groupKey: 'Edits', summary, state: { changes: { recent } } })
  }
  const ended = new Set<string>()
  async function endOldChanges() {
    for (const { id, atMs } of changes)
      if (clock.nowMs() - atMs > minuteMs && !ended.has(id) && ended.add(id)) await fixture.alert(id, 'resolved')
  }
  async function mute() {
    if (clock.nowMs() < silence.untilMs) return
    const forMs = pick([3, 9, 15]) * stepMs - 500
    const label = pick([
      ['cluster', 'prod'],
      ['severity', 'critical'],
      ['severity', 'warning'],
      ['member', 'm2'],
    ])
    await fixture.silence({ id: `s${count++}`, forMs, label })
    silence = { untilMs: clock.nowMs() + forMs, label }
  }
  async function restart() {
    await notifier.stop()
    notifier = fixture.start()
  }
  const member = () => toggle('Members', pick(['m1', 'm2', 'm3']), pick(['warning', 'critical']))
  const single = () => toggle('Single', 'm1', 'critical')
  const events = [member, member, member, member, single, single, replace, replace, edit, edit, edit, mute, restart]

  await toggleChanging('warning')
  for (let round = 0; round < faultsPerSeed; round++) {
    const periods = Object.values(receivers).map((receiver, at) => ({
      receiver,
      fault: faults[(seed * faultsPerSeed + round + at) % faults.length],
      breaksAt: pick([0, 2, 5]),
      endsAt: pick([7, 11, 14, stepsPerFault - 1]),
    }))
    for (let at = 0; at < stepsPerFault; at++) {
      for (const { receiver, fault, breaksAt, endsAt } of periods) {
        if (at === breaksAt) Object.assign(receiver, { fault, isFlaky: random() < 0.25 })
        if (at !== endsAt) continue
        receiver.fault = null
        const test = () =>
          fixture.operator.recordChannelTest(receiver.target.kind, { atMs: clock.nowMs(), error: null })
        await pick([test, () => fixture.setChannels(channels), async () => {}])()
      }
      await endOldChanges()
      if (random() < 0.6) await pick(events)()
      await step()
    }
  }
  // The last repair may be one that nobody tells etcdscope of, and a change stays open in Alertmanager for a while.
  for (let at = 0; at < 36; at++) await endOldChanges().then(() => step(minuteMs / 2))

  const expected = [...firing.values()]
  const texts = (alerts: readonly { rule: string; severity: string; member?: string }[]) =>
    alerts.map(({ rule, severity, member = '' }) => `${rule} ${severity} ${member}`).sort()
  const pages = [...new Set(expected.map(({ rule }) => rule))].map((rule) => ({
    rule,
    severity: expected.some((one) => one.rule === rule && one.severity === 'critical') ? 'critical' : 'warning',
  }))
  for (const [kind, { open, accepted }] of Object.entries(receivers)) {
    const isCurrent = ({ atMs }) => kind !== 'alertmanager' || clock.nowMs() - atMs < 4 * minuteMs
    const isPager = kind === 'pagerduty' || kind === 'opsgenie'
    const last = [...heard.get(kind)].flatMap(([id, isFiring]) => (isFiring && id.startsWith('alert') ? id : []))
    if (open === null) expect.soft(last.sort(), kind).toEqual(expected.map(({ id }) => id).sort())
    else expect.soft(texts([...open.values()].filter(isCurrent)), kind).toEqual(texts(isPager ? pages : expected))
    for (const { id, isSilenced } of changes) {
      const announces = ({ body }) =>
        kind === 'webhook'
          ? JSON.parse(body).alerts.some((one) => one.id === id && one.status === 'firing')
          : body.includes(id)
      const times = accepted.filter(announces).length
      // Alertmanager is refreshed, and a pager gets a message again if one of its later requests fails.
      const counted = isPager || kind === 'alertmanager' ? Math.min(times, 1) : times
      if (counted !== (isSilenced ? 0 : 1)) broken.push(`${kind} got ${id} ${times} times`)
    }
  }
  const active = await (
    await fetch(`${alertmanager.url}/api/v2/alerts?filter=seed="${seed}"&filter=alertname!="Edits"`)
  ).json()
  expect.soft(texts(active.map(({ labels }) => ({ ...labels, rule: labels.alertname })))).toEqual(texts(expected))
  expect.soft(await fixture.reader.outboxCounts()).toEqual([])
  expect(broken).toEqual([])
})
