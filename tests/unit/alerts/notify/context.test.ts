import { describe, expect, it } from 'vitest'
import { builtInRules, builtInTopics } from '@/lib/alerts/builtin'
import { endCheckOf } from '@/lib/alerts/engine/endCheck'
import { runbookUrlOf } from '@/lib/alerts/notify/channels/decryptedChannel'
import { createDeliver } from '@/lib/alerts/notify/deliver'
import { messageText } from '@/lib/alerts/notify/message/messageText'
import { contextAt } from '@/lib/alerts/notify/message/withContext'
import { blockedTarget } from '@/lib/alerts/notify/network/blockedTarget'
import { systemResolve } from '@/lib/alerts/notify/network/checkedTarget'
import { annotationsOf, type NotifiedAlert } from '@/lib/alerts/notify/notification'
import { defaultSummary } from '@/lib/alerts/rules/defaultSummary'
import { topicOf } from '@/lib/alerts/rules/topicOf'
import { textOf } from '@/lib/alerts/rules/wording'
import { alertRuleInput } from '@/lib/contract'
import { FailureLog } from '@/lib/core/failureLog'
import { incidentDuration } from '@/lib/format/incident'
import { incidents, incident as readIncident } from '@/lib/query/incidents/incidents'
import type { ChangeFilter } from '@/lib/store'
import { startHttpReceiver } from '@/tests/support/alerts/httpReceiver'
import { changeRow, clusterRow, emptyRecord, epochRow, fakeReader } from '@/tests/support/fakes/fakeReader'
import { readText } from '../../../support/readText'
import { fakeChannel, minuteMs } from './notifyFixture'

const now = '2026-03-01T03:00:00.000Z'
const nowMs = Date.parse(now)
const externalUrl = 'https://etcdscope.example.com'
const mib = 1024 ** 2
const churn = alertRuleInput.parse({
  name: 'Leader churn',
  measure: { kind: 'state', state: 'leader-changes', windowMs: 60 * minuteMs },
  comparison: '>',
  thresholds: [{ severity: 'warning', value: 3 }],
})
const groupLabels = { alertname: churn.name, cluster: 'prod' }
const alert: NotifiedAlert = {
  id: '4f1c-mm75',
  fingerprint: '4f1c',
  rule: churn.name,
  cluster: 'prod',
  severity: 'warning',
  firing: true,
  labels: { ...groupLabels, severity: 'warning' },
  annotations: {},
  summary: textOf(defaultSummary(churn, 'prod', { value: 4, threshold: 3, labels: {} }, 'count')),
  value: 4,
  threshold: 3,
  comparison: '>',
  unit: 'count',
  startsMs: nowMs,
  endsMs: null,
  runbookUrl: null,
  acknowledged: null,
}

/** Three healthy members, after two crashes, a freeze and a planned handover. */
function recordOf(snapshot: object = {}, inUseOfM1 = 50 * mib) {
  const members = ['m1', 'm2', 'm3'].map((name, at) => ({
    id: `a${at + 1}`,
    name,
    clientUrls: [],
    peerUrls: [],
    isLeader: name === 'm2',
    isLearner: false,
    version: '3.5.30',
    healthy: true,
    latencyMs: 1,
    error: null,
    raftTerm: '5',
    raftIndex: '20',
    raftAppliedIndex: '20',
    revision: '12',
    dbSizeBytes: 60 * mib,
    dbSizeInUseBytes: name === 'm1' ? inUseOfM1 : 50 * mib,
    quotaBytes: 64 * mib,
    hash: null,
    seenAt: now,
    knownBugs: [],
  }))
  const document = {
    state: 'live',
    since: now,
    error: null,
    version: '3.5.30',
    clusterId: 'cafe',
    leader: { memberId: 'a2', name: 'm2', since: now },
    raftTerm: '5',
    revision: '12',
    compactRevision: '0',
    storedRevision: '12',
    lagMs: 0,
    eventsPerSecond: null,
    healthy: true,
    members,
    alarms: [],
    endpoint: 'http://etcd.test:2379',
    ...snapshot,
  }
  const record = emptyRecord()
  record.clusters = [clusterRow({ snapshot: { state: 'live', atMs: nowMs, document } })]
  record.rows.push(changeRow('/reports/daily/1', 1))
  const move = {
    fromMemberId: 'a1',
    fromName: 'm1',
    toMemberId: 'a2',
    toName: 'm2',
    leaderlessMs: 900,
    elections: 1,
    revision: null,
  }
  for (const [at, transition] of (['crash', 'crash', 'unresponsive', 'transfer'] as const).entries()) {
    const atMs = nowMs - (31 - 10 * at) * minuteMs
    record.leaderChanges.push({ ...move, atMs, term: BigInt(at + 2), transition, planned: transition === 'transfer' })
  }
  return record
}

function withContext(
  overrides: Partial<NotifiedAlert> = {},
  record = recordOf(),
  logged: string[] = [],
  { timeZone, ...reads } = {},
) {
  const rules = [{ id: 'r1', name: churn.name, source: 'database' as const, document: churn, updatedMs: 0 }]
  const leaderChanges = async (_cluster: unknown, fromMs: number, toMs: number) =>
    record.leaderChanges.filter(({ atMs }) => atMs >= fromMs && atMs <= toMs)
  const changes = async (_cluster: unknown, { resources }: ChangeFilter) =>
    record.rows.filter(({ resource }) => resources?.includes(resource ?? '') ?? true).toReversed()
  return contextAt(
    { ...fakeReader(record), changes, leaderChanges, alertRules: async () => rules, ...reads },
    nowMs,
    new FailureLog((line) => logged.push(line)),
  )({ ...alert, ...overrides }, 'firing', { timeZone, alerts: [] })
}

describe('a notification', () => {
  it('counts a presumed handover apart from one that was seen', async () => {
    const record = recordOf()
    record.leaderChanges[0] = { ...record.leaderChanges[0], planned: true, transition: 'timeout' }
    const { surroundings } = annotationsOf(await withContext({}, record))
    expect(surroundings).toContain('2 unplanned, 1 possibly planned, 1 planned.')
  })

  it("has the times of its context in the channel's zone", async () => {
    const { health, surroundings } = await withContext({}, recordOf(), [], { timeZone: 'Europe/Berlin' })
    expect(`${health} ${surroundings}`.match(/\d\d:\d\d:00 \w+/g)).toEqual(
      ['04:00', '04:00', '03:49', '03:39', '03:29'].map((time) => `${time}:00 CET`),
    )
  })

  it("says in the channel's zone since when there is no data", async () => {
    const record = recordOf()
    record.clusters[0].snapshot.atMs -= 30 * minuteMs
    const { health } = await withContext({}, record, [], { timeZone: 'Europe/Berlin' })
    expect(health).toContain('No data since 2026-03-01 03:30:00 CET')
  })

  it('gives the member count and its time, whatever else is wrong', async () => {
    const record = recordOf({ alarms: [{ memberId: 'a1', type: 'NOSPACE' }] })
    record.clusters[0].snapshot.document.members[0].healthy = false
    const { brief } = await withContext({}, record, [], { timeZone: 'Europe/Berlin' })
    expect(brief.health).toBe('At 04:00: 2 of 3 members healthy. NOSPACE alarm.')
  })

  it.each([
    [false, '3.5.37', /^First restore m1, .* defrag/],
    [true, '3.5.37', /^Run .* defrag/],
    [true, '3.5.36', /^On etcd 3.5.36, a power failure .* Run .* defrag/],
  ])('guards the step to defragment (m1 healthy: %s, etcd %s)', async (healthy, version, step) => {
    const record = recordOf()
    for (const member of record.clusters[0].snapshot.document.members) member.version = version
    record.clusters[0].snapshot.document.members[0].healthy = healthy
    expect((await withContext({ rule: 'etcdDatabaseHighFragmentationRatio' }, record)).brief.next).toMatch(step)
  })

  it.each([
    ['was removed', { member: 'm4', member_id: 'a4' }, { removedMembers: ['m4'] }],
    ['still exists', { member: 'm1', member_id: 'a1' }, undefined],
  ])('says whether the member of an ended alert %s', async (_, labels, reason) => {
    const record = recordOf()
    const ended = { labels, activeMs: nowMs, startsMs: nowMs, endsMs: nowMs }
    expect(await endCheckOf(fakeReader(record), record.clusters[0])(churn, ended, nowMs)).toEqual(reason ?? null)
  })

  it.each([
    ['a namesake has joined before', 'm1@old:2379', { removedMembers: ['m1@old:2379'] }],
    ['a successor has joined after', 'm1', null],
  ])("ends the alert of an incident if %s its member's removal", async (_, lastName, reason) => {
    const record = recordOf()
    const fault = { id: 'member m1', kind: 'down', members: ['m1'], memberIds: { m1: 'a0' }, from: now, to: now }
    const diagnosis = { causes: [], faults: [fault] }
    const reader = {
      ...fakeReader(record),
      incident: async () => ({ record: { fromMs: nowMs, toMs: nowMs, mergedInto: null, diagnosis } }),
      memberStates: async () => ['m1', lastName].map((name) => ({ memberId: 'a0', name })),
    }
    const ended = { labels: { incident: 'i' }, severity: 'warning', activeMs: 0, startsMs: 0, endsMs: nowMs }
    expect(await endCheckOf(reader, record.clusters[0])(churn, ended, nowMs)).toEqual(reason)
  })

  it.each([
    ['no put follows', { puts: 0 }, 'undecided'],
    ['a put follows', { puts: 4 }, null],
    ['only one of two members has puts', { puts: 4, idleMembers: 1 }, 'undecided'],
    ['a write has an estimated time', { changes: [{ atSource: 'bound' }] }, 'undecided'],
    ['a write is recorded', { changes: [{}] }, null],
    ['the alarms can be read', { alarmsKnown: true }, null],
    [
      'its end was read before the members went down',
      {
        alarms: [
          [1, 0],
          [0, 0],
        ],
      },
      null,
    ],
    ['the end of only one alarm was read', { alarms: [[1, 0], [1]] }, 'undecided'],
    ['no reading showed it', { alarms: [[0]] }, 'undecided'],
    ['it had another cause', { kind: 'slow-disk' }, null],
  ])('says whether an alarm can outlast its incident if %s', async (_, given, reason) => {
    const { alarms = [], puts = 0, idleMembers = 0, changes = [], alarmsKnown = false, kind = 'quota-exceeded' } = given
    const record = recordOf({ alarmsKnown })
    const diagnosis = {
      causes: [{ kind, members: [], evidence: [] }],
      faults: [{ id: kind, members: [], to: new Date(nowMs - minuteMs).toISOString() }],
    }
    const toMs = nowMs - minuteMs
    const samples = [
      { atMs: toMs + 10_000, spanMs: 30_000, value: 9 },
      { atMs: toMs + 40_000, spanMs: 30_000, value: puts },
    ]
    const reader = {
      ...fakeReader(record),
      incident: async () => ({ record: { id: 'i', fromMs: 0, toMs, isOpen: false, diagnosis } }),
      samples: async (_cluster, { metrics }) =>
        metrics.includes('etcd_mvcc_put_total')
          ? [{ samples }, ...Array(idleMembers).fill({ samples: [{ ...samples[1], value: 0 }] })]
          : alarms.map((values) => ({ samples: values.map((value) => ({ value })) })),
      changes: async () => changes,
      incidentNotes: async () => [],
      incidents: async () => [(await reader.incident()).record],
      analysisProgress: async () => ({ throughMs: nowMs, queued: [] }),
    }
    const ended = { labels: { incident: 'i' }, activeMs: 0, startsMs: 0, endsMs: nowMs }
    expect(await endCheckOf(reader, record.clusters[0])(churn, ended, nowMs)).toBe(reason)
    const shown = await readIncident({ reader, nowMs }, { cluster: record.clusters[0].name, id: '20270105T140210Z' })
    expect(shown.faults[0].isEndUnseen === true).toBe(reason !== null)
    const { items } = await incidents({ reader, nowMs }, { cluster: record.clusters[0].name, from: '-1h', to: 'now' })
    expect(items[0].faults).toEqual(shown.faults)
    expect(incidentDuration(items[0], nowMs).startsWith('at least')).toBe(reason !== null)
  })

  it('dates churn by the elections that its rule counts', async () => {
    const ago = (minutes: number) => nowMs - minutes * minuteMs
    expect((await withContext({ activeMs: nowMs })).event).toEqual({ fromMs: ago(31), toMs: null })
    const resolved = { rule: 'etcdUnexplainedLeaderChurn', activeMs: ago(10), firing: false, endsMs: nowMs }
    expect((await withContext(resolved)).event).toEqual({ fromMs: ago(21), toMs: ago(11) })
  })

  it.each([0, 3_600])('dates a stopped scheduler by its last renewal, %i s after the alert fired', async (seconds) => {
    const measured = { evaluatedMs: nowMs + seconds * 1_000, value: 100 + seconds, threshold: 0 }
    const { activeMs } = await withContext({
      rule: 'ControlPlaneComponentStopped',
      activeMs: nowMs - 5_000,
      ...measured,
    })
    expect(activeMs).toBe(nowMs - 100_000)
  })

  it('dates a problem that had to last before its alert became active', async () => {
    const { activeMs } = await withContext({ rule: 'ServiceLostEndpoints', activeMs: nowMs, threshold: 300 })
    expect(activeMs).toBe(nowMs - 5 * minuteMs)
  })

  it.each([
    ['log', 'm1', true],
    ['metric', 'm1', false],
    ['log', 'm3', false],
  ])('about churn, with evidence from a %s of %s, quotes the incident: %s', async (source, member, isQuoted) => {
    const causes = [
      { title: 'm1 crashed', members: [member], evidence: [{ source, supports: true }], nextStep: 'Check its disk.' },
    ]
    const diagnosis = { causes, leaderChanges: [{ at: '2026-03-01T02:39:00.000Z' }] }
    const incidents = async () => [{ id: 'i', fromMs: 0, toMs: 0, diagnosis }]
    const { surroundings } = await withContext({}, recordOf(), [], { incidents })
    expect(surroundings.includes('Incident: m1 crashed. Check its disk.')).toBe(isQuoted)
    expect(surroundings.includes('The log of m1 shows whether')).toBe(!isQuoted)
  })

  it.each([
    [62, 'At 03:00: 3 of 3 members healthy. Database of m1 needs defragmenting.'],
    [30, 'At 03:00: 3 of 3 members healthy.'],
  ])('resolves with a mostly free file of %d of 64 MiB that does not grow', async (size, health) => {
    const members = recordOf().clusters[0].snapshot.document.members.map((member) => ({
      ...member,
      dbSizeBytes: (member.name === 'm1' ? size : 4) * mib,
      dbSizeInUseBytes: 3 * mib,
    }))
    const { brief } = await withContext({ firing: false, endsMs: nowMs }, recordOf({ members }))
    expect(brief.health).toBe(health)
  })

  it('states the member count once if one member is down and another is degraded', async () => {
    const [a, b, c] = recordOf().clusters[0].snapshot.document.members
    const members = [{ ...a, healthy: false, error: 'refused' }, b, { ...c, degraded: 'Slow reads' }]
    const { health } = await withContext({}, recordOf({ members }))
    expect(health.match(/of 3 members healthy|m3: slow reads/g)).toEqual(['of 3 members healthy', 'm3: slow reads'])
  })

  it('gives the finding, health, most frequent cause and link, as documented in the guide', async () => {
    const receiver = await startHttpReceiver()
    const deliver = createDeliver({
      check: () => true,
      resolve: systemResolve,
      timeoutMs: 60_000,
      nowMs: () => nowMs,
      ca: null,
    })
    await deliver(fakeChannel('hook', { target: { kind: 'webhook', url: receiver.url } }), {
      key: 'k',
      externalUrl,
      notification: {
        reason: 'firing',
        groupKey: 'g',
        groupLabels,
        stillFiring: true,
        firingSeverities: ['warning'],
        alerts: [await withContext()],
      },
    })
    const payload = JSON.parse(receiver.requests[0]?.body ?? '')
    const documented = JSON.parse(/```json\n(.*?)```/s.exec(readText('docs/guides/alerting.md'))?.[1] ?? '')
    expect(payload).toMatchObject(documented)
    const [{ generatorURL }] = documented.alerts
    expect(payload.text.split('\n').slice(0, 6)).toEqual([
      'warning: Since 2026-03-01 03:00 UTC. Writes pause during an election. At 03:00: 3 of 3 members healthy.',
      'Likely cause: m1 dropped its connections without transferring leadership (2 of 3 changes).',
      expect.stringMatching(/^Next: The log of m1 shows/),
      `Details: ${generatorURL}`,
    ])
  })

  it('uses a finding as the title of a group, and includes shared context once', async () => {
    const alerts = await Promise.all(['m1', 'm2'].map((id) => withContext({ id, summary: `prod: ${id} is full` })))
    const { title, entries } = messageText(fakeChannel('hook'), {
      key: 'k',
      externalUrl,
      notification: { reason: 'firing', groupKey: 'g', groupLabels, stillFiring: true, firingSeverities: [], alerts },
    })
    expect(title).toBe('[FIRING:2] prod: m1 is full (and 1 more)')
    expect(entries.map(({ lines }) => lines[1].text.includes('3 of 3'))).toEqual([true, false])
    expect(entries[1].lines[0].text).toContain('m2 is full')
  })

  /** The database grows by 1 MiB per minute. Pods get the most writes, but only `/reports` adds to the live data. */
  function growingRecord(compactRevision: string) {
    const record = recordOf({ compactRevision })
    const points = Array.from({ length: 21 }, (_, m) => [nowMs + (m - 20) * minuteMs, (40 + m) * mib] as const)
    record.clusters = record.clusters.map((row) => ({ ...row, epochs: [epochRow({ storedRevision: 3n })] }))
    record.series = [{ labels: {}, points }]
    record.rows = [
      changeRow('/registry/pods/shop/web', 1, { resource: 'pods', valueBytes: mib }),
      changeRow('/reports/daily/1', 2, { resource: '/reports', valueBytes: 8 * mib, atMs: nowMs - minuteMs }),
      changeRow('/registry/pods/shop/web', 3, { resource: 'pods', valueBytes: mib, atMs: nowMs }),
    ]
    record.topWriters = [{ label: 'pods', changes: 12, bytes: 12 * mib, meaningless: 0 }]
    return record
  }

  it.each([
    ['the prefix whose keys grow', '2', '/reports/ is growing fastest'],
    ['the most written prefix if nothing is compacted', '0', '/registry/pods/ is growing fastest, never compacted'],
  ])('gives the forecast once, with %s', async (_what, compactRevision, cause) => {
    const sent = await withContext({ rule: 'etcdExcessiveDatabaseGrowth' }, growingRecord(compactRevision))
    expect(sent.surroundings).toBe(
      `Database full in about 4 min: 60 MiB of 64 MiB used, ${cause}. Defragmentation would reclaim 10 MiB.`,
    )
    expect(sent.health).not.toContain('Database full')
  })

  it('gives the same time in the summary of a forecast alert as in its text', async () => {
    const stale = { rule: 'etcdQuotaFullSoon', summary: 'prod: database full in about 14 min' }
    expect((await withContext(stale, growingRecord('2'))).summary).toBe('prod: database full in about 4 min')
  })

  it.each([
    ['m1', /^On etcd 3.5.30, [^.]*\. Defragment m1: 98% of its file is free\. Run `etcdctl .* defrag`/],
    ['m2', /delete data/],
  ])('advises deleting data only if the file of %s is not mostly free', async (member, step) => {
    const sent = await withContext({ rule: 'etcdDatabaseQuotaLowSpace', labels: { member } }, recordOf({}, mib))
    expect(sent.brief.next).toMatch(step)
  })

  it('names no prefix if none explains the growth', async () => {
    expect((await withContext({ rule: 'etcdExcessiveDatabaseGrowth' })).surroundings).toBe(
      'Database: 60 MiB of 64 MiB used, never compacted. Defragmentation would reclaim 10 MiB.',
    )
  })

  it('gives the exact cause of stopped recording', async () => {
    const error = 'The client certificate has expired.'
    const stopped = await withContext(
      { rule: 'etcdscopeSourceUnreachable' },
      recordOf({ state: 'reconnecting', error }),
    )
    expect(stopped.surroundings).toBe(`Cause: ${error}`)
    expect(stopped.health).toContain(`Cannot connect to etcd: ${error}`)
  })

  it('does not blame a gap on a resource that a live cluster cannot read', async () => {
    const record = recordOf({ state: 'live', error: 'Not recorded: secrets (cannot be decrypted)' })
    expect((await withContext({ rule: 'etcdscopeRecordingGap' }, record)).surroundings ?? '').not.toContain('Cause')
  })

  it('lists only the member events near the start of the alert', async () => {
    const record = recordOf()
    record.memberStates.push({
      memberId: 'a3',
      name: 'm3',
      state: 'down',
      term: null,
      fromMs: nowMs - minuteMs,
      toMs: nowMs,
    })
    expect((await withContext({ rule: 'etcdQuorumAtRisk' }, record)).surroundings).toContain(
      'm3 stopped responding at 02:59:00 UTC. m2 replaced m1 as leader at 02:59:00 UTC.',
    )
    const earlier = await withContext({ rule: 'etcdQuorumAtRisk', startsMs: nowMs - 80 * minuteMs }, record)
    expect(earlier.surroundings).toBeUndefined()
  })

  it.each([{ firing: false }, { rule: 'RBACWidened' }, { rule: 'Deleted rule' }])(
    'has health but no cause for %j',
    async (overrides) => {
      expect(await withContext(overrides)).toEqual({
        ...alert,
        ...overrides,
        ...(overrides.firing === false && { state: { healthyMembers: 3 } }),
        brief: expect.not.objectContaining({ cause: expect.anything() }),
        health: expect.stringContaining('3 of 3'),
      })
    },
  )

  it('is sent without context if the database cannot be read', async () => {
    const logged: string[] = []
    expect(await withContext({}, { ...recordOf(), broken: new Error('the database is busy') }, logged)).toEqual({
      ...alert,
      brief: {},
    })
    expect(logged[0]).toContain('cannot add cluster health to a notification: the database is busy')
  })

  it("adds context to a built-in description, but not to a custom rule's", () => {
    const described = { ...alert, health: 'Healthy.', annotations: { description: 'Text.' } }
    expect(annotationsOf(described)).toMatchObject({ description: 'Text.', health: 'Healthy.' })
    expect(annotationsOf({ ...described, rule: 'etcdNoLeader' }).description).toBe('Healthy.\nText.')
  })

  it('links the runbook of every built-in rule, unless the rule has its own URL', () => {
    for (const { name } of builtInRules) {
      expect(runbookUrlOf('', { ...alert, rule: name })).toBe('/c/prod/alerts/firing/4f1c-mm75#runbook')
    }
    expect(runbookUrlOf('', { ...alert, rule: 'etcdAlarm', runbookUrl: externalUrl })).toBe(externalUrl)
    expect(runbookUrlOf('', alert)).toBeNull()
  })
})

it.each([
  ['Members and quorum', 'members'],
  ['Database', 'database'],
  ['Certificates', 'certificates'],
  ['Recording', 'recording'],
  ['Kubernetes workloads', 'keys'],
  ['Configuration and security', 'keys'],
])('the built-in rules under %s have the topic %s', (group, topic) => {
  expect(new Set(builtInTopics[group]?.map(({ rule }) => topicOf(rule.measure)))).toEqual(new Set([topic]))
})

it.each([
  [
    { kind: 'state', state: 'unplanned-leader-changes' },
    1,
    {},
    'Custom: 1 unplanned leader change in the last 15 minutes (threshold 0)',
  ],
  [{ kind: 'changes', where: {} }, 2, { key: '/a' }, 'Custom: 2 changes in the last minute for key /a (threshold 0)'],
  [
    { kind: 'state', state: 'applied-lag' },
    7,
    { member: 'm1', member_id: 'a1' },
    'Custom: 7 for member m1 (threshold 0)',
  ],
  [{ kind: 'state', state: 'applied-lag' }, null, {}, 'Custom: no data'],
])('generates a summary for %j', (measure, value, labels, expected) => {
  const rule = alertRuleInput.parse({ ...churn, name: 'Custom', measure })
  expect(defaultSummary(rule, 'prod', { value, threshold: 0, labels }, 'count')).toEqual([`prod: ${expected}`])
})

it('reports a blocked channel address without a delivery', async () => {
  const target = { kind: 'webhook', url: 'https://hooks.test/secret' } as const
  const policy = { allowPrivate: false, allow: [] }
  const loopback = async () => [{ address: '127.0.0.1', family: 4 }]
  expect(await blockedTarget(target, policy, loopback)).toMatch(/^hooks\.test is 127\.0\.0\.1, .*alerts\.allowTargets/)
  expect(await blockedTarget(target, { ...policy, allow: ['hooks.test'] }, loopback)).toBeNull()
  expect(await blockedTarget(target, policy, () => Promise.reject(new Error('ENOTFOUND')))).toBeNull()
})
