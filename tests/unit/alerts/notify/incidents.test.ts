// @module-tag slow

import { describe, expect, it } from 'vitest'
import { bodyOf, newChannelOfRule } from '@/app/_screens/alerts/channels/channelDraft'
import { builtInRules } from '@/lib/alerts/builtin'
import { explains } from '@/lib/alerts/notify/incidents/explains'
import { incidentText } from '@/lib/alerts/notify/message/incidentText'
import { effectiveRules } from '@/lib/alerts/rules/effectiveRules'
import { topicOf } from '@/lib/alerts/rules/topicOf'
import { down, fakeChannel, minuteMs, notifyFixture } from './notifyFixture'

const incidentOf = (kind: string, cause = {}) => ({
  id: 'one',
  causes: [
    {
      kind,
      members: ['m1'],
      summary: 'm1 failed',
      confidence: 'confirmed',
      check: null,
      nextStep: 'Run `df`.',
      ...cause,
    },
  ],
  impact: { level: 'none', members: [], summary: 'Writes took 15 ms, against 15 ms before.' },
  precededBy: [],
  leaderChanges: kind === 'member-crash' ? [{ planned: false }] : [],
})
const alerts = {
  incident: { rule: 'etcdIncident', labels: { incident: 'one' } },
  churn: { rule: 'etcdUnexplainedLeaderChurn', labels: {} },
  noLeader: { rule: 'etcdNoLeader', labels: { member: 'm1' }, severity: 'critical' },
  alarm: { rule: 'etcdAlarm', labels: { type: 'NOSPACE' }, severity: 'critical' },
}

async function running(channels = [fakeChannel('hook')], read = async () => [incidentOf('member-crash')]) {
  const fixture = await notifyFixture(channels, read)
  let notifier = fixture.start()
  const wait = async (seconds: number) => {
    notifier.wake()
    for (let second = 0; second < seconds; second++) await fixture.clock.advance(1_000)
  }
  async function restartAfter(step: () => Promise<unknown>) {
    await notifier.stop()
    await step()
    notifier = fixture.start()
    await wait(3)
  }
  return {
    ...fixture,
    // The notifier shares this thread, so it would block on the lock of an open Prisma transaction.
    silence: (given: Parameters<typeof fixture.silence>[0]) => restartAfter(() => fixture.silence(given)),
    restartAfter,
    wait,
    sent: () => fixture.summaries().map((line) => line.replace(/^\d+m (hook )?/, '')),
    async set(id: keyof typeof alerts, phase = 'firing', overrides = {}) {
      await fixture.alert(id, phase, { ...alerts[id], ...overrides })
      await wait(3)
    },
  }
}

describe('an alert that an incident explains', () => {
  it('sends nothing of its own until it outlasts the incident', async () => {
    const { set, sent, received } = await running()
    await set('incident')
    await set('churn')
    expect(sent()).toEqual(['firing [incident] []'])
    await set('incident', 'resolved')
    await set('churn', 'resolved')
    expect(sent()).toEqual(['firing [incident] []', 'firing [churn] [incident]', 'resolved [] [churn]'])
    expect(new Set(received.map(({ notification }) => notification.groupKey)).size).toBe(1)
  })

  it.each([
    ['waits until the worst part has left its window', { severity: 'warning' }, 0],
    ['does not wait if no part has ended', undefined, 1],
  ])('%s', async (_, remainder, early) => {
    const whole = { ...incidentOf('quota-exceeded'), impact: { level: 'unavailable', members: [] } }
    const incident = { ...incidentOf('member-crash'), to: null, remainder, whole }
    const { set, alert, wait, sent } = await running(undefined, async () => [incident])
    await set('incident', 'firing', { severity: 'critical' })
    await set('incident', 'resolved', { severity: 'critical' })
    await alert('puts', 'firing', {
      rule: 'etcdHighNumberOfFailedGRPCRequests',
      labels: { member: 'm0' },
      severity: 'critical',
    })
    const pages = () => sent().filter((line) => line.startsWith('firing [puts]'))
    await wait(240)
    expect(pages()).toHaveLength(early)
    await wait(90)
    expect(pages()).toHaveLength(1)
  })

  it('is sent after the incident even by a channel that omits resolutions', async () => {
    const { set, sent } = await running([fakeChannel('hook', { sendResolved: false })])
    await set('incident')
    await set('churn')
    await set('incident', 'resolved')
    expect(sent()).toEqual(['firing [incident] []', 'firing [churn] []'])
  })

  it('stays with the incident on every channel after a restart', async () => {
    const { set, sent, alert, restartAfter } = await running([fakeChannel('a'), fakeChannel('b')])
    await set('incident')
    await set('churn')
    await restartAfter(() => alert('churn', 'resolved'))
    expect(sent().sort()).toEqual(['a firing [incident] []', 'b firing [incident] []'])
  })

  it('waits for the incident of a full database, which then leads the message', async () => {
    const { set, sent, received } = await running(undefined, async () => [incidentOf('quota-exceeded')])
    await set('alarm')
    await set('incident', 'pending', { severity: 'critical' })
    await set('incident')
    expect(sent()).toEqual(['firing [alarm incident] []'])
    expect(received[0].notification.alerts[0].id).toBe('incident')
  })

  describe('and that fires before its leader change has been analyzed', () => {
    async function afterChange(planned = false) {
      const found = []
      const fixture = await running(undefined, async () => found)
      const leaderChanges = [{ planned, at: new Date(fixture.clock.nowMs()).toISOString() }]
      await fixture.changeLeader(planned)
      await fixture.set('churn')
      async function analyze(severity: string) {
        found.push({ ...incidentOf('member-crash'), severity, leaderChanges })
        await fixture.wait(3)
      }
      return { ...fixture, analyze }
    }

    it('waits for the analysis, and then for the alert of the incident', async () => {
      const { analyze, set, sent } = await afterChange()
      await analyze('warning')
      await set('incident', 'pending')
      await set('incident')
      expect(sent()).toEqual(['firing [churn incident] []'])
    })

    it('is sent as soon as the analysis has found nothing that notifies', async () => {
      const { analyze, sent } = await afterChange()
      expect(sent()).toEqual([])
      await analyze('info')
      expect(sent()).toEqual(['firing [churn] []'])
    })

    it('is sent if no analysis arrives', async () => {
      const { wait, sent } = await afterChange()
      await wait(25)
      expect(sent()).toEqual(['firing [churn] []'])
    })

    it('does not wait after a planned change', async () => {
      expect((await afterChange(true)).sent()).toEqual(['firing [churn] []'])
    })
  })

  it.each([
    ['alarm', 25],
    ['churn', 45],
  ])('stops waiting if the incident does not fire (%s)', async (id, seconds) => {
    const { set, sent, wait } = await running()
    await set('incident', 'pending')
    await set(id)
    await wait(seconds)
    expect(sent()).toEqual([`firing [${id}] []`])
  })

  it.each([
    ['it is more severe', {}, { severity: 'critical' }],
    [
      'the channel does not accept the incident',
      { matchers: [{ name: 'alertname', op: '!=', value: 'etcdIncident' }] },
      {},
    ],
    ['the channel groups by rule', { groupBy: ['alertname'] }, {}],
    ['the receiver is Alertmanager', { target: { kind: 'alertmanager', url: 'http://receiver.test/' } }, {}],
  ])('is sent by itself if %s', async (_when, channel, overrides) => {
    const { set, sent } = await running([fakeChannel('hook', channel)])
    await set('incident')
    await set('churn', 'firing', overrides)
    expect(sent()).toContain('firing [churn] []')
  })

  it('is sent by itself if the incident cannot be read', async () => {
    const { set, sent } = await running(undefined, () => Promise.reject(new Error('unreadable')))
    await set('incident')
    await set('churn')
    expect(sent()).toContain('firing [churn] []')
  })

  it("is queued by itself if the incident's message is not delivered", async () => {
    const { set, wait, responders, reader } = await running()
    responders.set('hook', down)
    await set('incident')
    await set('churn')
    await wait(45)
    expect(await reader.notifiedOf(['churn'])).toMatchObject([{ state: 'waiting' }])
  })

  it('is silenced with the incident, until that ends', async () => {
    const { set, sent, silence, wait } = await running()
    await silence({ forMs: 60 * minuteMs, label: ['incident', 'one'] })
    await set('incident')
    await set('churn')
    await wait(50)
    expect(sent()).toEqual([])
    await set('incident', 'resolved')
    await wait(15)
    expect(sent()).toEqual(['firing [churn] []'])
  })

  it('is not silenced with the whole rule etcdIncident', async () => {
    const { set, sent, silence } = await running()
    await silence({ forMs: 60 * minuteMs, label: ['alertname', 'etcdIncident'] })
    await set('incident')
    await set('churn')
    expect(sent()).toEqual(['firing [churn] []'])
  })
})

describe('the channel that the form of the churn rule creates', () => {
  const draft = {
    ...newChannelOfRule,
    rules: { mode: 'only', names: [alerts.churn.rule] },
    name: 'churn',
    target: { url: 'http://receiver.test/' },
  }
  const churnOnly = () => fakeChannel('churn', bodyOf(draft))
  const linesOf = (lines: string[], channel: string) => lines.filter((line) => line.startsWith(`${channel} `))

  it('gets the churn that an incident explains to other channels, and no other alert', async () => {
    const { set, sent, wait } = await running([fakeChannel('all'), churnOnly()])
    await set('incident')
    await set('churn')
    await set('noLeader')
    await set('alarm')
    await wait(30)
    expect(linesOf(sent(), 'all').join()).toMatch(/incident.*noLeader.*alarm/)
    expect(linesOf(sent(), 'all').join()).not.toContain('churn')
    expect(linesOf(sent(), 'churn')).toEqual(['churn firing [churn] []'])
    for (const id of ['incident', 'noLeader', 'alarm', 'churn'] as const) await set(id, 'resolved')
    await wait(300)
    expect(linesOf(sent(), 'churn')).toEqual(['churn firing [churn] []', 'churn resolved [] [churn]'])
  })

  it('gets the critical churn that supersedes the warning, and the warning that outlasts it', async () => {
    const { set, sent, alert, refresh, wait } = await running([churnOnly()])
    const series = { ...alerts.churn, groupKey: 'churn' }
    await set('incident', 'firing', { severity: 'critical' })
    await alert('critical', 'firing', { ...series, severity: 'critical' })
    await set('churn', 'firing', { ...series, supersededBy: 'critical' })
    expect(sent()).toEqual(['churn firing [critical] []'])
    await refresh('churn', { supersededBy: null })
    await alert('critical', 'resolved')
    await wait(300)
    expect(sent().slice(1)).toEqual([expect.stringMatching(/^churn \w+ \[churn\]/)])
  })
})

describe('leader churn during an incident that has been sent', () => {
  async function churnAfter(electionsBeforeMessage: number) {
    const found = []
    const fixture = await running(undefined, async () => found)
    const electionAt = (ms: number) => ({ planned: false, at: new Date(fixture.clock.nowMs() + ms).toISOString() })
    const leaderChanges = [0, 1, 2].map((at) => electionAt(at < electionsBeforeMessage ? -1_000 : 2_000))
    found.push({ ...incidentOf('member-crash'), leaderChanges })
    await fixture.set('incident')
    await fixture.set('churn', 'firing', { threshold: 3 })
    return { ...fixture, incident: found[0] }
  }

  it('is sent if the message of the incident has not stated it', async () => {
    expect((await churnAfter(1)).sent()).toEqual(['firing [incident] []', 'firing [churn] []'])
  })

  it('is not sent if that message has stated it', async () => {
    const { sent, incident } = await churnAfter(3)
    expect(sent()).toEqual(['firing [incident] []'])
    expect(incidentText(incident)).toContain('Leader churn: 3 unplanned leader changes.')
  })
})

describe.each([
  ['created', 'database', 'Leader churn'],
  ['edited', 'builtin', 'etcdUnexplainedLeaderChurn'],
])('a rule that a user has %s', (_how, source, name) => {
  async function withRule() {
    const fixture = await running([fakeChannel('hook', { groupIntervalMs: 5 * minuteMs })])
    const document = {
      ...builtInRules.find((rule) => rule.name === 'etcdUnexplainedLeaderChurn'),
      name,
      labels: { team: 'storage' },
    }
    await fixture.restartAfter(() =>
      fixture.operator.saveAlertRule({ id: `${source}-${name}`, name, source, document }),
    )
    return fixture
  }

  it.each(['pending', 'firing'])('sends its first message at once while an incident is %s', async (phase) => {
    const { set, sent } = await withRule()
    await set('incident', phase)
    await set('churn', 'firing', { rule: name })
    expect(sent()).toContain('firing [churn] []')
  })

  it('is still silenced with the incident', async () => {
    const { set, sent, silence } = await withRule()
    await silence({ forMs: 60 * minuteMs, label: ['incident', 'one'] })
    await set('incident')
    await set('churn', 'firing', { rule: name })
    expect(sent()).toEqual([])
  })
})

it.each([
  ['slow-disk', { member: 'm1' }, 'etcdMemberLagging etcdHighFsyncDurations etcdHighCommitDurations'],
  ['slow-disk', { member: 'm2' }, ''],
  ['member-down', {}, 'etcdMembersDown etcdQuorumAtRisk'],
  ['corruption', { type: 'NOSPACE' }, 'etcdHashDivergence'],
  ['unknown', {}, ''],
])('the cause %s explains only its own symptoms with the labels %j', (kind, labels, names) => {
  const explained = builtInRules.filter(({ measure }) => explains(incidentOf(kind), measure, labels))
  expect(explained.map(({ name }) => name).join(' ')).toBe(names)
})

it.each([
  ['cost the quorum', 'unavailable', ['m0', 'm1'], [], true],
  ['left the quorum intact', 'degraded', ['m0', 'm1'], [], false],
  ['came with a drop in traffic', 'unavailable', [], [], false],
  ['came with a full database', 'unavailable', ['m0', 'm1'], [{ kind: 'quota-exceeded' }], false],
])(
  'tests whether a membership change that %s explains the alerts of a lost quorum',
  (_how, level, members, more, is) => {
    const { causes, ...rest } = incidentOf('membership-change', { members: ['654a'] })
    const incident = { ...rest, causes: [...causes, ...more], impact: { level, members } }
    const names = ['etcdNoLeader', 'etcdInsufficientMembers', 'etcdscopeSourceUnreachable']
    const rules = builtInRules.filter(({ name }) => names.includes(name))
    expect(rules.map(({ measure }) => explains(incident, measure, { member: 'm1' }))).toEqual([is, is, is])
  },
)

it('words every cause as likely, in plain text', () => {
  const rest = 'Impact: No effect on clients was measured.\nNext step: Run df.'
  expect(incidentText(incidentOf('member-crash'))).toBe(`Likely cause: m1 failed.\n${rest}`)
  expect(incidentText(incidentOf('member-crash', { confidence: 'possible', check: 'Read its log.' }))).toBe(
    `Likely cause: m1 failed.\nTo confirm: Read its log.\n${rest}`,
  )
})

it('enables one rule for leader churn in a new installation', () => {
  const enabled = (rows) =>
    effectiveRules(builtInRules, rows).flatMap(({ rule }) =>
      rule.enabled && topicOf(rule.measure) === 'leadership' ? rule.name : [],
    )
  expect(enabled([])).toEqual(['etcdUnexplainedLeaderChurn'])
})

describe('the critical alert of a member without a leader', () => {
  const isolation = {
    ...incidentOf('member-isolated'),
    faults: [{ id: 'member m1', kind: 'no-leader', members: ['m1'], from: '2026-01-01T00:00:00Z', to: null }],
  }
  async function partitioned(channel = {}, member = 'm1') {
    const fixture = await running([fakeChannel('hook', channel)], async () => [isolation])
    await fixture.set('incident')
    await fixture.set('noLeader', 'firing', { labels: { member } })
    return fixture
  }

  it('does not page after the warning about its incident', async () => {
    const { set, sent } = await partitioned()
    await set('noLeader', 'resolved')
    await set('incident', 'resolved')
    expect(sent()).toEqual(['firing [incident] []', 'resolved [] [incident]'])
  })

  it('stays muted when its incident is silenced', async () => {
    const { silence, sent, wait } = await partitioned()
    await silence({ forMs: 60 * minuteMs, label: ['incident', 'one'] })
    await wait(10)
    expect(sent()).toEqual(['firing [incident] []'])
  })

  it('is sent if the channel last heard that the member is down', async () => {
    const [fault] = isolation.faults
    let incident = { ...incidentOf('member-crash'), faults: [{ ...fault, kind: 'down' }] }
    const { set, sent, wait } = await running([fakeChannel('hook')], async () => [incident])
    await set('incident')
    incident = { ...incident, faults: [fault] }
    await set('noLeader')
    await wait(30)
    expect(sent()).toEqual(['firing [incident] []', 'firing [noLeader] []'])
  })

  it('is sent once it outlasts the incident', async () => {
    const { set, sent, wait } = await partitioned()
    await set('incident', 'resolved')
    await wait(10)
    expect(sent()).toContain('firing [noLeader] []')
  })

  it.each([
    ['the channel receives no warnings', { minSeverity: 'critical' }, 'm1'],
    ['the incident is about another member', {}, 'm2'],
  ])('is sent if %s', async (_, channel, member) => {
    expect((await partitioned(channel, member)).sent()).toContain('firing [noLeader] []')
  })
})

it('pages for a member that fails during an incident without faults', async () => {
  let incident = { ...incidentOf('unknown', { members: [] }), faults: [] }
  const { set, sent, wait, clock, received } = await running([fakeChannel('hook')], async () => [incident])
  await set('incident')
  await wait(120)
  const fault = {
    id: 'member m1',
    kind: 'down',
    members: ['m1'],
    from: new Date(clock.nowMs()).toISOString(),
    to: null,
  }
  incident = { ...incidentOf('member-down'), faults: [fault] }
  await wait(60)
  expect(sent().filter((line) => line.startsWith('firing'))).toHaveLength(2)
  expect(received.at(-1).notification.relapses).toBe(1)
})
