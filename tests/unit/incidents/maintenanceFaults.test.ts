// @module-tag exhaustive
// @module-tag replay

import { afterAll, describe, expect, it } from 'vitest'
import { createLogParser } from '@/lib/logs/parse/logParser'
import { openAuditStore } from '@/lib/store'
import { faultFixtures } from '../../support/history/faultRecording'
import { faultRecordings, replayFault } from '../../support/history/recordedFaults'
import { at, openIncidentDatabase } from './modelCluster'

const db = await openIncidentDatabase()
const logStore = await openAuditStore(db.options)
afterAll(async () => {
  await logStore.close()
  await db.close()
})

const recorded = (name: string) =>
  faultRecordings(`${name}.json`, `${faultFixtures}/maintenance`)[0] ?? faultRecordings(`${name}.json`)[0]

let replays = 0

/** Returns the incidents as they were known this many seconds after the fault began. m0 logs `noise` every second. */
async function replay(name: string, { seconds = Number.POSITIVE_INFINITY, withLogs = true, noise = null } = {}) {
  const recording = recorded(name)
  const { truth } = recording
  const toMs = Math.min(truth.toMs, truth.faultFromMs + 1_000 * seconds)
  const cluster = await replayFault(db.writer, { ...recording, truth: { ...truth, seed: replays++ } }, toMs)
  const bystander = Object.keys(recording.logs).find((member) => !truth.members.includes(member))
  for (const [member, text] of withLogs ? Object.entries(recording.logs) : []) {
    const lines = text.split('\n')
    for (let ms = truth.faultFromMs; noise && member === bystander && ms < toMs; ms += 1_000)
      lines.push(JSON.stringify({ level: 'warn', ts: new Date(ms), caller: 'embed/config_logging.go:177', ...noise }))
    const { entries } = createLogParser({ member, timeZone: 'UTC' }).parse(lines, truth.toMs)
    await logStore.appendLog(
      cluster,
      entries.filter(({ atMs }) => atMs <= toMs),
    )
  }
  const scope = { reader: db.reader, nowMs: toMs, version: '' }
  return (await db.incidents(scope, { cluster: cluster.name, from: '-1h', to: 'now' })).items
}

const pagesOf = async (...args: Parameters<typeof replay>) =>
  (await replay(...args)).filter(({ severity }) => severity !== 'info')

it.each([
  ['stray-probe-2', true],
  ['many-watches-1', true],
  ['repeated-rolling-restarts-1', true],
  ['repeated-rolling-restarts-1', false],
])('%s notifies nobody (logs: %s)', async (name, withLogs) => {
  expect(await pagesOf(name, { withLogs })).toEqual([])
})

it.each([
  ['untrusted-peer-certificate-1', 'peer-tls'],
  ['watcher-leak-1', 'watcher-leak'],
  ['killed-member-1', 'member-crash'],
])('%s still notifies as %s', async (name, kind) => {
  expect((await pagesOf(name)).map(({ causes }) => causes[0].kind)).toEqual([kind])
})

it('a slow leak of watches notifies once it has lasted for minutes', async () => {
  const severityAt = async (to: number) => {
    const leak = (seconds: number) => 600 + 20 * Math.max(0, seconds - 60)
    const cluster = await db.addModel(
      (signal, member, seconds) => (signal === 'watchers' && member === 'm1' ? leak(seconds) : undefined),
      { to },
    )
    const scope = { reader: db.reader, nowMs: at(to), version: '' }
    return (await db.incidents(scope, { cluster: cluster.name, from: '-1h', to: 'now' })).items[0].severity
  }
  expect([await severityAt(200), await severityAt(260)]).toEqual(['info', 'warning'])
})

it('a stray probe does not take the blame for a stopped member', async () => {
  const incidents = await replay('stray-probe-beside-stop-1')
  expect(incidents).toMatchObject([{ severity: 'info', causes: [{ kind: 'member-stopped', members: ['m1'] }] }])
})

const rejected = (endpoint: string, error: string) => ({
  msg: `rejected connection${endpoint && ` on ${endpoint} endpoint`}`,
  'remote-addr': '10.9.8.7:40000',
  error,
})
const noCertificate = "tls: client didn't provide a certificate"
const unknownAuthority = 'tls: failed to verify certificate: x509: certificate signed by unknown authority'

describe.each([
  ['a probe of the peer port', rejected('peer', noCertificate)],
  ['a stranger on the peer port', rejected('peer', unknownAuthority)],
  ['a probe of the client port', rejected('client', noCertificate)],
  ['a probe that etcd 3.4 logs', rejected('', noCertificate)],
  ['a member of another cluster', { msg: 'request cluster ID mismatch', level: 'error' }],
])('%s', (_, noise) => {
  it('notifies nobody', async () => {
    expect(await pagesOf('routine-compaction-1', { noise })).toEqual([])
  })

  it.each(['isolated-member-1', 'two-members-killed-1'])('changes no cause of %s', async (name) => {
    const causesOf = async (options?: object) =>
      (await pagesOf(name, options)).map(({ causes }) => causes.map(({ title, nextStep }) => [title, nextStep]))
    expect(await causesOf({ noise })).toEqual(await causesOf())
  })
})

it('a client with an untrusted certificate notifies by itself, and hides no other fault', async () => {
  const pages = await pagesOf('isolated-member-1', { noise: rejected('client', unknownAuthority) })
  expect(pages.map(({ causes }) => causes.map(({ kind }) => kind)).sort()).toEqual([
    ['client-tls'],
    ['member-isolated', 'member-rejoin'],
  ])
})

it("errors about a member's own cluster ID still notify", async () => {
  const noise = { msg: 'request sent was ignored due to cluster ID mismatch', level: 'error' }
  expect(await pagesOf('routine-compaction-1', { noise })).toMatchObject([{ title: "New errors in etcd's log" }])
})

it('a member that listens on the wrong address notifies within a minute, with both addresses', async () => {
  const [{ causes }] = await pagesOf('wrong-listen-address-1', { seconds: 45 })
  const listened = [...recorded('wrong-listen-address-1').logs.m2.matchAll(/"listen-client-urls":\["(.+?)"/g)]
  expect(causes[0]).toMatchObject({ kind: 'member-down', members: ['m2'] })
  expect(causes[0].nextStep).toContain(`m2 now listens on ${listened.at(-1)[1]} instead of ${listened[0][1]}`)
})

it('a replacement with an old member list is the cause, and the removal came just before', async () => {
  const [{ causes, precededBy, logGroups }] = await pagesOf('outdated-member-list-2', { seconds: 30 })
  expect(causes[0]).toMatchObject({
    kind: 'failed-start',
    members: ['m3'],
    summary: expect.stringContaining('member count is unequal'),
    nextStep: expect.stringContaining('`--initial-cluster` of m3'),
  })
  expect(causes.map(({ nextStep }) => nextStep).join()).not.toContain('add it again')
  expect(precededBy.map(({ summary }) => summary)).toContain('Member m2 was removed.')
  expect(logGroups[0].text).toContain('member count is unequal')
})

it('after the peer CA is replaced on a majority, the member with the old one is named, and the change is listed', async () => {
  const [{ causes, precededBy }] = await pagesOf('replaced-peer-authority-1', { seconds: 28 })
  expect(causes[0]).toMatchObject({ kind: 'peer-tls', members: ['m0'] })
  expect(precededBy.map(({ summary }) => summary).join()).toMatch(/peer-trusted-ca-file on m1 changed from \S+m1.ca to/)
})

it.each([
  [20, /reached its quota/, /^Follow What to do.*back up, compact/],
  [40, /reached its quota/, /^Follow What to do.*back up, compact/],
  [
    70,
    /Space is available, but etcd rejects writes until you disarm the alarm/,
    /^Run `etcdctl --endpoints=\S+MEMBER_URL_IN_\S+ alarm disarm`\. `etcdscope status --urls` lists the values\.$/,
  ],
])(
  '%i s after an alarm, during a rolling restart with a higher quota, the advice fits',
  async (seconds, summary, step) => {
    const [{ causes }] = await pagesOf('raised-quota-1', { seconds })
    expect(causes[0]).toMatchObject({ summary: expect.stringMatching(summary), nextStep: expect.stringMatching(step) })
  },
)

// In the first, some scrapes are late. In the second, the leader also stops answering Status calls.
it.each(['hung-leader-disk-4', 'hung-leader-disk-5'])(
  'the cause of %s is known at every notification',
  async (name) => {
    for (const seconds of [25, 35, 45]) {
      const [{ causes }] = await pagesOf(name, { seconds, withLogs: false })
      expect(causes[0]).toMatchObject({ kind: 'slow-disk', members: recorded(name).truth.members })
    }
  },
)

it('only the member with another token key is said to refuse its clients', async () => {
  const [{ causes, impact }] = await pagesOf('other-token-key-2')
  expect(causes[0]).toMatchObject({
    members: ['m2'],
    title: 'm2 has refused requests since its restart',
    nextStep: expect.stringContaining('the key that signs tokens'),
  })
  expect(impact.members).toEqual(['m2'])
})
