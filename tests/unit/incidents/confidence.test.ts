// @module-tag replay

import { afterAll, describe, expect, it } from 'vitest'
import { analyze } from '@/lib/incidents/analyze'
import { diagnose } from '@/lib/incidents/diagnose'
import { groupIncidents } from '@/lib/incidents/groupIncidents'
import { SampleGrid } from '@/lib/incidents/timeline/sampleGrid'
import { readTimeline } from '@/lib/incidents/timeline/timeline'
import { createLogParser } from '@/lib/logs/parse/logParser'
import { type ClusterRef, openAuditStore } from '@/lib/store'
import { faultFixtures } from '../../support/history/faultRecording'
import { faultRecordings, replayFault } from '../../support/history/recordedFaults'
import { at, type Model, openIncidentDatabase } from './modelCluster'

const db = await openIncidentDatabase()
const logStore = await openAuditStore(db.options)
afterAll(async () => {
  await logStore.close()
  await db.close()
})

async function analyzed(cluster: ClusterRef, span = { fromMs: at(0), toMs: at(150) }, reader = db.reader) {
  const analysis = analyze(await readTimeline(reader, cluster, new SampleGrid(span), span.toMs))
  const groups = groupIncidents(analysis)
  const incidents = await Promise.all(groups.map((group) => diagnose(reader, cluster, group, analysis)))
  return { ...analysis, groups, incidents }
}

async function replay(name: string) {
  const [recording] = faultRecordings(`${name}-1`)
  const { truth, logs } = recording
  const cluster = await replayFault(db.writer, { ...recording, changes: [] })
  const [withoutLogs] = (await analyzed(cluster, truth)).incidents
  for (const [member, text] of Object.entries(logs)) {
    await logStore.appendLog(
      cluster,
      createLogParser({ member, timeZone: 'UTC' }).parse(text.split('\n'), truth.toMs).entries,
    )
  }
  const [withLogs] = (await analyzed(cluster, truth)).incidents
  return { cluster, truth, withoutLogs, withLogs }
}

describe('peer TLS errors while no member is seen to be down or leaderless', () => {
  const [recording] = faultRecordings('untrusted-peer-certificate', `${faultFixtures}/etcd-3.6`)
  const { truth } = recording

  async function causeFrom(scenario: string, keeps: (line: { member: string; kind: string }) => boolean) {
    const states = recording.states.map((one) => ({ ...one, members: recording.states[0].members }))
    const cluster = await replayFault(db.writer, { ...recording, truth: { ...truth, scenario }, states, changes: [] })
    for (const [member, text] of Object.entries(recording.logs)) {
      const { entries } = createLogParser({ member, timeZone: 'UTC' }).parse(text.split('\n'), truth.toMs)
      await logStore.appendLog(cluster, entries.filter(keeps))
    }
    const { incidents } = await analyzed(cluster, truth)
    return incidents.flatMap(({ causes }) => causes).find(({ kind }) => kind === 'peer-tls')
  }

  it('names the member that all failing links share', async () => {
    expect(await causeFrom('all-logs', () => true)).toMatchObject({ members: truth.members })
  })

  it('does not confirm that the members that rejected a certificate are at fault', async () => {
    const cause = await causeFrom('rejections', ({ kind }) => kind === 'connection-rejected')
    expect(cause).toMatchObject({ confidence: 'possible' })
  })
})

describe('on recordings of real etcd', () => {
  it('only the log tells a flapping network from a pause, and the incident stays open between the outages', async () => {
    const { cluster, truth, withoutLogs, withLogs } = await replay('flapping-network')
    expect(withoutLogs.title).toBe('m4 was unreachable: possibly its network or a paused process')
    expect(withoutLogs.causes[0]).toMatchObject({ confidence: 'possible', check: expect.stringContaining('log of m4') })
    expect(withLogs.causes[0]).toMatchObject({
      kind: 'member-isolated',
      title: 'Suspected: m4 keeps losing its network',
    })
    expect(withLogs.observations.join()).toContain('m4 did not respond 4 times')
    for (let toMs = truth.faultFromMs + 10_000; toMs < truth.faultToMs; toMs += 4_000) {
      const { groups } = await analyzed(cluster, { ...truth, toMs })
      expect(groups.map(({ quietAtMs }) => quietAtMs > toMs)).toEqual([true])
    }
  })

  it('a restart loop is traced to the reads in its last seconds', async () => {
    const { withLogs } = await replay('lists-exhaust-memory')
    expect(withLogs.title).toContain('possibly because large reads exhaust its memory')
    expect(withLogs.causes[0]).toMatchObject({ prefix: '/app/pods/', client: '127.0.0.1', confidence: 'possible' })
  })

  it('stopped traffic is only listed while etcd serves reads, and is critical if the log shows rejected certificates', async () => {
    const { withoutLogs, withLogs } = await replay('expired-client-certificate')
    expect(withoutLogs).toMatchObject({
      severity: 'info',
      causes: [{ kind: 'traffic-drop', confidence: 'possible' }],
    })
    expect(withLogs).toMatchObject({ severity: 'critical', impact: { level: 'unavailable' } })
  })

  it('several crashes are one cause', async () => {
    expect((await replay('killed-leaders')).withLogs.causes).toMatchObject([
      { title: '3 suspected crashes: m0 twice and m1 once' },
    ])
  })

  it('reads that wait for the slow disk of the last follower are not blamed on the network', async () => {
    expect((await replay('slow-disk-in-bare-quorum')).withLogs.causes.map(({ kind }) => kind)).toEqual([
      'slow-disk',
      'member-stopped',
    ])
  })

  it('errors are listed by method and code', async () => {
    expect((await replay('oversized-requests')).withoutLogs.observations.join()).toContain('Put with InvalidArgument')
  })

  it.each([
    ['distant-leader', /m0 transferred leadership to m4/],
    ['unstarted-member', /was added as a voter/],
    ['lowered-quota', /Quota on m1 changed from 2 GiB to 16 KiB.*election-timeout on m1 changed from 1s to 2s/],
  ])('%s is preceded by its change', async (name, text) => {
    expect((await replay(name)).withLogs.precededBy.map(({ summary }) => summary).join(' ')).toMatch(text)
  })
})

/** Sets these values on all members in a period. */
const during =
  (from: number, to: number, values: Record<string, number>): Model =>
  (signal, _, seconds) =>
    seconds > from && seconds <= to ? values[signal] : undefined
const slowReads = during(40, 150, { readLatency: 0.5 })

it.each<[string, Model, string[]]>([
  ['lasts as long as the harm', during(40, 150, { fsync: 0.2 }), []],
  ['is much shorter than the harm', during(40, 60, { fsync: 0.2 }), ['reads']],
  [
    'cannot delay reads',
    (signal, member, s) => (signal === 'clockOffset' && member === 'm1' && s > 40 ? 4 : undefined),
    ['reads'],
  ],
])('a measured condition that %s is only suspected, and lists what it does not explain', async (_, model, kinds) => {
  const [{ title, causes }] = (await analyzed(await db.addModel((...query) => model(...query) ?? slowReads(...query))))
    .incidents
  expect(causes[0].confidence).toBe('possible')
  expect(causes[0].unexplained.map(({ kind }) => kind)).toEqual(kinds)
  expect(title).toMatch(/^Suspected: /)
})

it('the end of a batch job is no incident', async () => {
  expect((await analyzed(await db.addModel(during(20, 100, { puts: 100 })))).incidents).toEqual([])
})

it('an unknown cause names a preceding upgrade, and does not repeat the observations', async () => {
  const cluster = await db.addModel(slowReads)
  const scrape = (seconds: number, server_version: string) => ({
    atMs: at(seconds),
    samples: [
      { metric: 'etcd_server_version', labels: { member: 'm1', server_version }, kind: 'gauge', value: 1, spanMs: 0 },
    ],
  })
  await db.writer.importSamples(cluster, [scrape(20, '3.5.30'), scrape(30, '3.6.6')])
  const [{ causes }] = (await analyzed(cluster)).incidents
  expect(causes[0]).toMatchObject({
    kind: 'unknown',
    evidence: [],
    summary: expect.stringContaining('m1 changed from etcd 3.5.30 to 3.6.6'),
  })
})

it.each([
  [2, null],
  [500, '/app/jobs/'],
])('in a flood of 500 writes per second, %i recorded per second name the prefix %s', async (perSecond, prefix) => {
  const rows = Array.from({ length: Math.min(500, 55 * perSecond) }, (_, i) => ({
    key: Buffer.from('/app/jobs/1'),
    atMs: at(115 - i / perSecond),
  }))
  const { incidents } = await analyzed(await db.addModel(during(60, 120, { puts: 500 })), undefined, {
    ...db.reader,
    changes: async () => rows,
  })
  expect(incidents[0].causes[0]).toMatchObject({ kind: 'write-flood', prefix })
})

/** Returns the states of m2, which follows from the first time, is down from the second, and so on. */
const alternatingStates = (edges: number[]) =>
  edges.slice(1).map((to, i) => ({
    memberId: 'm2',
    name: 'm2',
    state: i % 2 ? 'down' : 'follower',
    fromMs: at(edges[i]),
    toMs: at(to),
  }))

it('a restart is marked once, at its end, even if the member responded in between', async () => {
  const cluster = await db.addModel((signal, member, seconds) =>
    signal === 'processStart' && member === 'm2' && seconds > 60 ? at(63) / 1000 : undefined,
  )
  const states = alternatingStates([0, 60, 61, 62, 64, 150])
  const { operations } = await analyzed(cluster, undefined, { ...db.reader, memberStates: async () => states })
  expect(operations).toMatchObject([{ fromMs: at(64), summary: 'm2 restarted. It was down for 4 s.' }])
})

it.each([
  ['restarted', -600, 63],
  ['resumed', 600, -30],
])('knows that a member %s although its clock is off by %i s', async (end, offset, startedAt) => {
  // The member is first scraped after its outage, so only its start time shows whether it restarted.
  const cluster = await db.addModel((signal, member, seconds) => {
    if (member !== 'm2') return undefined
    if (seconds < 70) return null
    return { clockOffset: offset, processStart: at(startedAt + offset) / 1000 }[signal]
  })
  const leader = { memberId: 'm0', name: 'm0', state: 'leader', term: 2n, fromMs: at(0), toMs: at(150) }
  const states = [leader, ...alternatingStates([0, 60, 64, 150])]
  const grid = new SampleGrid({ fromMs: at(0), toMs: at(150) })
  const timeline = await readTimeline({ ...db.reader, memberStates: async () => states }, cluster, grid, at(150))
  expect(timeline.historyOf('m2').outages).toEqual([{ fromMs: at(60), toMs: at(64), end }])
})

it.each([
  { readLatency: 0.04, kinds: [] },
  { readLatency: 1.1, kinds: ['cpu-starvation'] },
])('slow Status calls of a single member, with reads of $readLatency s, suggest $kinds', async (slow) => {
  const cluster = await db.addModel((signal, member, seconds) => {
    if (member !== 'm0') return null
    return seconds > 90 ? { statusLatency: 1, readLatency: slow.readLatency }[signal] : undefined
  })
  const states = [{ memberId: 'm0', name: 'm0', state: 'leader', fromMs: at(0), toMs: at(150) }]
  const { findings } = await analyzed(cluster, undefined, { ...db.reader, memberStates: async () => states })
  expect(findings.map(({ kind }) => kind)).toEqual(slow.kinds)
})
