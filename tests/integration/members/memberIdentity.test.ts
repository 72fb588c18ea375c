// @module-tag etcd
// @module-tag etcd-3-5

import { expect, it, onTestFinished } from 'vitest'
import { systemClock } from '@/lib/core/clock'
import { createCollectorHarness, testClusterName } from '../../support/collector/collectorHarness'
import { etcdBinary } from '../../support/etcd/etcdBinaries'
import { EtcdMember } from '../../support/etcd/etcdMember'
import { type EtcdCluster, startEtcd } from '../../support/etcd/etcdServer'
import { analyzedQueries } from '../../support/history/analyzedQueries'
import { freePorts } from '../../support/network/freePorts'
import { runCli } from '../../support/product/runCli'
import { runDoctor } from '../../support/product/runDoctor'
import { until, untilValue } from '../../support/until'

/** Real members that have one name, or a wrong URL in the member list. */

const hostOf = (url: string) => new URL(url).host

async function started() {
  const etcd = await startEtcd({ version: '3.5', members: 3, failover: true })
  onTestFinished(() => etcd.stop())
  return etcd
}

async function restart(member: EtcdMember, ...flags: string[]) {
  await member.kill('SIGKILL')
  await member.start(flags)
}

async function record(etcd: EtcdCluster, overrides = {}) {
  const collector = await createCollectorHarness(etcd)
  onTestFinished(() => collector.dispose())
  await collector.start(overrides)
  const { databaseUrl } = collector
  const reader = await collector.reader()
  const cluster = await until('the cluster', () => reader.cluster(testClusterName))
  const queries = analyzedQueries({ databaseUrl, clock: systemClock })
  return {
    reader,
    cluster,
    status: async () => (await runCli(['status'], { env: { DATABASE_URL: databaseUrl }, columns: 200 })).out,
    async causes() {
      const scope = { reader, nowMs: Date.now(), version: '' }
      const { items } = await queries.incidents(scope, { cluster: testClusterName, from: '-1h', to: 'now' })
      return items.map(({ causes }) => causes[0])
    },
  }
}

it('tells three members named default apart in doctor, status, the metrics, the log and an incident', async () => {
  const etcd = await started()
  for (const member of etcd.members) await restart(member, '--name=default')
  const [first, , stopped] = etcd.members
  await etcd.makeLeader(first)
  const shown = etcd.endpoints.map((url) => `default@${hostOf(url)}`)

  const { checks } = await runDoctor(['--endpoints', etcd.endpoints[0]])
  expect(checks['member-names'].status).toBe('warning')
  for (const name of shown) expect(checks['member-names'].text).toContain(name)

  const logs = etcd.members.map(({ logFile }) => ({ member: 'default', file: logFile }))
  const { reader, cluster, status, causes } = await record(etcd, { logs })
  const query = { metrics: ['etcd_network_peer_sent_bytes_total'], afterMs: 0, toMs: Date.now() + 600_000 }
  const links = await untilValue(
    'a series for each direction of each link',
    () => reader.samples(cluster, query),
    (series) => series.length === 6 && series.every(({ samples }) => samples.length > 5),
  )
  expect(new Set(links.map(({ labels }) => labels.member))).toEqual(new Set(['default']))
  expect(new Set(links.map(({ labels }) => labels.to))).toEqual(new Set(links.map(({ labels }) => labels.member_id)))
  for (const name of shown) expect(await status()).toContain(name)

  await stopped.stop()
  // Only its own log shows that it was stopped.
  const found = await untilValue('the cause', causes, (all) => all.some(({ kind }) => kind === 'member-stopped'))
  expect(found.find(({ kind }) => kind === 'member-stopped').members).toEqual([shown[2]])
})

it('names a peer URL that is advertised to clients, and passes once it is corrected', async () => {
  const etcd = await started()
  const [, wrong] = etcd.members
  await restart(wrong, `--advertise-client-urls=${wrong.peerUrl}`)
  const endpoints = etcd.endpoints.slice(0, 1)
  const { checks, out } = await runDoctor(['--endpoints', endpoints[0]])
  expect(checks['member-urls']).toMatchObject({
    status: 'warning',
    details: [expect.stringContaining(`m2 advertises its peer URL ${wrong.peerUrl}`)],
    fix: [{ text: expect.stringContaining('`--advertise-client-urls` of m2') }],
  })
  const { status } = await record({ ...etcd, endpoints })
  const text = await untilValue('the wrong URL', status, (one) => one.includes('--advertise-client-urls'))
  expect(out + text).not.toContain('--listen-metrics-urls')

  await restart(wrong, `--advertise-client-urls=${etcd.endpoints[0]}`)
  expect((await runDoctor(['--endpoints', endpoints[0]])).checks['member-urls'].text).toBe(
    `m2 advertises ${etcd.endpoints[0]} to clients, but m1 responds there.`,
  )
  await restart(wrong)
  expect((await runDoctor(['--endpoints', endpoints[0]])).checks['member-urls'].status).toBe('passed')
})

it('gives the command that corrects the peer URL of an added member, which then starts', async () => {
  const etcd = await started()
  const [endpoint, peerUrl] = (await freePorts(2)).map((port) => `http://127.0.0.1:${port}`)
  const peers = [...etcd.members, { name: 'm4', peerUrl }].map((one) => `${one.name}=${one.peerUrl}`)
  const added = new EtcdMember({
    ...{ name: 'm4', endpoint, peerUrl, peerUrlForOthers: peerUrl, folder: etcd.folder, certificates: null },
    binary: (await etcdBinary('3.5')).etcd,
    args: [`--initial-cluster=${peers}`, '--initial-cluster-state=existing'],
  })
  onTestFinished(() => added.kill('SIGKILL'))
  const { causes } = await record(etcd, { logs: [{ member: 'm4', file: added.logFile }] })
  await until('etcd to accept a member', () =>
    etcd.etcdctl('member', 'add', 'm4', `--peer-urls=${endpoint}`).catch(() => null),
  )
  added.spawn()
  const found = await untilValue('the failed start', causes, (all) => all.some(({ kind }) => kind === 'failed-start'))
  const { nextStep } = found.find(({ kind }) => kind === 'failed-start')
  expect(nextStep).toContain(`m4 was added with its client URL ${endpoint} as the peer URL.`)
  await etcd.etcdctl(.../member update [^`]+/.exec(nextStep)[0].split(' '))
  await added.start()
})
