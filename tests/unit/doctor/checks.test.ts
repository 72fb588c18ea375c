import { readdirSync, readFileSync } from 'node:fs'
import { describe, expect, it, onTestFinished } from 'vitest'
import { systemClock } from '@/lib/core/clock'
import { withHistory } from '@/lib/doctor/facts'
import { checks, runChecks } from '@/lib/doctor/runChecks'
import { settingsOfStart, settingsOfStartLine } from '@/lib/doctor/settings'
import { createLogParser } from '@/lib/logs/parse/logParser'
import { withMeasurements } from '@/lib/query/doctor/recordedFacts'
import { openReader, openWriter } from '@/lib/store'
import { replayFault } from '../../support/history/recordedFaults'
import { checksOf, idsWith } from '../../support/product/runDoctor'
import { recording } from '../cli/savedFiles'
import { temporaryFolder } from '../store/testDatabase'

const nowMs = Date.parse('2026-09-01T00:00:00Z')
const dayMs = 86_400_000
const member = (name: string, facts = {}) => ({ name, clientUrls: [], peerUrls: [], ...facts })
const factsOf = (members, rest = {}) => ({ nowMs, origin: 'etcd' as const, members, problems: [], notes: [], ...rest })
const resultsOf = (members, rest = {}) => checksOf(runChecks(factsOf(members, rest)))

it('lists the record of every file', () => {
  expect(new Set(checks.map(({ id }) => id)).size).toBe(readdirSync('lib/doctor/checks').length)
})

it('documents every check', () => {
  const documented = [...readFileSync('docs/guides/doctor.md', 'utf8').matchAll(/^\| `([a-z-]+)` \|/gm)]
  expect(documented.map(([, id]) => id).sort()).toEqual(checks.map(({ id }) => id).sort())
})

it.each(['etcd', 'apiserver', 'files'])('neither passes nor finds anything without data from %s', (origin) => {
  for (const members of [[], [member('a'), member('b'), member('c')]]) {
    const report = runChecks(factsOf(members, { origin, isKubernetes: true }))
    expect(idsWith(report, 'unknown')).toEqual(report.items.map(({ id }) => id))
  }
})

it.each([
  ['decryption', 'failed'],
  ['flow-control', 'warning'],
  ['forbidden', 'unknown'],
  ['undiscovered', 'unknown'],
])('rates a resource that is unreadable because of %s as %s', (reason, status) => {
  const result = resultsOf([], { origin: 'apiserver', unreadable: [{ resource: 'secrets', reason }] })[
    'readable-resources'
  ]
  expect(result).toMatchObject({ status, text: expect.stringContaining('secrets') })
})

describe('recordings of real faults', () => {
  /** The facts of the time during the fault, as if it had lasted. */
  async function during(name: string, settings = {}) {
    const { samples, ...rest } = recording(name)
    const { faultFromMs, faultToMs, members: affected } = rest.truth
    const database = { databaseUrl: `file:${temporaryFolder()}/history.db`, clock: systemClock }
    const writer = await openWriter(database)
    const cluster = await replayFault(
      writer,
      { ...rest, samples: samples.filter(({ atMs }) => atMs > faultFromMs) },
      faultToMs,
    )
    const reader = await openReader(database)
    onTestFinished(async () => void (await Promise.all([reader.close(), writer.close()])))
    const members = rest.snapshot.document.members.map((one) => member(one.name, { settings }))
    return {
      affected,
      checks: resultsOf(await withMeasurements(reader, cluster, members, faultToMs, 'then'), {
        nowMs: faultToMs + dayMs,
      }),
    }
  }

  it('show a slow disk', async () => {
    const { affected, checks } = await during('slow-follower-disk-1')
    expect(checks.disks.status).not.toBe('passed')
    expect(checks.disks.text).toContain(`The p99 of a WAL fsync on ${affected[0]} is`)
  })

  it('show a round trip that is too long for the election timeout', async () => {
    const { checks } = await during('slow-network-1', { 'election-timeout': '500ms' })
    expect(checks['election-timeout']).toMatchObject({ status: 'warning', text: expect.stringContaining('is 500 ms.') })
    const relaxed = await during('slow-network-1', { 'election-timeout': '10000ms' })
    expect(relaxed.checks['election-timeout'].status).toBe('passed')
  })

  it('keep pre-vote and the compaction settings of the start line, under the digest of earlier releases', () => {
    const line = recording('killed-member-1')
      .logs.m0.split('\n')
      .find((one) => one.includes('starting an etcd server'))
    const [{ fields, digest }] = createLogParser({ member: 'm0' }).parse([line], nowMs).entries
    expect(fields.details).toMatchObject({ 'pre-vote': 'true', 'auto-compaction-retention': '0s' })
    expect(JSON.stringify(fields)).not.toContain('token')
    expect(digest).toBe(35881676294889)
  })
})

describe('settings', () => {
  const read = (args: string[], env?) => settingsOfStart({ args, env, version: '3.5.30' }).settings

  it('have defaults only if the environment is visible', () => {
    expect(read(['--election-timeout', '2000'])).toEqual({ 'election-timeout': '2000ms' })
    expect(read([], {})).toMatchObject({ 'election-timeout': '1000ms', 'unsafe-no-fsync': 'false' })
  })

  it.each([
    [['--unsafe-no-fsync', '--name=a'], {}, 'true'],
    [['-unsafe-no-fsync=1'], {}, 'true'],
    [['--unsafe-no-fsync=false'], {}, 'false'],
    [[], { ETCD_UNSAFE_NO_FSYNC: 'True' }, 'true'],
    [[], { ETCD_UNSAFE_NO_FSYNC: undefined }, undefined],
    [['--unsafe-no-fsync=$(FAST)'], {}, undefined],
    [['--config-file', 'etcd.yaml', '--unsafe-no-fsync'], {}, undefined],
  ])('read %j with %j as %s', (args, env, value) => expect(read(args, env)?.['unsafe-no-fsync']).toBe(value))

  it.each([
    ['periodic', '2', '2h0m0s'],
    ['periodic', '5m', '5m0s'],
    ['periodic', '0', '0s'],
    ['revision', '1000', '1µs'],
  ])('spell the %s retention %s like its start line', (mode, flag, logged) => {
    const name = 'auto-compaction-retention'
    const fromLine = settingsOfStartLine({ 'auto-compaction-mode': mode, [name]: logged })
    expect(read([`--auto-compaction-mode=${mode}`, `--${name}=${flag}`])[name]).toBe(fromLine[name])
  })
})

it.each([
  [3, 'passed'],
  [4, 'warning'],
  [7, 'passed'],
  [9, 'warning'],
])('judges %d voters and a learner as %s', (count, status) => {
  const members = Array.from({ length: count + 1 }, (_, at) => member(`m${at}`, { isLearner: at === 0 }))
  expect(resultsOf(members, { isComplete: true }).voters.status).toBe(status)
})

it.each([
  ['3.5.8', 'failed', 'Update a to 3.5.37 or later, one at a time.'],
  ['3.5.36', 'failed', 'Update a to 3.5.37 or later, one at a time.'],
  ['3.6.14', 'failed', 'Update a to 3.6.18 or later, one at a time.'],
  ['3.7.1', 'failed', 'Update a to 3.7.5 or later, one at a time.'],
  ['3.5.33-simulated', 'passed', undefined],
  ['3.5.37', 'passed', undefined],
  ['3.6.18', 'passed', undefined],
  ['3.7.5', 'passed', undefined],
])('judges the bugs of %s as %s', (version, status, advice) => {
  const result = resultsOf([member('a', { version })])['known-bugs']
  expect([result.status, result.fix[0]?.text]).toEqual([status, advice])
})

it.each([
  ['3.5.31', [], 'warning', 'An upgrade to 3.6 needs 3.5.32 or later, but 3.5.31 runs on a.'],
  ['3.5.32', ['experimental-initial-corrupt-check'], 'unknown', 'run `etcdutl check v2store --data-dir DIR`'],
  ['3.6.11', ['name', 'experimental-memory-mlock'], 'warning', '3.7 has removed --experimental-memory-mlock'],
  ['3.6.11', ['name'], 'passed', 'No version or setting blocks an upgrade to 3.7.'],
])('checks an upgrade from %s with %j', (version, flags, status, text) => {
  const result = resultsOf([member('a', { version, flags, variables: [] })])['next-upgrade']
  expect(result).toMatchObject({ status, text: expect.stringContaining(text) })
})

it.each([
  [{ goodBackup: { file: 'a.db', outdatedSinceMs: null } }, 'passed'],
  [{ goodBackup: { file: 'a.db', outdatedSinceMs: nowMs - 3 * dayMs } }, 'warning'],
  [{ goodBackup: { file: 'a.db', outdatedSinceMs: nowMs - 1000 }, badBackup: 'b.db' }, 'warning'],
  [{ badBackup: 'b.db' }, 'failed'],
  [{ snapshots: { sinceMs: nowMs - 9 * dayMs, wasServed: true, lastMs: nowMs - 3 * dayMs } }, 'warning'],
  [{ snapshots: { sinceMs: nowMs - 1000, wasServed: false } }, 'unknown'],
])('judges the backups %j as %s', (facts, status) => expect(resultsOf([member('a')], facts).backup.status).toBe(status))

it('never fails for a quota that is guessed', () => {
  const storage = { dbSizeBytes: 99, quotaBytes: 100, quotaAssumed: true }
  const statusOf = (quotaGuessed) => resultsOf([], { storage: { ...storage, quotaGuessed } })['database-size'].status
  expect([statusOf(true), statusOf(false)]).toEqual(['warning', 'failed'])
})

it('ignores the start line of an earlier process', () => {
  const history = factsOf([member('a', { id: '1', startedMs: 1_000, settings: { 'force-new-cluster': 'true' } })])
  const statusAt = (startedMs: number) =>
    checksOf(runChecks(withHistory(factsOf([member('a', { id: '1', startedMs })]), history)))['unsafe-flags'].status
  expect([statusAt(1_000), statusAt(60_000)]).toEqual(['failed', 'unknown'])
})

it('keeps a recorded alarm that the survey could not read', () => {
  const members = [member('a', { id: '1', isHealthy: true })]
  const facts = withHistory(factsOf(members, { alarms: [] }), factsOf(members, { alarms: ['NOSPACE'] }))
  expect(checksOf(runChecks(facts)).health).toMatchObject({
    status: 'failed',
    text: 'The cluster has the NOSPACE alarm.',
  })
})

describe('with one of three members down', () => {
  const sound = { version: '3.5.32', dbSizeBytes: 1, quotaBytes: 100, flags: [], variables: [] }
  const withDown = (facts = {}) =>
    resultsOf([member('a', sound), member('b', { ...sound, ...facts }), member('c', { problem: 'does not respond' })])

  it.each([
    ['database-size', { dbSizeBytes: 99 }, 'failed'],
    ['unsafe-flags', { settings: { 'unsafe-no-fsync': 'true' } }, 'failed'],
    ['disks', { fsync: { p99Seconds: 5, period: 'since it started' } }, 'failed'],
    ['unfinished-upgrade', { version: '3.5.29' }, 'warning'],
  ])('still reports %s on a member that answers', (id, facts, status) => {
    expect(withDown(facts)[id]).toMatchObject({ status, text: expect.stringMatching(/\bb\b/) })
  })

  it('does not pass, but says that the others did', () => {
    const text = 'There is no data from c. Every other member passed.'
    expect(withDown()['database-size']).toMatchObject({ status: 'unknown', text })
    expect(withDown()['next-upgrade'].text).toMatch(/^There is no data from c\..*v2/)
  })
})

it('suggests --context only if it was not given', () => {
  const textOf = (hasKubeconfig: boolean) => resultsOf([member('a')], { hasKubeconfig })['unsafe-flags'].text
  expect(textOf(false)).toContain('--context')
  expect(textOf(true)).toMatch(/no spec of a Pod supplied them\. Run `etcdscope analyze FILE`/)
})

describe('the advice to defragment', () => {
  const wasteful = (name: string, facts = {}) =>
    member(name, {
      clientUrls: [`https://${name}:2379`],
      dbSizeBytes: 2 ** 30,
      dbSizeInUseBytes: 1,
      isHealthy: true,
      ...facts,
    })
  const adviceOf = (third: object, rest = {}) =>
    runChecks(factsOf([wasteful('a', { isLeader: true }), wasteful('b'), wasteful('c', third)], rest))
      .items.find(({ id }) => id === 'defragmentation')
      .fix.map(({ text, command }) => command ?? text)

  it.each([
    ['a voter is down', { isHealthy: false, problem: 'is down' }, {}],
    ['the health of a voter is unknown', { isHealthy: undefined }, {}],
    ['a member is slow', {}, { isDegraded: true }],
    ['the data differs', {}, { problems: ['The data of c differs from the others.'], alarms: ['NOSPACE'] }],
  ])('is only to wait while %s', (_, third, rest) => {
    expect(adviceOf(third, rest)).toEqual([expect.stringMatching(/^Wait until/)])
  })

  it('does not wait for a learner, or if the cluster is full', () => {
    const down = { isHealthy: false, problem: 'is down', dbSizeBytes: undefined }
    for (const advice of [adviceOf({ ...down, isLearner: true }), adviceOf(down, { alarms: ['NOSPACE'] })])
      expect(advice.filter((one) => one.endsWith(' defrag'))).toHaveLength(2)
  })

  it('follows the distribution, and takes the leader last', () => {
    expect(adviceOf({}, { distribution: 'talos' })).toEqual([
      expect.stringMatching(/^Save a snapshot from a\. See https:\S+\/disaster-recovery$/),
      ...['b', 'c', 'the leader, a, last'].map((name) =>
        expect.stringMatching(`^Defragment ${name}\\. .*/etcd-maintenance$`),
      ),
    ])
  })
})

describe('a check that has nothing to judge', () => {
  const loopback = { 'listen-client-urls': 'http://127.0.0.1:2379', 'listen-peer-urls': 'http://127.0.0.1:2380' }
  const urls = { clientUrls: ['http://127.0.0.1:2379'], peerUrls: ['http://127.0.0.1:2380'] }
  const fsync = { p99Seconds: 0.002, peakSeconds: 0.419, period: 'in the last hour' }

  it.each([
    ['exposure', { ...urls, settings: loopback }, {}],
    ['loopback-urls', urls, { isComplete: true }],
    ['member-lists', { listed: [{ id: '1', name: 'a' }] }, { isComplete: true }],
    ['compaction', {}, { isKubernetes: true, compaction: { revision: 50, compactRevision: 0 } }],
    ['disks', { fsync, isHealthy: false }, {}],
    ['database-size', { dbSizeBytes: 1, quotaBytes: -1 }, {}],
  ])('does not pass: %s', (id, facts, rest) => {
    expect(resultsOf([member('a', facts)], rest)[id]?.status ?? 'unknown').toBe('unknown')
  })

  it('passes a disk that is usually fast, and mentions its stall', () => {
    expect(resultsOf([member('a', { fsync, isHealthy: true })]).disks).toMatchObject({
      status: 'passed',
      text: expect.stringContaining('419 ms'),
    })
  })
})
