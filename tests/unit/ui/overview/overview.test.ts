import { describe, expect, it } from 'vitest'
import { historyGaps } from '@/app/_charts/prepareGaps'
import { newestRate } from '@/app/_screens/overview/newestRate'
import { recentConfigChanges } from '@/app/_screens/overview/recentConfigChanges'
import { findScreen } from '@/app/_screens/screenPaths'
import { keyspaceProgress } from '@/app/_ui/frame/keyspaceProgress'
import { navSections, sectionOfScreen, sectionPath } from '@/app/_ui/frame/navSections'
import { recordingStatus } from '@/app/_ui/frame/recordingStatus'
import { unhealthyMembers } from '@/app/_ui/frame/unhealthyMembers'
import type { Change, Cluster, LeaderChange, Severity } from '@/lib/contract'
import { quorumOf } from '@/lib/contract/clusters/quorum'
import { clusterHealth } from '@/lib/format/clusterHealth'
import { formatRecordingStatus, quotaStatus, recordedSince } from '@/lib/format/clusterStatus'
import { type ClusterFacts, overviewSummary } from '@/lib/format/overviewSummary'
import { member, unreachableMember } from '../membersFixtures'

const now = Date.parse('2026-03-01T12:00:00.000Z')
const iso = (ms: number) => new Date(ms).toISOString()
const DAY = 86_400_000

function cluster(more: Partial<Cluster> = {}): Cluster {
  return {
    name: 'prod',
    clusterId: 'a',
    epoch: 1,
    source: 'etcd',
    demo: false,
    labels: {},
    version: '3.5.30',
    state: 'live',
    error: null,
    since: iso(now - DAY),
    leader: { memberId: 'b', name: 'm1', since: iso(now - DAY) },
    raftTerm: '3',
    quorum: quorum(3),
    revision: '100',
    compactRevision: '1',
    storedRevision: '98',
    lagMs: 200,
    firstTime: iso(now - 2 * DAY),
    epochs: [],
    coverage: [],
    gaps: [],
    dbSizeBytes: 2 ** 30,
    dbSizeInUseBytes: 2 ** 29,
    quotaBytes: 2 ** 31,
    noQuota: false,
    quota: { fullAt: null, growthBytesPerDay: null, mainPrefix: null, reclaimableBytes: null },
    alarms: [],
    alarmsKnown: true,
    foreign: [],
    backup: null,
    diverged: [],
    restrictions: [],
    ...more,
  }
}
const quorum = (healthy: number, voters = 3) =>
  quorumOf(
    Array.from({ length: voters }, (_, at) => (at < healthy ? member('a') : unreachableMember('a'))),
    null,
  )
const leaderChangeAgo = (agoMs: number, planned = false): LeaderChange => ({
  at: iso(now - agoMs),
  term: '3',
  fromMemberId: 'a',
  fromName: 'm0',
  toMemberId: 'b',
  toName: 'm1',
  leaderlessMs: 900,
  planned,
  classification: planned ? 'planned' : 'unplanned',
  elections: 1,
  revision: null,
  causes: [],
})

it('finds when recording began, ignoring objects that were only listed', () => {
  expect(recordedSince(cluster({ firstTime: iso(now), recordedSince: iso(now + 60_000) }))).toBe(iso(now + 60_000))
})

it('says since when a stopped collector has sent no data, in the headline, the sidebar and charts', () => {
  const stopped = cluster({ state: 'stopped', since: iso(now - 5000), isCollectorSilent: true })
  expect(clusterHealth(stopped, now)).toMatchObject({ tone: 'critical', label: 'No data since 11:59:55' })
  expect(recordingStatus([stopped], null).detail).toMatch(/^No data since .*11:59/)
  expect(historyGaps(stopped, { fromMs: now - 60_000, toMs: now }).at(-1)?.reason).toMatch(/^No data since .*11:59/)
})

describe('cluster health', () => {
  it.each<[string, Partial<Cluster>, string, string, string]>([
    ['all healthy', {}, 'ok', '3 of 3 members healthy', 'tolerates 1 failure'],
    ['a single member', { quorum: quorum(1, 1) }, 'ok', '1 of 1 member healthy', 'tolerates 0 failures'],
    ['one down', { quorum: quorum(2) }, 'warn', '2 of 3 members healthy', 'tolerates 0 failures'],
    ['quorum lost', { quorum: quorum(1) }, 'critical', 'No quorum', '1 of 3 members responding, 2 needed'],
    [
      'all responses are still awaited',
      { quorum: { ...quorum(0), state: 'unknown', unknown: 3 } },
      'warn',
      'Quorum not confirmed',
      '0 of 3 members healthy, 3 unknown',
    ],
    [
      'no member responds',
      { quorum: quorum(0), error: 'connection refused' },
      'critical',
      'Not reachable',
      'connection refused',
    ],
    ['no leader', { leader: null }, 'critical', 'No leader', '3 of 3 members healthy'],
    [
      'out of space',
      { alarms: [{ memberId: 'a', type: 'NOSPACE' }], dbSizeBytes: 2 ** 31 },
      'critical',
      'NOSPACE alarm',
      'etcd rejects writes',
    ],
    [
      'apiserver',
      { source: 'apiserver', version: '1.34.3', quorum: quorum(0, 0) },
      'ok',
      'API server responding',
      'Kubernetes 1.34.3',
    ],
    [
      'unreachable apiserver',
      { source: 'apiserver', state: 'reconnecting', error: 'The apiserver refuses', quorum: quorum(0, 0) },
      'critical',
      'Not recorded',
      'The apiserver refuses',
    ],
    [
      'apiserver with a forbidden resource',
      { source: 'apiserver', version: '1.34.3', error: 'Not recorded: secrets (not permitted)', quorum: quorum(0, 0) },
      'info',
      'API server responding',
      'Kubernetes 1.34.3. Not recorded: secrets (not permitted)',
    ],
    [
      'first connection failed',
      { state: 'reconnecting', error: 'Refused.', quorum: quorum(0, 0), coverage: [], storedRevision: null },
      'critical',
      'Cannot connect to etcd',
      'Refused',
    ],
    [
      'never reached',
      { state: 'reconnecting', error: 'wrong CA', quorum: quorum(0, 0) },
      'critical',
      'Not recorded',
      'wrong CA',
    ],
    ['just started', { state: 'backfilling', quorum: quorum(0, 0) }, 'unknown', 'Members not seen yet', 'connecting'],
  ])('describes the case: %s', (_, facts, tone, label, detail) => {
    expect(clusterHealth(cluster(facts))).toEqual({ tone, label, detail })
  })
})

it('says what was seen last while the API server is down, and blames no unrelated note for the quorum', () => {
  const unknown = { ...quorum(0), state: 'unknown', unknown: 3, responding: 0 }
  const blind = { source: 'apiserver', quorum: unknown, leader: null }
  const lastObserved = { at: iso(now - 5_000), summary: 'cp2 had no leader' }
  const down = cluster({ ...blind, state: 'reconnecting', error: 'Refused.', lastObserved })
  expect(clusterHealth(down, now).detail).toBe('Refused. Last seen 11:59:55: cp2 had no leader')
  const partial = cluster({ ...blind, error: 'Not recorded: podtemplates' })
  expect(clusterHealth(partial, now)).toMatchObject({
    label: 'Quorum not confirmed',
    detail: expect.stringMatching(/3 unknown$/),
  })
})

describe('overview headline', () => {
  const quiet: ClusterFacts = { leaderChanges: [], workloads: null, alerts: [], problems: [] }
  const summarize = (clusters: readonly Cluster[], leaderChanges: readonly LeaderChange[] = []) =>
    overviewSummary(clusters, (name) => (name === 'prod' ? { ...quiet, leaderChanges } : quiet), now)

  it.each<[string, readonly Cluster[], readonly LeaderChange[], string, string, string]>([
    ['none watched', [], [], 'unknown', 'No cluster is watched', ''],
    ['an archive only', [cluster({ state: 'archived' })], [], 'unknown', 'No cluster is watched', ''],
    ['one healthy cluster', [cluster()], [], 'ok', '3 of 3 members healthy, tolerates 1 failure', ''],
    ['two healthy clusters', [cluster(), cluster({ name: 'b' })], [], 'ok', 'All 2 clusters are healthy', ''],
    [
      'a planned leader change',
      [cluster()],
      [leaderChangeAgo(60_000, true)],
      'ok',
      '3 of 3 members healthy, tolerates 1 failure',
      '',
    ],
    [
      'an old unplanned leader change',
      [cluster()],
      [leaderChangeAgo(2 * 3_600_000)],
      'ok',
      '3 of 3 members healthy, tolerates 1 failure',
      '',
    ],
    [
      'one down',
      [cluster({ quorum: quorum(2) })],
      [],
      'warn',
      'prod needs attention',
      'prod tolerates no further failure.',
    ],
    [
      'no leader',
      [cluster({ leader: null }), cluster({ name: 'b' })],
      [],
      'critical',
      '1 of 2 clusters needs attention',
      'prod has no leader.',
    ],
    [
      'an unreachable cluster',
      [cluster(), cluster({ name: 'lab', quorum: quorum(0), state: 'reconnecting' })],
      [],
      'critical',
      '1 of 2 clusters needs attention',
      'lab is not reachable (no member responds).',
    ],
    [
      'refused',
      [cluster(), cluster({ name: 'lab', quorum: quorum(0, 0), state: 'reconnecting', error: 'wrong password' })],
      [],
      'critical',
      '1 of 2 clusters needs attention',
      'lab is not recorded (wrong password).',
    ],
    [
      'quota near',
      [
        cluster({
          quota: { fullAt: iso(now + 9.2 * DAY), growthBytesPerDay: 1, mainPrefix: null, reclaimableBytes: null },
        }),
      ],
      [],
      'warn',
      'prod needs attention',
      'prod reaches its quota in about 9 days (1 GiB of 2 GiB used).',
    ],
  ])('summarizes the case: %s', (_, clusters, leaderChanges, tone, sentence, reasons) => {
    expect(summarize(clusters, leaderChanges)).toEqual({ tone, sentence, reasons })
  })

  const healthCounts = { total: 12, Healthy: 5, Degraded: 7, Progressing: 0, Unknown: 0, Suspended: 0 }
  const alertsWith = (...severities: Severity[]) => severities.map((severity) => ({ severity }))
  it.each<[string, Partial<ClusterFacts>, string, string]>([
    ['degraded workloads', { workloads: { healthCounts } }, 'critical', 'prod has 7 degraded workloads.'],
    ['a critical alert', { alerts: alertsWith('warning', 'critical') }, 'critical', 'prod has 1 critical alert.'],
    ['warnings', { alerts: alertsWith('warning', 'info', 'warning') }, 'warn', 'prod has 2 warnings.'],
    [
      'degraded workloads and an alert',
      { workloads: { healthCounts }, alerts: alertsWith('critical') },
      'critical',
      'prod has 7 degraded workloads.',
    ],
    [
      'an open incident',
      { incidents: [{ severity: 'warning', title: 'Slow disk on m2' }] },
      'warn',
      'prod has an open incident (Slow disk on m2).',
    ],
    ['an info incident', { incidents: [{ severity: 'info', title: 'Election' }] }, 'ok', ''],
    ['an info alert', { alerts: alertsWith('info') }, 'ok', ''],
    [
      'a Service that no alert reports yet',
      { problems: [{ severity: 'critical' }] },
      'critical',
      'prod has 1 open Kubernetes problem.',
    ],
  ])('reflects %s', (_, facts, tone, reasons) => {
    expect(overviewSummary([cluster()], () => ({ ...quiet, ...facts }), now)).toMatchObject({ tone, reasons })
  })

  it.each(['leaderChanges', 'workloads', 'alerts', 'problems'])('calls no cluster healthy without its %s', (fact) => {
    const factsOf = (name: string) => (name === 'b' ? { ...quiet, [fact]: undefined } : quiet)
    expect(overviewSummary([cluster(), cluster({ name: 'b' })], factsOf, now)).toMatchObject({
      tone: 'unknown',
      sentence: 'The health of 2 clusters is not known yet',
    })
  })

  it('reports the recording lag in addition to the current health', () => {
    const behind = cluster({ lagMs: 40_000 })
    expect(summarize([behind])).toEqual({ ...summarize([cluster()]), reasons: 'Recording is 40 s behind.' })
    expect(summarize([behind, cluster({ name: 'dev' })]).reasons).toBe('Recording of prod is 40 s behind.')
    expect(summarize([cluster({ name: 'dev', lagMs: 9_000 }), behind]).reasons).toBe(
      'Recording of 2 clusters is up to 40 s behind.',
    )
    expect(summarize([cluster({ lagMs: 40_000, state: 'reconnecting' })]).reasons).not.toContain('behind')
    expect(formatRecordingStatus(behind, [])).toBe('lag 40 s')
  })

  it('mentions an unplanned leader change in the last hour with its time', () => {
    expect(summarize([cluster()], [leaderChangeAgo(60_000)]).reasons).toMatch(
      /^prod had an unplanned leader change at \d\d:\d\d:\d\d\.$/,
    )
  })
})

it.each<[string, Partial<Cluster>, string, string]>([
  [
    'soon',
    { quota: { fullAt: iso(now + 9 * DAY), growthBytesPerDay: 1, mainPrefix: null, reclaimableBytes: null } },
    'warn',
    'full in about 9 days',
  ],
  [
    'far',
    { quota: { fullAt: null, growthBytesPerDay: 5, mainPrefix: null, reclaimableBytes: null } },
    'neutral',
    'not full within 90 days',
  ],
  ['no compaction', { compactRevision: '0' }, 'neutral', '512 MiB in use, never compacted'],
  ['no forecast', {}, 'neutral', '512 MiB in use'],
  [
    'alarm',
    { alarms: [{ memberId: 'a', type: 'NOSPACE' }], dbSizeBytes: 2 ** 31 },
    'critical',
    'full: etcd rejects writes',
  ],
  [
    'alarm after defragmentation',
    { alarms: [{ memberId: 'a', type: 'NOSPACE' }] },
    'critical',
    'space is available: disarm the alarm',
  ],
  ['switched off', { quotaBytes: null, noQuota: true }, 'neutral', 'no quota'],
  ['not reported', { quotaBytes: null }, 'neutral', 'quota unknown (default 2 GiB)'],
])('describes the quota: %s', (_, facts, tone, label) => {
  expect(quotaStatus(cluster(facts), now)).toEqual({ tone, label })
})

it('announces a long read of the keyspace', () => {
  const reading = (read: number, total: number | null) =>
    keyspaceProgress(cluster({ state: 'backfilling', backfill: { keys: { read, total }, heldBack: null } }))
  expect(reading(15_000, 60_000)).toBe('Reading the keyspace: 25 % of 60,000 keys.')
  expect(reading(8_000, null)).toBe('Reading the keyspace: 8,000 keys read.')
  expect(reading(32, 900)).toBeNull()
})

it('describes backfill progress, completeness and lag', () => {
  const backfillStatus = (
    read: number,
    total: number | null,
    heldBack: { latencyMs: number; usualMs: number } | null = null,
  ) => formatRecordingStatus(cluster({ state: 'backfilling', backfill: { keys: { read, total }, heldBack } }), [])
  expect(backfillStatus(1_999, 2_000)).toBe('backfilling, 99 % of 2,000 keys')
  expect(backfillStatus(2_000, 2_000)).toBe('backfilling, hashing 2,000 keys')
  expect(backfillStatus(500, null)).toBe('backfilling, 500 keys read')
  expect(backfillStatus(1, 2, { latencyMs: 400, usualMs: 2 })).toBe('throttled: etcd takes 0.4 s for a read')
  expect(formatRecordingStatus(cluster(), [])).toBe('complete, lag 0.2 s')
  expect(formatRecordingStatus(cluster(), [{ fromMs: 1, toMs: 2, reason: 'x' }])).toBe('1 gap, lag 0.2 s')
  expect(formatRecordingStatus(cluster({ state: 'reconnecting', error: 'refused' }), [])).toBe('refused')
})

it('describes the progress of a first read through an API server, and then its remaining lists', () => {
  const keys = { read: 4_310, total: null, resources: { listed: 12, total: 58 } }
  const reading = cluster({ state: 'backfilling', backfill: { keys, heldBack: null } })
  expect(formatRecordingStatus(reading, [])).toBe('backfilling, 12 of 58 resources, 4,310 keys')
  const since = new Date(now).toISOString()
  const unreadable = ['unlisted', 'unlisted', 'forbidden'].map((reason, at) => ({ resource: `r${at}`, reason, since }))
  expect(formatRecordingStatus(cluster({ unreadable }), [])).toBe('2 resources left to list, lag 0.2 s')
})

describe('gaps in a time span', () => {
  const span = { fromMs: now - 3_600_000, toMs: now }

  it('extends a gap from the last revision before it to the first after it', () => {
    const gap = {
      epoch: 1,
      fromRevision: '5',
      toRevision: '9',
      reason: 'compacted',
      at: iso(now - 1000),
      from: iso(now - 60_000),
      to: iso(now - 30_000),
    }
    expect(historyGaps(cluster({ gaps: [gap] }), span)).toEqual([
      { fromMs: now - 60_000, toMs: now - 30_000, reason: 'compacted' },
    ])
  })

  it('omits revisions that etcd compacted before recording started', () => {
    const gap = {
      epoch: 1,
      fromRevision: '1',
      toRevision: '9',
      reason: 'compacted',
      at: iso(now - 60_000),
      from: null,
      to: iso(now - 30_000),
    }
    const epochs = [{ epoch: 1, startedAt: iso(now - 60_000), reason: null }]
    expect(historyGaps(cluster({ gaps: [gap], epochs, firstTime: iso(now - 30_000) }), span)).toEqual([
      { fromMs: span.fromMs, toMs: now - 30_000, reason: 'Recording starts here', kind: 'before' },
    ])
  })

  it('includes the time before recording started and since it stopped', () => {
    const gaps = historyGaps(
      cluster({ firstTime: iso(now - 600_000), state: 'reconnecting', error: 'refused', since: iso(now - 5000) }),
      span,
    )
    expect(gaps.map((gap) => [gap.fromMs - now, gap.toMs - now])).toEqual([
      [-3_600_000, -600_000],
      [-5000, 0],
    ])
  })
})

describe('current write rate', () => {
  it('uses the newest complete bucket unless it is stale', () => {
    const points = [
      [0, 1],
      [1000, 2],
      [2000, 3],
    ] as const
    expect(newestRate(points, 1000, 2500)).toBe(2)
    expect(newestRate(points, 1000, 60_000)).toBeNull()
  })
})

it('excludes derived objects and leased keys from recent changes', () => {
  const change = (resource: string | null, atMs: number, leaseId: string | null = null) =>
    ({ resource, at: iso(atMs), revision: '1', key: `/${resource}`, leaseId }) as Change
  const changes = [
    ...[change('pods', now), change('replicasets.apps', now), change('deployments', now - 2000)],
    ...[change(null, now - 1000), change('sessions', now - 500), change('sessions', now - 900, '7')],
    change(null, now - 5000),
  ]
  expect(recentConfigChanges(changes, 8).map(({ change: { resource }, times }) => [resource, times])).toEqual([
    [null, 2],
    ['deployments', 1],
  ])
})

describe('application layout', () => {
  it('resolves the path of every section back to that section', () => {
    for (const place of navSections) {
      const found = findScreen(sectionPath(place, 'prod-1'))
      expect([found?.cluster, sectionOfScreen(found)]).toEqual(['prod-1', place])
    }
  })

  it.each<[string, readonly Cluster[], string | null, string, string]>([
    ['one cluster', [cluster()], null, 'Recording', 'Lag 0.2 s'],
    [
      'backfilling',
      [cluster({ state: 'backfilling', revision: '5098' })],
      null,
      'Backfilling',
      '5,000 revisions to go',
    ],
    [
      'one of two clusters disconnected',
      [cluster(), cluster({ name: 'lab', state: 'reconnecting' })],
      null,
      'Recording 1 of 2',
      'lab not recorded',
    ],
    [
      'the selected cluster',
      [cluster(), cluster({ name: 'lab', state: 'stopped', error: 'disk full' })],
      'lab',
      'Not recording',
      'disk full',
    ],
    [
      'a live cluster and an archive',
      [cluster(), cluster({ name: 'old', state: 'archived' })],
      null,
      'Recording 1 cluster',
      'Lag 0.2 s',
    ],
    ['an archive', [cluster({ name: 'old', state: 'archived' })], 'old', 'Archived', 'up to revision 98'],
  ])('shows the recording status for %s', (_, clusters, chosen, title, detail) => {
    expect(recordingStatus(clusters, chosen)).toMatchObject({ title, detail })
  })
})

it('counts a member as unhealthy in the sidebar only if that was observed', () => {
  const oneDown = { ...cluster().quorum, voters: 3, healthy: 2, responding: 2, unknown: 0 }
  const countOf = (more: Partial<Cluster>) => unhealthyMembers([cluster(more)]).count
  expect(countOf({ quorum: oneDown })).toBe(1)
  expect(countOf({ quorum: { ...oneDown, unknown: 1 } })).toBe(0)
  expect(countOf({ quorum: { ...oneDown, healthy: 0, responding: 0 } })).toBe(0)
  expect(countOf({ quorum: oneDown, state: 'stopped' })).toBe(0)
})

it('starts the open gap where the recording ended, although the collector noticed that later', () => {
  const [asOf, since] = [1_000, 8_000].map((ms) => new Date(ms).toISOString())
  const history = { gaps: [], epochs: [], coverage: [], firstTime: null }
  const woken = { ...history, state: 'reconnecting', error: null, since, freshness: { keys: { asOf } } }
  expect(historyGaps(woken, { fromMs: 0, toMs: 9_000 })).toMatchObject([{ fromMs: 1_000, toMs: 9_000 }])
})
