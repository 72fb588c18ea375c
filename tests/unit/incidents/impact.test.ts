// @module-tag slow

import { afterAll, describe, expect, it } from 'vitest'
import { incidentBrief } from '@/lib/alerts/notify/message/incidentBrief'
import { incidentText } from '@/lib/alerts/notify/message/incidentText'
import { downloads } from '@/lib/api/handlers'
import { endpoints } from '@/lib/contract'
import { incidentOf as storedIncidentOf } from '@/lib/incidents/findIncidents'
import { developed } from '@/lib/incidents/record/revisions'
import { createLogParser } from '@/lib/logs/parse/logParser'
import { openAuditStore } from '@/lib/store'
import { faultRecordings, replayFault } from '../../support/history/recordedFaults'
import { change } from '../store/testDatabase'
import { at, type Lanes, openIncidentDatabase } from './modelCluster'

const db = await openIncidentDatabase()
afterAll(() => db.close())

/** The leader m0 is paused from second 60 on, and m1 is elected at second 65. */
const pausedUntil = (seconds: number): Lanes => ({
  m0: [
    [0, 'leader'],
    [61, 'down'],
    [seconds, 'follower', 3],
  ],
  m1: [
    [0, 'follower'],
    [65, 'leader', 3],
  ],
})

/** m0 and m1 fail at second 60. The cluster works again at `seconds`. */
const lostUntil = (seconds: number): Lanes => ({
  m0: [
    [0, 'leader'],
    [60, 'down'],
    [seconds, 'follower', 3],
  ],
  m1: [
    [0, 'follower'],
    [60, 'down'],
    [seconds, 'leader', 3],
  ],
  m2: [
    [0, 'follower'],
    [60, 'no-leader'],
    [seconds, 'follower', 3],
  ],
})

interface Scenario {
  readonly lanes?: Lanes
  readonly election?: object | null
  /** A member's increase of the counter of expired leases in the five seconds before a time. Null omits the sample. */
  readonly expired?: (member: string, seconds: number) => number | null
  readonly now?: number
  readonly isKubernetes?: boolean
}

async function incidentOf({
  lanes = pausedUntil(72),
  election = {},
  expired = () => 0,
  now = 150,
  isKubernetes,
}: Scenario) {
  const isDown = (member: string, seconds: number) =>
    lanes[member]?.findLast(([from]) => from < seconds)?.[1] === 'down'
  const cluster = await db.addModel((_, member, seconds) => (isDown(member, seconds) ? null : undefined), {
    lanes: Object.fromEntries(Object.entries(lanes).map(([name, own]) => [name, own.filter(([from]) => from < now)])),
    to: now,
  })
  const counter = { metric: 'etcd_debugging_server_lease_expired_total', kind: 'counter', spanMs: 5_000 }
  const scrapeAt = (seconds: number) => ({
    atMs: at(seconds),
    samples: ['m0', 'm1', 'm2'].flatMap((member) => {
      const value = expired(member, seconds)
      return value === null ? [] : { ...counter, value, labels: { member, member_id: `id-${member}` } }
    }),
  })
  await db.writer.importSamples(
    cluster,
    Array.from({ length: now / 5 }, (_, index) => scrapeAt(5 * index + 5)),
  )
  if (election !== null)
    await db.writer.recordLeaderChange(cluster, {
      ...{ atMs: at(65), leaderlessMs: 4_900, term: 3n, planned: false, transition: 'unresponsive', elections: 1 },
      ...{ fromMemberId: 'id-m0', fromName: 'm0', toMemberId: 'id-m1', toName: 'm1', revision: null, ...election },
    })
  if (isKubernetes) {
    const ownership = await db.writer.acquire(cluster, 'test', 60_000, Date.now())
    const changes = [change({ revision: 1n, atMs: at(1), resource: 'leases' })]
    await db.writer.append({ cluster, epoch: 1, ownership, changes, through: 1n })
  }
  const scope = { reader: db.reader, nowMs: at(now), version: '' }
  const { items } = await db.incidents(scope, { cluster: cluster.name, from: String(at(0)), to: String(at(now)) })
  expect(items).toHaveLength(1)
  const markdown = async () => {
    const input = endpoints.report.query.parse({ incident: items[0].id, format: 'markdown' })
    return (await Array.fromAsync((await downloads.report(scope, { ...input, cluster: cluster.name })).pieces)).join('')
  }
  return { ...items[0], markdown }
}

describe('a leader that is paused for eleven seconds', async () => {
  const incident = await incidentOf({})
  const summary = 'Writes stopped for up to 4.9 s, and no lease expired.'

  it('stops the writes of every client until the election', () => {
    const writePause = { count: 1, longestMs: 4_900, precision: 'at-most' }
    expect(incident.impact).toMatchObject({ summary, writePause, expiredLeases: 0 })
  })

  it('has that impact in both forms of a message', () => {
    expect(incidentBrief(incident, undefined, '', at(150)).impact).toBe(summary)
    expect(incidentText(incident)).toContain(`Impact: ${summary}`)
  })

  it('has one duration for its silence', () => {
    expect(new Set(JSON.stringify(incident).match(/did not respond for [\d.]+ s/g))).toEqual(
      new Set(['did not respond for 11 s']),
    )
  })

  it('has Markdown with the impact first, the cause once, and its evidence', async () => {
    const text = await incident.markdown()
    const [cause] = incident.causes
    expect(text).toMatch(/### Impact\n\n.*Writes stopped for up to 4\.9 s.*### Cause.*### Evidence.*### Timeline/s)
    expect(text).toContain(cause.summary.replaceAll('`', ''))
    expect(text.match(/continued without a restart/g)).toHaveLength(1)
    expect(text).not.toContain(cause.title.replace('Suspected: ', ''))
    for (const one of [...cause.evidence, ...incident.facts]) expect(text).toContain(one.text.slice(0, -1))
  })
})

const stopped = 'Writes stopped for up to 4.9 s'
const afterLoss = { atMs: at(100), leaderlessMs: 41_500 }

it.each<[string, Scenario, string]>([
  [
    'leases expire',
    { expired: (member, seconds) => (member === 'm1' && seconds === 70 ? 2 : 0) },
    `${stopped}, and 2 leases expired.`,
  ],
  [
    'the old leader revokes a lease when it resumes',
    { expired: (member, seconds) => (member === 'm0' && seconds === 80 ? 1 : 0) },
    `${stopped}, and 1 lease expired.`,
  ],
  [
    'a lease expired before',
    { expired: (_, seconds) => (seconds === 30 ? 1 : 0) },
    `${stopped}, and no lease expired.`,
  ],
  ['expiries are not counted', { expired: () => null }, `${stopped}.`],
  ['only the followers are scraped', { expired: (member) => (member === 'm1' ? null : 0) }, `${stopped}.`],
  ['a scrape of the new leader is missing', { expired: (_, seconds) => (seconds === 70 ? null : 0) }, `${stopped}.`],
  [
    'the old leader stays down',
    { lanes: pausedUntil(200) },
    `${stopped}, and no lease expired. Requests to m0 failed.`,
  ],
  [
    'the election was not observed',
    { election: { earliestMs: at(50) }, expired: () => null },
    'Writes stopped during an election.',
  ],
  [
    'the type of the leader change is unknown',
    { lanes: pausedUntil(200), election: { transition: 'inconclusive' } },
    'Requests to the former leader m0 failed.',
  ],
  [
    'a follower is down',
    {
      lanes: {
        m2: [
          [0, 'follower'],
          [60, 'down'],
        ],
      },
      election: null,
    },
    'Requests to m2 failed.',
  ],
  ['the quorum is still lost', { lanes: lostUntil(200), election: null }, 'Writes stopped on all members.'],
  [
    'the quorum was lost',
    { lanes: lostUntil(100), election: afterLoss },
    'Writes stopped for about 40 s, and no lease expired.',
  ],
  [
    'Kubernetes can still turn out to have lost a Lease',
    { lanes: lostUntil(100), election: afterLoss, isKubernetes: true },
    'Writes stopped for about 40 s.',
  ],
  ['the pause is too short to cost Kubernetes a Lease', { isKubernetes: true }, `${stopped}, and no lease expired.`],
])('states the impact if %s', async (_case, scenario, summary) => {
  expect((await incidentOf(scenario)).impact.summary).toBe(summary)
})

it('gives a lost quorum one duration, and not also that of the election that ended it', async () => {
  const incident = await incidentOf({ lanes: lostUntil(100), election: afterLoss })
  expect(await incident.markdown()).not.toContain('41.5')
  expect(JSON.stringify([incident.observations, incident.causes])).not.toContain('41.5')
})

it('gives the silence of a stopped member one duration, although its log shows it ready a little earlier', async () => {
  const [recording] = faultRecordings('stopped-member-1')
  const cluster = await replayFault(db.writer, { ...recording, changes: [] })
  const { fromMs, toMs } = recording.truth
  const logStore = await openAuditStore(db.options)
  for (const [member, text] of Object.entries(recording.logs))
    await logStore.appendLog(
      cluster,
      createLogParser({ member, timeZone: 'UTC' }).parse(text.split('\n'), toMs).entries,
    )
  await logStore.close()
  const range = { cluster: cluster.name, from: String(fromMs), to: String(toMs) }
  const { items } = await db.incidents({ reader: db.reader, nowMs: toMs, version: '' }, range)
  expect(new Set(JSON.stringify(items).match(/did not respond for [\d.]+ s/g)).size).toBe(1)
})

describe('leases after a loss of the quorum for 20 s', () => {
  const lost = { lanes: lostUntil(80), election: { atMs: at(80), leaderlessMs: 20_000 } }

  // A new leader renews every lease, so that of a client which has given up expires one lifetime later.
  it('are counted if they expire one such pause later', async () => {
    const expired = (member: string, seconds: number) => (member === 'm1' && seconds === 105 ? 5 : 0)
    expect((await incidentOf({ ...lost, expired })).impact.summary).toMatch(/, and 5 leases expired\.$/)
  })

  it.each([
    ['until that time has been scraped', { ...lost, now: 95 }],
    [
      'if the leader is unknown',
      { ...lost, election: null, expired: (member: string) => (member === 'm1' ? null : 0) },
    ],
  ])('are not mentioned %s', async (_, scenario) => {
    expect((await incidentOf(scenario)).impact.summary).not.toContain('lease')
  })
})

it.each([
  ['a loss that lasts', { level: 'unavailable', writePause: { count: 1, longestMs: 15_000, precision: 'at-least' } }],
  ['rejected writes', { level: 'unavailable', harm: 'rejected-writes' }],
  ['wrong data', { level: 'unknown', harm: 'wrong-data' }],
])('a long incident reports %s instead of an earlier, longer pause', async (_, impact) => {
  const { id, from, to, markdown, ...diagnosis } = await incidentOf({ lanes: lostUntil(100), election: null })
  const record = { id, fromMs: 0, toMs: 1, isOpen: true, assessments: [], diagnosis }
  const sighting = { fromMs: 10_000_000, toMs: 11_000_000, isOpen: true, hasStart: false }
  const found = { ...diagnosis, impact: { ...impact, members: [], summary: 'New.' } }
  expect(developed(record, sighting, found, 11_000_000).diagnosis.impact.summary).toBe('New.')
})

it.each([
  ['restore', { level: 'unknown', summary: 'Recent writes can be missing.' }],
  ['slow-disk', { level: 'none', summary: 'No member failed.' }],
])('gives a stored incident whose impact predates its cause %s the harm of that cause', (kind, expected) => {
  const impact = { level: 'none', members: [], summary: 'No member failed.' }
  const record = { id: 'one', fromMs: 0, toMs: 1, isOpen: false, diagnosis: { impact, causes: [{ kind }] } }
  expect(storedIncidentOf(record).impact).toMatchObject(expected)
})
