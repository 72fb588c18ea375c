// @module-tag exhaustive
// @module-tag replay

import { readFileSync, writeFileSync } from 'node:fs'
import path from 'node:path'
import { gunzipSync } from 'node:zlib'
import { afterAll, describe, expect, it } from 'vitest'
import { createLogParser } from '@/lib/logs/parse/logParser'
import { describeCluster } from '@/lib/members/describeCluster'
import { analyzeFiles } from '@/lib/runtime/analyzeFiles'
import { openAuditStore } from '@/lib/store'
import { faultFixtures } from '../../support/history/faultRecording'
import { faultRecordings, replayFault } from '../../support/history/recordedFaults'
import { temporaryFolder } from '../store/testDatabase'
import { at, openIncidentDatabase } from './modelCluster'

const db = await openIncidentDatabase()
const logStore = await openAuditStore(db.options)
afterAll(async () => {
  await logStore.close()
  await db.close()
})

async function incidentsOf(cluster: { name: string }, fromMs: number, toMs: number) {
  const range = { from: new Date(fromMs).toISOString(), to: new Date(toMs).toISOString() }
  const scope = { reader: db.reader, nowMs: toMs, version: '' }
  return (await db.incidents(scope, { cluster: cluster.name, ...range })).items
}

let replays = 0

/** Returns the incidents of a recording, as they were known this many seconds after its fault began. */
async function live(name: string, { seconds = Number.POSITIVE_INFINITY, withLogs = true } = {}) {
  const [recording] = faultRecordings(`${name}-1`)
  const { truth, logs } = recording
  const toMs = Math.min(truth.toMs, truth.faultFromMs + 1_000 * seconds)
  const cluster = await replayFault(db.writer, { ...recording, truth: { ...truth, seed: replays++ } }, toMs)
  for (const [member, text] of withLogs ? Object.entries(logs) : []) {
    const { entries } = createLogParser({ member, timeZone: 'UTC' }).parse(text.split('\n'), truth.toMs)
    await logStore.appendLog(
      cluster,
      entries.filter(({ atMs }) => atMs <= toMs),
    )
  }
  return incidentsOf(cluster, truth.fromMs, toMs)
}

/** Returns the incidents that `etcdscope analyze` finds in these logs. */
async function saved(logs: Readonly<Record<string, string>>) {
  const folder = temporaryFolder()
  for (const [member, text] of Object.entries(logs)) if (text) writeFileSync(path.join(folder, `${member}.log`), text)
  const quiet = { progress: () => undefined, onFile: () => undefined, signal: new AbortController().signal }
  return (await analyzeFiles([folder], { ...quiet, timeZone: 'UTC', mask: false, version: '' })).listed.items
}

const logsOf = (name: string) => faultRecordings(`${name}-1`)[0].logs
const bothWays = async (name: string) => [await live(name), await saved(logsOf(name))]
const savedLogs = (name: string): Record<string, string> =>
  JSON.parse(gunzipSync(readFileSync(path.join(faultFixtures, `../logs/new-cluster-${name}.json.gz`))).toString())
/** Takes the ID from etcd's own log. */
const idOf = (name: string, member: string) => /"local-member-id":"(\w+)"/.exec(logsOf(name)[member])?.[1]

describe('when no member responds', () => {
  // The recorder runs every 10 seconds, so 15 seconds after the last failure leave time for it.
  it.each([
    ['total-outage', 10 + 15, 'possible'],
    ['all-members-killed', 15, 'possible'],
    ['hosts-fail-in-turn', 8 + 15, 'possible'],
  ])('%s is a critical loss of the quorum after %i s', async (name, seconds, confidence) => {
    const incidents = await live(name, { seconds, withLogs: false })
    expect(incidents).toMatchObject([{ severity: 'critical', to: null }])
    expect(incidents[0].causes[0]).toMatchObject({ kind: 'quorum-lost', confidence, members: ['m0', 'm1', 'm2'] })
    expect(incidents[0].causes[0].nextStep).toContain('etcdscope recover')
    expect(JSON.stringify(incidents)).not.toMatch(/own network|may have been cut off/)
  })

  it('members that are only scraped, and whose hosts refuse the scrapes, have lost the quorum', async () => {
    const scrapesOf = (state: string) =>
      Array.from({ length: 17 }, (_, step) => ({
        atMs: at(5 * step),
        ...(step < 12 ? { state, changesSeen: 1, processStart: 1, handovers: 0 } : { state: null, isRefused: true }),
      }))
    const members = ['leader', 'follower', 'follower'].map((state, index) => ({
      name: `m${index}`,
      ids: [`id-m${index}`],
      scrapes: scrapesOf(state),
      lines: [],
    }))
    const cluster = await db.writer.ensureCluster('scraped', 'apiserver', false)
    const states = describeCluster(members).members.flatMap((one) => one.states)
    await db.writer.importMemberStates(cluster, { fromMs: at(0), toMs: at(80) }, states)
    const incidents = await incidentsOf(cluster, at(0), at(80))
    expect(incidents).toMatchObject([{ severity: 'critical' }])
    expect(incidents[0].causes[0]).toMatchObject({ kind: 'quorum-lost', members: ['m0', 'm1', 'm2'] })
    expect(JSON.stringify(incidents)).not.toContain('may have been cut off')
  })

  it.each(['lost-link', 'closed-tunnel'])('%s does not notify', async (name) => {
    expect(await live(name, { seconds: 28 })).toMatchObject([{ severity: 'info', causes: [{ kind: 'unreachable' }] }])
  })

  it('a member that has long been down does not turn a lost link into an outage', async () => {
    const lane = (state: string, downFrom: number) => [
      [0, state],
      [downFrom, 'down'],
    ]
    const lanes = { m0: lane('leader', 400), m1: lane('follower', 400), m2: lane('follower', 20) }
    const incidents = await incidentsOf(await db.addModel(() => undefined, { to: 460, lanes }), at(0), at(460))
    expect(incidents.map(({ severity }) => severity)).not.toContain('critical')
  })
})

describe('data that etcd cannot use', () => {
  it.each([
    ['zeroed-database-pages', 'corruption', ['m0'], 'Page expected to be'],
    ['two-damaged-members', 'corruption', ['m0', 'm1'], 'failed to recover v3 backend'],
    ['vanished-data-directories', 'data-loss', ['m0', 'm1', 'm2'], 'disappeared while etcd was running'],
    ['emptied-data-directory', 'data-loss', ['m1'], 'has already been bootstrapped'],
  ])('in %s is one cause with the IDs of its members', async (name, kind, members, text) => {
    for (const incidents of await bothWays(name)) {
      expect(incidents).toHaveLength(1)
      const [{ causes }] = incidents
      const damagedMemberIds = members.map((member) => idOf(name, member)).sort()
      expect(causes.filter((one) => one.damagedMemberIds)).toMatchObject([{ kind, members, damagedMemberIds }])
      // A notification has only the first cause.
      for (const part of [text, ...members]) expect(causes[0].summary).toContain(part)
      expect(causes[0].nextStep).toContain('etcdscope recover')
      expect(causes.map(({ nextStep }) => nextStep).join()).not.toMatch(/member remove|healthy member|Start m|undo/)
    }
  })

  it('is named with the quorum that it costs', async () => {
    expect(await live('two-damaged-members')).toMatchObject([
      { severity: 'critical', title: 'Suspected: quorum lost: the data of m0 and m1 is damaged' },
    ])
  })

  const withError = (name: string, error: string) => {
    const logs = logsOf(name)
    return { ...logs, m0: logs.m0.replace(/^panic: assertion failed.*/gm, error) }
  }

  it('is recognized by the stack of a repeated panic, whatever its message', async () => {
    const [{ causes }] = await saved(withError('zeroed-database-pages', 'panic: runtime error: index out of range [7]'))
    expect(causes[0]).toMatchObject({ kind: 'corruption', members: ['m0'] })
  })

  it.each([
    'fatal error: runtime: out of memory',
    'flag provided but not defined: -experimental-initial-corrupt-check',
    'panic: open member/snap/db: permission denied',
  ])('is not claimed for "%s"', async (error) => {
    const [{ causes }] = await saved(withError('zeroed-database-pages', error))
    expect(causes.filter((one) => one.damagedMemberIds || one.kind === 'corruption')).toEqual([])
  })

  it('members that fail to start with the same error are named together', async () => {
    const denied = (text: string) =>
      text
        .replaceAll('failed to recover v3 backend from snapshot', 'cannot access data directory')
        .replace(/failed to find database snapshot file \(.*?\)/g, 'permission denied')
    const logs = Object.entries(logsOf('two-damaged-members')).map(([member, text]) => [member, denied(text)])
    const [{ title, causes }] = await saved(Object.fromEntries(logs))
    expect(title).toBe('Suspected: quorum lost: m0 and m1 fail to start')
    expect(causes[0].nextStep).toMatch(/^Fix the logged error on m0 and m1/)
    expect(causes.filter(({ kind }) => kind === 'failed-start')).toMatchObject([{ members: ['m0', 'm1'] }])
  })
})

describe('a new cluster', () => {
  it('that never formed is named with its peers, their URLs and the error', async () => {
    const log = logsOf('cluster-never-formed').m0
    const peers = [...(/"initial-cluster":"(.*?)"/.exec(log)?.[1] ?? '').matchAll(/(m[12])=([^,]+)/g)]
    expect(peers).toHaveLength(2)
    for (const incidents of await bothWays('cluster-never-formed')) {
      expect(incidents).toMatchObject([{ severity: 'critical', causes: [{ kind: 'never-formed' }] }])
      for (const [, name, url] of peers)
        expect(incidents[0].causes[0].summary).toMatch(
          new RegExp(`${name} at ${url}: dial tcp \\S+ connect: connection refused`),
        )
    }
  })

  it('whose members have different tokens is named by their logs', async () => {
    const [{ title, causes }] = await saved(savedLogs('different-tokens'))
    expect(title).toBe('The cluster probably never formed: no connection to m0, m1 and m2')
    expect(causes[0].nextStep).toContain('--initial-cluster-token')
  })

  it('is recognized in the text log of etcd 3.4', async () => {
    expect(await saved(savedLogs('alone-3.4'))).toMatchObject([{ causes: [{ kind: 'never-formed' }] }])
  })

  it('that formed late is not said to have never formed', async () => {
    expect(await saved(savedLogs('formed-late'))).toMatchObject([
      { title: 'Suspected: the new cluster waited for a majority of its members' },
    ])
  })
})

it('a learner that never started has no clients, and did not crash', async () => {
  for (const incidents of await bothWays('unstarted-learner')) {
    expect(incidents).toMatchObject([
      {
        severity: 'info',
        title: expect.stringMatching(/^(A|Suspected: a)n added learner has not started$/),
        impact: { level: 'none' },
        causes: [{}],
      },
    ])
  }
})

it('expired server certificates are critical without the log', async () => {
  expect(await live('expired-server-certificates', { seconds: 22, withLogs: false })).toMatchObject([
    { severity: 'critical', title: 'The server certificates of m0, m1 and m2 have expired' },
  ])
})

it.each([
  ['peer 10.0.0.2:2380', 'm1', 60, [['warning', 'The peer certificate of m1 has expired']]],
  ['CA etcd-ca', undefined, 60, [['critical', 'The certificate of CA etcd-ca has expired']]],
  ['10.0.0.2:2379', 'm1', 60, [['warning', 'The server certificate of m1 has expired']]],
  ['10.0.0.2:2379', 'm1', 600, []],
  ['client certificate of etcdscope', undefined, 60, []],
])('the certificate at "%s" of %s that ends at %i s opens %j', async (endpoint, member, endSeconds, expected) => {
  const cluster = await db.addModel(() => undefined)
  const labels = { endpoint, ...(member && { member }) }
  const value = at(endSeconds) / 1_000
  const samples = [{ metric: 'etcdscope_certificate_expiry_time_seconds', labels, kind: 'gauge', value, spanMs: 0 }]
  await db.writer.importSamples(
    cluster,
    Array.from({ length: 30 }, (_, step) => ({ atMs: at(5 * step + 5), samples })),
  )
  expect((await incidentsOf(cluster, at(0), at(150))).map(({ severity, title }) => [severity, title])).toEqual(expected)
})

it('enabled authentication is named from metrics alone and from the log alone', async () => {
  const name = 'enabled-authentication'
  const [fromMetrics, fromLog] = [await live(name, { withLogs: false }), await saved(logsOf(name))]
  for (const incidents of [fromMetrics, fromLog])
    expect(incidents).toMatchObject([{ causes: [{ kind: 'auth-required', confidence: 'possible' }] }])
  expect(fromMetrics[0].causes[0].summary).toBe(
    'Authentication was enabled. The members are running, but reject clients that have no user. etcdscope is locked out too. The evidence also fits other invalid requests.',
  )
})

describe('a disk that hangs', () => {
  it.each([
    ['hung-leader-disk', 'm2'],
    ['hung-follower-disk', 'm0'],
  ])('in %s is suspected while it hangs, and measured by the fsync that ends', async (name, member) => {
    const [during, after] = [await live(name, { seconds: 30, withLogs: false }), await live(name, { withLogs: false })]
    expect(during).toMatchObject([{ severity: 'warning', title: `The disk of ${member} possibly hangs` }])
    expect(after).toMatchObject([{ title: `Suspected: the disk of ${member} hung`, causes: [{ members: [member] }] }])
    expect(JSON.stringify([during, after])).not.toMatch(/move-leader|Only a few calls/)
  })

  it('is found on a leader that still claims its role, although no write reaches the others', async () => {
    const [recording] = faultRecordings('hung-leader-disk-1')
    const { truth } = recording
    const isWrite = ({ metric }) => /wal_fsync|proposals_committed/.test(metric)
    const samples = recording.samples.map(({ atMs, samples }) => ({
      atMs,
      samples: samples.filter((one) => one.labels.member === 'm2' || !isWrite(one)),
    }))
    // Scrapes show each member's own claim, because they have no terms.
    const states = recording.states.map((one) => ({
      ...one,
      members: one.members.map((member) => (member.name === 'm2' ? { ...member, state: 'leader' } : member)),
    }))
    const toMs = truth.faultFromMs + 30_000
    const cluster = await replayFault(db.writer, { ...recording, samples, states }, toMs)
    expect(await incidentsOf(cluster, truth.fromMs, toMs)).toMatchObject([{ title: 'The disk of m2 possibly hangs' }])
  })
})

it.each([30, 42, 60])('after %i s, lossy links are blamed on no single member or link', async (seconds) => {
  const [{ title }] = await live('lossy-network', { seconds, withLogs: false })
  expect(title).toMatch(/lossy network between all members$/)
})

it('a client that retries a compacted revision is named with its canceled watches', async () => {
  const [{ title, causes }] = await live('compacted-revision-retries')
  expect(title).toBe('A client of m1 probably asks for a compacted revision')
  expect(causes[0].summary).toMatch(/About \d+ watches ended/)
  expect(causes[0].summary).not.toContain('TTL')
})

it('the log of etcd 3.6 shows a full database', async () => {
  const [{ logs }] = faultRecordings('exceeded-quota', path.join(faultFixtures, 'etcd-3.6'))
  expect(await saved(logs)).toMatchObject([{ severity: 'critical', causes: [{ kind: 'quota-exceeded' }] }])
})
