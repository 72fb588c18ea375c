// @module-tag etcd
// @module-tag etcd-3-5

import { mkdirSync, readdirSync, writeFileSync } from 'node:fs'
import path from 'node:path'
import { Etcd3 } from 'etcd3'
import { expect, it, onTestFinished } from 'vitest'
import { surveyCluster } from '@/lib/collector/survey/surveyCluster'
import { systemClock } from '@/lib/core/clock'
import { minorVersion } from '@/lib/core/cluster/serverVersion'
import { runChecks } from '@/lib/doctor/runChecks'
import { distributionFacts } from '@/lib/query/doctor/distributionFacts'
import { createCollectorHarness } from '../../support/collector/collectorHarness'
import { etcdBinary, installedEtcd } from '../../support/etcd/etcdBinaries'
import { EtcdMember } from '../../support/etcd/etcdMember'
import { type EtcdCluster, type StartEtcdOptions, startEtcd } from '../../support/etcd/etcdServer'
import { clusterSettings } from '../../support/etcd/etcdSettings'
import { freePorts } from '../../support/network/freePorts'
import { runCli } from '../../support/product/runCli'
import { applyFix, checksOf, idsWith, runDoctor } from '../../support/product/runDoctor'
import { until } from '../../support/until'
import { analyze } from '../../unit/cli/savedFiles'

/** Misconfigures real etcd, and runs the commands of each fix. */

const hourMs = 3_600_000

async function started(options: Partial<StartEtcdOptions> = {}) {
  const etcd = await startEtcd({ version: '3.5', ...options })
  onTestFinished(() => etcd.stop())
  return etcd
}
const examine = (endpoints: readonly string[], ...flags: string[]) =>
  runDoctor(['--endpoints', endpoints.join(), ...flags])
const fix = async (check, etcd: EtcdCluster) => applyFix(check, (await etcdBinary('3.5')).etcdctl, etcd.folder)

/** Runs the checks as if the cluster had stayed as it is for some hours. */
async function checksAfter(hours: number, { endpoints }: EtcdCluster) {
  const options = {
    clock: systemClock,
    signal: new AbortController().signal,
    measuresLoad: false,
    recognize: distributionFacts,
  }
  const facts = await surveyCluster(clusterSettings(endpoints), options)
  return checksOf(runChecks({ ...facts, nowMs: facts.nowMs + hours * hourMs }))
}

async function write({ endpoints }: EtcdCluster, count: number, bytes = 1) {
  const client = new Etcd3({ hosts: [...endpoints] })
  for (let done = 0; done < count; done += 20)
    await Promise.all(Array.from({ length: 20 }, () => client.put('key').value('x'.repeat(bytes)).exec()))
  client.close()
}

const addLearner = (etcd: EtcdCluster, url: string, via = etcd.endpoints[0]) =>
  until('etcd to accept a learner', () =>
    etcd.etcdctl(`--endpoints=${via}`, 'member', 'add', 'new', '--learner', `--peer-urls=${url}`).catch(() => null),
  )

/** A flag that the next minor version does not have, and what `doctor` says about it. */
const lastFlags = {
  '3.5': ['--enable-v2', '3.6 has removed --enable-v2'],
  '3.6': ['--discovery-proxy=http://127.0.0.1:1', '3.7 has removed --discovery-proxy'],
  '3.7': ['--max-snapshots=5', '3.8 is expected to remove --max-snapshots'],
}

it('finds unequal and unsafe settings from one endpoint, directly and in the logs', async () => {
  const [lastFlag, removal] = lastFlags[minorVersion((await etcdBinary('3.5')).version)]
  const etcd = await started({
    members: 3,
    failover: true,
    args: ['--initial-cluster-token=SECRET-TOKEN'],
    memberArgs: [
      ['--unsafe-no-fsync', '--election-timeout', '1000'],
      ['--election-timeout=2000', lastFlag],
      [`--quota-backend-bytes=${9 * 1024 ** 3}`],
    ],
  })
  const home = path.join(etcd.folder, 'home')
  mkdirSync(home)
  const { code, out, checks, report } = await runDoctor(['--endpoints', etcd.endpoints[0]], { HOME: home })
  expect([code, idsWith(report, 'failed')]).toEqual([1, ['unsafe-flags', 'known-bugs']])
  expect(checks['unsafe-flags'].text).toMatch(/^--unsafe-no-fsync was set at the last start of m1\./)
  expect(checks['equal-settings'].details).toEqual([
    '--quota-backend-bytes is 2 GiB on m1 and m2, but 9 GiB on m3.',
    '--election-timeout is 1000ms on m1, but 2000ms on m2.',
  ])
  expect(checks['election-timeout'].text).toMatch(/^A member started less than ten minutes ago/)
  expect(checks.quota.text).toBe('The quota is 9 GiB on m3.')
  expect(checks['next-upgrade'].details).toContain(`${removal}, which is set on m2.`)
  expect(idsWith(report, 'passed')).toEqual(expect.arrayContaining(['health', 'voters', 'member-lists']))
  // Every port is on loopback, so there is nothing to judge.
  expect(checks).not.toHaveProperty('exposure')
  expect(out).not.toContain('SECRET-TOKEN')
  expect(readdirSync(home)).toEqual([])

  const fromLogs = checksOf((await analyze(etcd.members.map(({ logFile }) => logFile))).input.checks)
  expect(checks['unsafe-flags'].details).toEqual([
    ...fromLogs['unsafe-flags'].details,
    expect.stringMatching(/of m1, m2 and m3 are not visible/),
  ])
  expect(fromLogs['equal-settings'].details).toContain('--election-timeout is 1000ms on m1 and m3, but 2000ms on m2.')
  expect(fromLogs.voters.status).toBe('passed')

  const text = await runCli(['doctor', '--endpoints', etcd.endpoints[0]], { columns: 80 })
  expect(text.out).toMatch(
    /^http:.*: 2 failed, .*\n\nFAILED {2}Unsafe flags\n.*Why:.*Fix:.*Source: https:.*WARNING.*Passed: Health/s,
  )
})

it('finds a member that is cut off with another list, a learner that never started, and loopback URLs', async () => {
  const etcd = await started({ members: 3, peerLinks: true })
  await addLearner(etcd, 'http://etcd-4.invalid:2380')
  const { checks } = await until('every member to list the learner', async () => {
    const result = await examine(etcd.endpoints)
    return result.checks['member-lists'].status === 'passed' && result
  })
  expect(checks.health.status).toBe('passed')
  expect(checks.learners.text).toMatch(/at http:\/\/etcd-4.invalid:2380 was added but has not started\.$/)
  expect(checks['loopback-urls'].text).toContain(`m2 advertises only the client URL ${etcd.endpoints[1]}.`)
  expect(checks).not.toHaveProperty('exposure')

  const statuses = JSON.parse(await etcd.etcdctl('endpoint', 'status', '-w', 'json'))
  const index = statuses.findIndex(({ Status }) => Status.leader !== Status.header.member_id)
  const name = etcd.members[index].name
  const id = new RegExp(`^(\\w+), started, ${name},`, 'm').exec(await etcd.etcdctl('member', 'list'))[1]
  etcd.links.isolate({ index, id })
  const others = etcd.endpoints.filter((_, at) => at !== index)
  const learnerId = /learner (\w+) at/.exec(checks.learners.text)[1]
  await etcd.etcdctl(`--endpoints=${others}`, 'member', 'remove', learnerId)
  const split = await examine(etcd.endpoints)
  expect([split.code, split.checks['member-lists'].status]).toEqual([1, 'failed'])
  expect(split.checks['member-lists'].details).toContainEqual(
    expect.stringMatching(`^The list on ${name} has .*${learnerId}`),
  )

  await etcd.members[index].kill('SIGKILL')
  const down = await examine(others)
  expect(down.checks.health.text).toBe(`${name} does not respond, and is not connected to the leader.`)
  expect(down.checks['unfinished-upgrade']).toMatchObject({
    status: 'unknown',
    text: `There is no data from ${name}. Every other member passed.`,
  })
  const { report } = await examine(etcd.endpoints)
  expect(report.notes).toContainEqual(expect.stringMatching(/^An endpoint of etcd was not read\. \S/))
})

it('finds a forgotten learner, two voters and an unfinished upgrade', { tags: ['etcd-3-4'] }, async () => {
  const etcd = await started({ binaries: installedEtcd().get('3.4') })
  const [clientUrl, peerUrl] = (await freePorts(2)).map((port) => `http://127.0.0.1:${port}`)
  await addLearner(etcd, peerUrl)
  await fix((await examine(etcd.endpoints)).checks.learners, etcd)
  const alone = await examine(etcd.endpoints)
  expect(alone.checks.learners.status).toBe('passed')
  expect(alone.checks.voters.text).toMatch(/^m1 is the only voter/)
  expect(alone.checks['end-of-life'].text).toBe(`etcd ${etcd.version} on m1 is no longer supported.`)

  await addLearner(etcd, peerUrl)
  const { etcd: binary, version } = installedEtcd().get('3.5')
  const cluster = `m1=${etcd.members[0].peerUrl},new=${peerUrl}`
  const args = [`--initial-cluster=${cluster}`, '--initial-cluster-state=existing']
  const addresses = { endpoint: clientUrl, peerUrl, peerUrlForOthers: peerUrl }
  const learner = new EtcdMember({ ...addresses, name: 'new', binary, args, folder: etcd.folder, certificates: null })
  onTestFinished(() => learner.kill('SIGKILL'))
  learner.spawn()
  const later = await until('the learner to start', async () => {
    const checks = await checksAfter(2, etcd)
    return checks.learners.text.startsWith('new has been a learner for at least 2 h') && checks
  })
  expect((await checksAfter(0, etcd)).learners.status).toBe('passed')
  expect(later['unfinished-upgrade'].details).toEqual([
    `etcd ${version} runs on new.`,
    `etcd ${etcd.version} runs on m1.`,
  ])
  await until('the promotion', () =>
    fix(later.learners, etcd).then(
      () => true,
      () => false,
    ),
  )
  expect((await examine(etcd.endpoints)).checks.voters).toMatchObject({
    status: 'failed',
    text: expect.stringContaining('2 voters'),
  })
})

it('follows a database from its first writes to a full quota and a defragmentation', async () => {
  const etcd = await started({ args: [`--quota-backend-bytes=${16 * 1024 ** 2}`] })
  expect((await examine(etcd.endpoints)).checks.compaction.status).toBe('unknown')
  await write(etcd, 1_000)
  expect((await examine(etcd.endpoints)).checks.compaction.text).toMatch(/^The cluster has never been compacted\./)
  await etcd.etcdctl('compaction', '--physical', '2')
  await write(etcd, 20)
  expect((await examine(etcd.endpoints)).checks.compaction.status).toBe('passed')
  const later = await checksAfter(48, etcd)
  expect(later.compaction.text).toMatch(/^No compaction has run for at least 2 d/)

  expect(later.backup).toMatchObject({ status: 'warning', text: expect.stringMatching(/^No member was seen serving/) })
  await fix(later.backup, etcd)
  expect((await checksAfter(48, etcd)).backup.text).toMatch(/^A member has served a snapshot/)

  await write(etcd, 120, 105_000)
  await until(
    'the size to show',
    async () => (await examine(etcd.endpoints)).checks['database-size'].status !== 'passed',
  )
  await etcd.etcdctl('compaction', '--physical', '1141')
  const wasteful = await until('the free pages to show', async () => {
    await etcd.etcdctl('put', 'key', 'x')
    const { defragmentation } = (await examine(etcd.endpoints)).checks
    return defragmentation.status === 'warning' && defragmentation
  })
  await fix(wasteful, etcd)
  const { checks } = await examine(etcd.endpoints)
  expect([checks.defragmentation.status, checks['database-size'].status]).toEqual(['passed', 'passed'])
})

it('finds four voters, and prints the command that removes the one that never started', async () => {
  const etcd = await started({ members: 3 })
  await until('etcd to accept a voter', () =>
    etcd.etcdctl('member', 'add', 'new', '--peer-urls=http://etcd-4.invalid:2380').catch(() => null),
  )
  const { checks } = await until('the voter to be listed', async () => {
    const result = await examine(etcd.endpoints)
    return result.checks.health.text.endsWith('was added but has not started.') && result
  })
  expect([checks.health.status, checks.voters.status]).toEqual(['failed', 'warning'])
  await fix(checks.health, etcd)
  await until('three voters', async () => (await examine(etcd.endpoints)).checks.voters.status === 'passed')
})

it('prints the commands that end a NOSPACE alarm', async () => {
  const etcd = await started({ args: [`--quota-backend-bytes=${2 * 1024 ** 2}`] })
  await until('the quota to be exceeded', () =>
    etcd.etcdctl('put', 'key', 'x'.repeat(120_000)).then(
      () => false,
      () => true,
    ),
  )
  const { code, checks } = await examine(etcd.endpoints)
  expect([code, checks.health.text]).toEqual([1, 'The cluster has the NOSPACE alarm.'])
  await fix(checks.health, etcd)
  expect(await etcd.etcdctl('put', 'key', 'x')).toBe('OK\n')
})

it('ignores the flags in a log if a variable names a configuration file', async () => {
  const { folder } = await started()
  const [client, peer] = (await freePorts(2)).map((port) => `http://127.0.0.1:${port}`)
  const file = path.join(folder, 'etcd.json')
  const urls = { 'listen-client-urls': client, 'advertise-client-urls': client, 'listen-peer-urls': peer }
  writeFileSync(file, JSON.stringify({ ...urls, name: 'own', 'data-dir': path.join(folder, 'own') }))
  const addresses = { endpoint: client, peerUrl: peer, peerUrlForOthers: peer }
  const [{ etcd: binary }, launcher] = [await etcdBinary('3.5'), ['env', `ETCD_CONFIG_FILE=${file}`]]
  const args = ['--unsafe-no-fsync']
  const member = new EtcdMember({ ...addresses, name: 'own', binary, args, folder, launcher, certificates: null })
  onTestFinished(() => member.kill('SIGKILL'))
  await member.start()
  expect(checksOf((await analyze(member.logFile)).input.checks)['unsafe-flags'].status).toBe('unknown')
})

it.each([
  [['--endpoints', 'http://127.0.0.1:2379/metrics'], /path/],
  [['--metrics-urls', 'http://127.0.0.1:2381'], /needs --context or --endpoints/],
  [['--endpoints', '127.0.0.1:2379', '--cluster', 'prod'], /is for a recorded cluster/],
])('rejects %j as a usage error', async (args, message) => {
  expect(await runCli(['doctor', ...args])).toMatchObject({ code: 2, err: expect.stringMatching(message) })
})

it('finds ports that anyone can use, certificates near expiry and --force-new-cluster', async () => {
  const args = ['--advertise-client-urls=https://etcd.test:2379', '--force-new-cluster']
  const etcd = await started({ tls: 'server', certificateDays: 20, args })
  const tls = ['--cacert', etcd.certificates.caFile]
  const { checks } = await examine(etcd.endpoints, ...tls)
  expect(checks.exposure.text).toBe('Anyone who can connect may read the keys on m1: https://etcd.test:2379')
  expect(checks.certificates.status).toBe('warning')
  // They are listed by expiry, and the CA is a second older if the clock ticks while the test creates them.
  expect(checks.certificates.text).toMatch(/The certificate of 127.0.0.1:\d+ expires in (19|20) d/)
  expect(checks.certificates.text).toMatch(/The CA test CA expires in (19|20) d/)
  expect(checks['unsafe-flags'].text).toMatch(/^--force-new-cluster was set/)

  await etcd.etcdctl('user', 'add', 'root:password')
  await etcd.etcdctl('user', 'grant-role', 'root', 'root').catch(() => null)
  await etcd.etcdctl('auth', 'enable')
  expect((await examine(etcd.endpoints, ...tls, '--user', 'root:password')).checks.exposure.status).toBe('passed')
})

it('exits with 4 and names the cause if it cannot connect', async () => {
  const [port] = await freePorts(1)
  const { code, out, err } = await runCli(['doctor', '--endpoints', `127.0.0.1:${port}`])
  expect([code, out]).toEqual([4, ''])
  expect(err).toMatch(/refused|Nothing listens/i)
})

it('adds the history of a recorded cluster, and works from it alone', async () => {
  const etcd = await started({ args: ['--auto-compaction-retention=2'] })
  const harness = await createCollectorHarness(etcd)
  onTestFinished(() => harness.dispose())
  await harness.start({ logs: [{ member: 'm1', file: etcd.members[0].logFile }], metricsIntervalMs: 500 })
  const env = { DATABASE_URL: harness.databaseUrl }
  const { checks, report } = await until('the start line and a scrape', async () => {
    const result = await runDoctor([], env).catch(() => null)
    return result?.checks.compaction.text.startsWith('No compaction has run yet') && result
  })
  expect(checks.compaction.status).toBe('unknown')
  expect([checks.health.status, checks['unsafe-flags'].status]).toEqual(['passed', 'unknown'])
  expect(report.notes).toEqual([expect.stringContaining('only its history was used')])
  const connected = await runDoctor([], {
    ...env,
    ETCDCTL_ENDPOINTS: etcd.endpoints[0],
    ETCDSCOPE_CLUSTER: 'test',
  })
  expect(connected.report.notes).toEqual([])
  expect(connected.checks.compaction.text).toMatch(/^No compaction has run yet, and none is overdue/)
})
