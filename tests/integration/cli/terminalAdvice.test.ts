// @module-tag etcd-3-5

import { execFile } from 'node:child_process'
import { readFileSync } from 'node:fs'
import path from 'node:path'
import { promisify } from 'node:util'
import { afterAll, beforeAll, describe, expect, it, onTestFinished } from 'vitest'
import { runbookOf } from '@/lib/alerts/builtin'
import { systemClock } from '@/lib/core/clock'
import { exportVariablesCommand } from '@/lib/format/commandVariables'
import { createLiveEtcd } from '@/lib/runtime/liveEtcd'
import { type CollectorHarness, createCollectorHarness } from '../../support/collector/collectorHarness'
import { etcdBinary } from '../../support/etcd/etcdBinaries'
import { headRevision } from '../../support/etcd/etcdOracle'
import { type EtcdCluster, startEtcd } from '../../support/etcd/etcdServer'
import { runCli } from '../../support/product/runCli'
import { runDoctor } from '../../support/product/runDoctor'
import { until } from '../../support/until'

async function shell(command: string, env: Record<string, string>) {
  const PATH = `${path.dirname((await etcdBinary('3.5')).etcdctl)}:${process.env.PATH}`
  return (await promisify(execFile)('sh', ['-ec', command], { env: { PATH, ...env } })).stdout
}

describe('a user who may read only some prefixes', () => {
  let etcd: EtcdCluster
  const connect = (...args: string[]) =>
    runCli(
      ['connect', '--no-serve', '--name=site', `--endpoints=${etcd.endpoints[0]}`, '--user=reader:sesame', ...args],
      {
        env: { DATABASE_URL: `file:${etcd.folder}/data/etcdscope.db` },
      },
    )

  beforeAll(async () => {
    etcd = await startEtcd({ version: '3.5', auth: { password: 'root' } })
    await etcd.etcdctl('role', 'add', 'site')
    for (const grant of [
      'read /pub/ --prefix',
      'readwrite /pub/own/ --prefix',
      "read /it's/ --prefix",
      'write /drop/ --prefix',
      'read /single',
    ])
      await etcd.etcdctl('role', 'grant-permission', 'site', ...grant.split(' '))
    await etcd.etcdctl('user', 'add', 'reader:sesame')
    await etcd.etcdctl('user', 'grant-role', 'reader', 'site')
  })
  afterAll(() => etcd.stop())

  it('is offered its prefixes in the form, and passes the test with them', async () => {
    const form = { endpoints: etcd.endpoints[0], user: 'reader', password: 'sesame' }
    const stepsWith = async (include?: string) =>
      (await createLiveEtcd(() => [], systemClock).check({ ...form, include })).endpoints[0].steps
    const denied = (await stepsWith()).find(({ outcome }) => outcome === 'failed')
    expect(denied).toMatchObject({
      readablePrefixes: ["/it's/", '/pub/'],
      remedy: expect.stringContaining('"Key prefixes"'),
    })
    expect(denied.remedy).not.toMatch(/--include|ETCDSCOPE_INCLUDE|scope\.include/)
    expect((await stepsWith(denied.readablePrefixes.join(', '))).map(({ outcome }) => outcome)).not.toContain('failed')
  })

  it('connects with the flag that the error offers, and keeps that scope until it is widened', async () => {
    const { code, err } = await connect()
    expect(code).not.toBe(0)
    expect(err).not.toMatch(/ETCDSCOPE_INCLUDE|scope\.include/)
    const flag = await shell(`printf %s ${/use `(--include=.*?)`/.exec(err)[1]}`, {})
    const doctor = await runCli(['doctor', `--endpoints=${etcd.endpoints[0]}`, '--user=reader:sesame', flag], {
      env: {},
    })
    expect(`${doctor.out}${doctor.err}`).not.toMatch(/lacks permission to read|unknown option/)
    const scoped = { code: 0, out: expect.stringContaining("The scope is keys under /it's/, /pub/.") }
    expect(await connect(flag)).toMatchObject(scoped)
    expect(readFileSync(`${etcd.folder}/data/clusters.yaml`, 'utf8')).toContain('/pub/')
    expect(await connect()).toMatchObject(scoped)

    const grant = /run: (.*)$/m.exec(err)[1].replace('ROLE', 'site')
    await shell(grant, { ETCDCTL_ENDPOINTS: etcd.endpoints[0], ETCDCTL_USER: 'root:root' })
    expect(await connect('--include=')).toMatchObject({ code: 0, out: expect.not.stringContaining('scope is') })
  })
})

it('gives a limited user no all-clear for what it cannot see', async () => {
  const etcd = await startEtcd({ version: '3.5', auth: { password: 'root' }, args: ['--quota-backend-bytes=2000000'] })
  onTestFinished(() => etcd.stop())
  for (const line of [
    'role add pay',
    'role grant-permission pay read /pay/ --prefix',
    'user add pat:sesame',
    'user grant-role pat pay',
  ])
    await etcd.etcdctl(...line.split(' '))
  const beforeRecording = new Date().toISOString()
  await etcd.etcdctl('put', '/pay/early', 'v')
  const harness = await createCollectorHarness(etcd)
  onTestFinished(() => harness.dispose())
  const scope = { include: ['/pay/'], exclude: [], namespaces: [], excludeNamespaces: [] }
  await harness.start({ auth: { user: 'pat', password: 'sesame' }, scope })
  await harness.recorded(await headRevision(etcd))
  const cli = (line: string) => runCli(line.split(' '), { env: { DATABASE_URL: harness.databaseUrl } })
  const healthAs = async (user: string) =>
    (await runDoctor([`--endpoints=${etcd.endpoints[0]}`, `--user=${user}`, '--include=/pay/'])).checks.health

  expect((await cli('changes /hr/')).err).toContain('Only part of the cluster is recorded: keys under /pay/.')
  expect((await cli(`changes /pay/ --to ${beforeRecording}`)).err).toContain('The recording began at')
  expect((await cli('changes /pay/')).err).not.toContain('Warning')
  expect((await cli('changes --user pat')).err).toContain('authors of plain keys are unknown')
  expect([(await healthAs('root:root')).status, (await healthAs('pat:sesame')).status]).toEqual(['passed', 'unknown'])

  await until('the alarm', async () => {
    await etcd.etcdctl('put', '/pay/large', 'x'.repeat(100_000)).catch(() => {})
    return (await etcd.etcdctl('alarm', 'list')).includes('NOSPACE')
  })
  expect(JSON.stringify(await healthAs('pat:sesame'))).toMatch(/NOSPACE may be raised.*compaction.*alarm disarm/)
  await until('the steps', async () =>
    /NOSPACE may be raised.*snapshot save.*alarm disarm/s.test((await cli('status')).out),
  )
})

describe('a recorded cluster', () => {
  let etcd: EtcdCluster
  let harness: CollectorHarness
  const cli = (line: string) => runCli(line.split(' '), { env: { DATABASE_URL: harness.databaseUrl } })
  const presentState = () =>
    until('three healthy members', async () => {
      const [status] = JSON.parse((await cli('status --json')).out)
      return status?.members.filter(({ healthy }) => healthy).length === 3 && status.cluster.leader && status
    })

  beforeAll(async () => {
    etcd = await startEtcd({ version: '3.5', members: 3, failover: true })
    await etcd.etcdctl('put', '/app/before', 'recording')
    harness = await createCollectorHarness(etcd)
    await harness.start({})
    await presentState()
    await etcd.etcdctl('put', '/app/during', 'recording')
    await harness.recorded(await headRevision(etcd))
  })
  afterAll(async () => {
    await harness?.dispose()
    await etcd?.stop()
  })

  it('marks only the time of a change from before the recording', async () => {
    const { out, err } = await cli('changes /app/')
    expect(out.split('\n').slice(1, 3)).toEqual([
      expect.stringMatching(/^≈.*before/),
      expect.stringMatching(/^[^≈]*during/),
    ])
    expect(err).toContain('≈ Estimated time.')
  })

  it("moves the leader with the runbook's command and the present values, and lists that change", async () => {
    const { cluster, members } = await presentState()
    const [advice] = runbookOf('etcdUnexplainedLeaderChurn').mitigation
    const [slow, healthy] = members.filter(({ isLeader }) => !isLeader)
    const subject = { members: [cluster.leader.name, slow.name] }
    const values = exportVariablesCommand(advice, subject, cluster, members)
    await shell(`${values}; ${/`(etcdctl .*?)`/.exec(advice)[1]}`, { ETCDCTL_ENDPOINTS: etcd.endpoints.join() })
    const listed = await until('the leader change', async () => (await cli('leader-changes')).out || null)
    expect(listed).toMatch(new RegExp(`\\n.* planned +${cluster.leader.name} to ${healthy.name} .*Leadership transfer`))

    const memberList = await etcd.etcdctl('member', 'list')
    const { out } = await cli('status --urls')
    for (const [id, , name, , url] of memberList
      .trim()
      .split('\n')
      .map((line) => line.split(', ')))
      expect(out).toMatch(new RegExp(`${name} .* 0*${id} +${url}`))
  })

  it('fills in no value that the present state does not support', async () => {
    const { cluster, members } = await presentState()
    const [advice] = runbookOf('etcdUnexplainedLeaderChurn').mitigation
    const ofLeader = { members: [cluster.leader.name] }
    const stale = { ...cluster, freshness: { members: { asOf: new Date().toISOString(), reason: 'stopped' } } }
    const local = members.map((member) => ({ ...member, clientUrls: ['http://localhost:2379'] }))
    const follower = members.find(({ isLeader }) => !isLeader)
    expect(exportVariablesCommand(advice, ofLeader, stale, members)).toBeNull()
    expect(exportVariablesCommand(advice, ofLeader, { ...cluster, state: 'archived' }, members)).toBeNull()
    expect(exportVariablesCommand(advice, ofLeader, cluster, local).text).not.toContain('LEADER_URL=')
    for (const blamed of [[follower.name], []])
      expect(exportVariablesCommand(advice, { members: blamed }, cluster, members).text).toMatch(
        /^unset \w+ NEW_LEADER_ID; export LEADER_URL=\S+$/,
      )
  })
})
