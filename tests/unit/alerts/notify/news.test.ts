// @module-tag slow

import { describe, expect, it } from 'vitest'
import { builtInRules } from '@/lib/alerts/builtin'
import { effectiveRules, isUsersRule } from '@/lib/alerts/rules/effectiveRules'
import { fakeChannel, notifyFixture } from './notifyFixture'

const ofIncident = { rule: 'etcdIncident', labels: { incident: 'one' }, groupKey: 'one' }
const problem = (rule: string) => ({ rule, groupKey: 'shop', annotations: { problem: rule } })
const alerts = {
  warning: ofIncident,
  again: ofIncident,
  critical: { ...ofIncident, severity: 'critical' },
  commits: { rule: 'etcdHighCommitDurations', labels: { member: 'm1' } },
  churn: { rule: 'etcdUnexplainedLeaderChurn', labels: {}, threshold: 3 },
  service: problem('ServiceLostEndpoints'),
  route: problem('RouteUnavailable'),
}

/** Runs a channel with default settings beside one incident. Times are in seconds. */
async function running(kind: string, settings = {}) {
  const cause = { kind, members: ['m1'], title: '', nextStep: '' }
  const incident = { id: 'one', to: null, causes: [cause], leaderChanges: [], impact: { members: [] } }
  const fixture = await notifyFixture([fakeChannel('hook', { groupIntervalMs: undefined, ...settings })], async () => [
    incident,
  ])
  await fixture.reader.alertRules()
  const notifier = fixture.start()
  async function until(seconds: number) {
    const ms = fixture.startMs + seconds * 1_000 - fixture.clock.nowMs()
    if (ms === 0) return
    notifier.wake()
    await fixture.clock.advance(ms)
  }
  return {
    incident,
    async set(seconds: number, id: string, phase = 'firing', overrides = {}) {
      await until(seconds)
      await fixture.alert(id, phase, { ...alerts[id], ...overrides })
    },
    async becomes(seconds: number, next: string) {
      await until(seconds)
      cause.kind = next
    },
    async ends(seconds: number) {
      await until(seconds)
      incident.to = new Date(fixture.clock.nowMs()).toISOString()
    },
    async sentBy(seconds: number) {
      await until(seconds)
      return fixture.received.map(({ atMs, notification }) =>
        [(atMs - fixture.startMs) / 1_000, notification.reason, ...notification.alerts.map(({ id }) => id)].join(' '),
      )
    },
  }
}

it.each([
  ['restart-loop', undefined, 100],
  ['member-crash', undefined, 300],
  ['restart-loop', 400_000, 400],
])('sends a crash that returns as %s with the interval %s at %i s', async (kind, groupIntervalMs, at) => {
  const { set, becomes, sentBy } = await running('member-crash', { groupIntervalMs })
  await set(0, 'warning')
  await set(70, 'warning', 'resolved')
  await becomes(90, kind)
  await set(100, 'again')
  expect(await sentBy(410)).toEqual(['0 firing warning', `${at} firing again`])
})

it.each([
  [undefined, 20],
  [400_000, 400],
])('sends another problem of a namespace with the interval %s at %i s', async (groupIntervalMs, at) => {
  const { set, sentBy } = await running('unknown', { groupIntervalMs })
  await set(0, 'service')
  await set(20, 'route')
  expect(await sentBy(410)).toEqual(['0 firing service', `${at} firing service route`])
})

it('sends churn whose elections were analyzed only after the message about the incident', async () => {
  const { set, incident, sentBy } = await running('member-crash')
  await set(0, 'warning')
  await sentBy(10)
  incident.leaderChanges = Array(3).fill({ planned: false, at: new Date(0).toISOString() })
  await set(20, 'churn')
  expect(await sentBy(30)).toEqual(['0 firing warning', '20 firing churn'])
})

it('sends the symptom of an unstated cause, and a worse cause once, after the corrections are used up', async () => {
  const { set, becomes, sentBy } = await running('link-cut')
  await set(0, 'warning')
  for (const [at, kind] of ['peer-tls', 'peer-latency', 'slow-disk'].entries()) await becomes(30 + at * 30, kind)
  await set(120, 'commits')
  for (const [at, kind] of ['disk-full', 'slow-disk', 'disk-full'].entries()) await becomes(150 + at * 30, kind)
  expect((await sentBy(280)).slice(3)).toEqual(['120 firing commits', '170 updated warning'])
})

it.each([
  ['member-crash', []],
  ['cpu-starvation', ['50 updated warning']],
])('after "may have crashed", the cause %s sends %j', async (kind, updates) => {
  const { set, becomes, sentBy } = await running('member-down')
  await set(0, 'warning')
  await becomes(30, kind)
  expect(await sentBy(90)).toEqual(['0 firing warning', ...updates])
})

describe('a rule whose window still shows an incident that has ended', () => {
  async function afterRepair(settings = {}, overrides = {}) {
    const fixture = await running('slow-disk', settings)
    await fixture.set(0, 'warning')
    await fixture.ends(420)
    await fixture.set(480, 'warning', 'resolved')
    await fixture.set(600, 'commits', 'firing', overrides)
    return fixture
  }

  it('does not page', async () => {
    const { set, sentBy } = await afterRepair()
    await set(720, 'commits', 'resolved')
    expect(await sentBy(1_100)).toEqual(['0 firing warning', '480 resolved warning'])
  })

  it.each([
    ['it outlasts its window', {}, {}, 780],
    ['it is about another member', {}, { labels: { member: 'm2' } }, 600],
    ['it is more severe', {}, { severity: 'critical' }, 600],
    ['the channel did not get the incident', { matchers: [{ name: 'member', value: 'm1' }] }, {}, 600],
  ])('pages if %s', async (_when, settings, overrides, at) => {
    expect(await (await afterRepair(settings, overrides)).sentBy(800)).toContain(`${at} firing commits`)
  })
})

it.each([
  [100, true, ['130 resolved critical']],
  [400, true, ['430 resolved critical']],
  [400, false, ['400 changed warning critical']],
])('a fall in severity at %i s (trouble over: %s) sends %j', async (at, isOver, expected) => {
  const { set, ends, sentBy } = await running('slow-disk')
  await set(0, 'critical')
  await set(0, 'warning', 'firing', { supersededBy: 'critical' })
  if (isOver) await ends(at - 10)
  await set(at, 'warning', 'firing', { supersededBy: null })
  await set(at, 'critical', 'resolved')
  if (isOver) await set(at + 30, 'warning', 'resolved')
  expect(await sentBy(800)).toEqual(['0 firing critical', ...expected])
})

it.each([
  ['firing', {}, '8 firing critical'],
  ['cancelled', {}, '9 firing warning'],
  ['pending', {}, '20 firing warning'],
  ['firing', { matchers: [{ name: 'severity', value: 'warning' }] }, '0 firing warning'],
])('a warning whose critical alert is pending and then %s pages %j once', async (phase, settings, expected) => {
  const { set, sentBy } = await running('slow-disk', settings)
  await set(0, 'critical', 'pending')
  await set(0, 'warning')
  await set(8, 'critical', phase)
  if (phase === 'firing') await set(8, 'warning', 'firing', { supersededBy: 'critical' })
  expect(await sentBy(60)).toEqual([expected])
})

it.each(['builtin', 'settings'])(
  'switching any built-in rule in a %s row is no edit, but another change is',
  (source) => {
    const usersRules = (change: object) => {
      const rows = builtInRules.map((rule) => ({
        id: `${source}-${rule.name}`,
        source,
        document: { ...rule, ...change },
      }))
      return effectiveRules(builtInRules, JSON.parse(JSON.stringify(rows))).filter(isUsersRule)
    }
    expect([...usersRules({ enabled: true }), ...usersRules({ enabled: false })]).toEqual([])
    expect(usersRules({ clusters: ['prod'] })).toHaveLength(builtInRules.length)
  },
)

it('does not treat rules that return in turn as news, until one has not been sent for an interval', async () => {
  const { set, sentBy } = await running('unknown', { sendResolved: false })
  for (let at = 0; at < 640; at += 40) {
    const [name, id] = [at % 80 === 0 ? 'service' : 'route', `at${at}`] as const
    await set(at, id, 'firing', alerts[name])
    await set(at + 30, id, 'resolved')
  }
  expect((await sentBy(640)).map((line) => Number.parseInt(line, 10))).toEqual([0, 40, 320, 620])
})
