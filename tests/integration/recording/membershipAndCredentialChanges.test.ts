// @module-tag etcd-3-5

import { execFile } from 'node:child_process'
import { mkdir, rm, writeFile } from 'node:fs/promises'
import path from 'node:path'
import { promisify } from 'node:util'
import { expect, it, onTestFinished } from 'vitest'
import { createCertificateSampler } from '../../../lib/collector/etcd/certificateExpiry'
import { Membership } from '../../../lib/collector/etcd/membership'
import { clusterSnapshot } from '../../../lib/contract'
import { systemClock } from '../../../lib/core/clock'
import { checkEndpoints, scrapeMetrics, surveyLeases, withMember } from '../../../lib/etcd'
import { createLiveEtcd } from '../../../lib/runtime/liveEtcd'
import { readSettings } from '../../../lib/runtime/readSettings'
import { clusterSettings, createCollectorHarness, testClusterName } from '../../support/collector/collectorHarness'
import { etcdBinary } from '../../support/etcd/etcdBinaries'
import { EtcdMember } from '../../support/etcd/etcdMember'
import { type EtcdCluster, type StartEtcdOptions, startEtcd } from '../../support/etcd/etcdServer'
import { clientTls } from '../../support/etcd/etcdSettings'
import { makeCertificates } from '../../support/network/certificates'
import { freePorts } from '../../support/network/freePorts'
import { until } from '../../support/until'

const openssl = async (...args: string[]) => (await promisify(execFile)('openssl', args)).stdout
const eventually = <T>(read: () => T) => expect.poll(read)

function present<T>(value: T | null | undefined): T {
  if (value == null) throw new Error('The test setup is incomplete.')
  return value
}

async function setUp(options: Partial<StartEtcdOptions> = {}) {
  const etcd = await startEtcd({ version: '3.5', ...options })
  onTestFinished(() => etcd.stop())
  const harness = await createCollectorHarness(etcd)
  onTestFinished(() => harness.dispose())
  const row = async () => (await harness.reader()).cluster(testClusterName)
  return {
    etcd,
    harness,
    first: present(etcd.members[0]),
    snapshot: async () => clusterSnapshot.safeParse((await row())?.snapshot?.document).data,
    epochs: async () => (await row())?.epochs.map(({ storedRevision }) => storedRevision),
  }
}

async function extraMember({ folder }: EtcdCluster, peerScheme = 'http'): Promise<EtcdMember> {
  const [client, peer] = await freePorts(2)
  const peerUrl = `${peerScheme}://127.0.0.1:${peer}`
  const binary = (await etcdBinary('3.5')).etcd
  const member = new EtcdMember({
    name: 'extra',
    endpoint: `http://127.0.0.1:${client}`,
    peerUrl,
    peerUrlForOthers: peerUrl,
    binary,
    folder,
    args: [],
    certificates: null,
  })
  onTestFinished(() => member.kill('SIGKILL'))
  return member
}

/** Loads the cluster's settings from a configuration file, as the product does. */
async function loadCluster({ folder, endpoints }: EtcdCluster, fields: object) {
  const file = path.join(folder, 'etcdscope.yaml')
  await writeFile(file, JSON.stringify({ clusters: [{ name: testClusterName, endpoints, ...fields }] }))
  return present(readSettings({ ETCDSCOPE_CONFIG: file }).settings.clusters[0])
}

it('keeps recording after every configured member is replaced, also across a restart', async () => {
  const { etcd, harness, first, snapshot, epochs } = await setUp({ args: ['--strict-reconfig-check=false'] })
  await harness.start()
  await harness.recorded(1n)
  const oldId = present((await etcd.etcdctl('member', 'list')).split(',')[0])
  const next = await extraMember(etcd)
  await etcd.etcdctl('member', 'add', next.name, `--peer-urls=${next.peerUrl}`)
  await next.start([
    `--initial-cluster=m1=${first.peerUrl},extra=${next.peerUrl}`,
    '--initial-cluster-state=existing',
    '--strict-reconfig-check=false',
  ])
  await eventually(async () => (await snapshot())?.members.map(({ name }) => name)).toContain('extra')
  const etcdctl = (...args: string[]) => etcd.etcdctl(`--endpoints=${next.endpoint}`, ...args)
  await etcd
    .etcdctl('move-leader', present(/^(\w+), started, extra/m.exec(await etcdctl('member', 'list'))?.[1]))
    .catch(() => 'It leads already.')
  await etcdctl('member', 'remove', oldId)
  await first.kill('SIGKILL')
  await etcdctl('put', 'a', '1')
  await harness.recorded(2n)

  await harness.stop()
  await etcdctl('put', 'b', '2')
  await harness.start()
  await eventually(epochs).toEqual([3n])
  const what = `The configured endpoints are out of date: no member is left at ${first.endpoint}. Update them to ${next.endpoint}`
  await eventually(snapshot).toMatchObject({ state: 'live', error: null, restrictions: [{ what }] })
  const web = createLiveEtcd(() => [clusterSettings(etcd.endpoints)], systemClock, await harness.reader())
  expect(await web.leases(testClusterName)).toMatchObject({ problem: null, total: 0 })
})

it('never records from a wiped member, but follows a restore to a single member', async () => {
  const { etcd, harness, first, snapshot, epochs } = await setUp({ members: 3, failover: true })
  const others = etcd.members.slice(1)
  const killAll = () => Promise.all(etcd.members.map((member) => member.kill('SIGKILL')))
  const atFirst = (...args: string[]) => etcd.etcdctl(`--endpoints=${first.endpoint}`, ...args)
  const backup = path.join(etcd.folder, 'backup.db')
  await atFirst('put', 'a', 'original')
  await atFirst('snapshot', 'save', backup)
  await harness.start()
  await eventually(snapshot).toMatchObject({ storedRevision: '2', membership: { members: [{}, {}, {}] } })

  await killAll()
  await rm(first.dataDir, { recursive: true })
  const alone = `--initial-cluster=m1=${first.peerUrl}`
  await first.start([alone])
  for (const key of ['a', 'b', 'c']) await atFirst('put', key, 'stray')
  const strayId = BigInt(present(/"cluster_id":(\d+)/.exec(await atFirst('get', 'a', '-w', 'json'))?.[1])).toString(16)
  const cause = expect.stringContaining(`belongs to etcd cluster ${strayId}, not to`)
  await eventually(snapshot).toMatchObject({ state: 'reconnecting', error: cause })
  await harness.stop()
  await harness.start()
  await eventually(snapshot).toMatchObject({ state: 'reconnecting', error: cause })

  await Promise.all(others.map((member) => member.start()))
  await etcd.etcdctl(`--endpoints=${others[0]?.endpoint}`, 'put', 'b', 'original')
  await eventually(epochs).toEqual([3n])
  const checked = await checkEndpoints(clusterSettings(etcd.endpoints))
  expect(checked.map(({ steps }) => steps.filter(({ outcome }) => outcome === 'failed'))).toMatchObject([
    [{ step: 'cluster', detail: expect.stringContaining(strayId) }],
    [],
    [],
  ])

  await killAll()
  await rm(first.dataDir, { recursive: true })
  await promisify(execFile)((await etcdBinary('3.5')).etcdutl, [
    'snapshot',
    'restore',
    backup,
    '--name=m1',
    `--data-dir=${first.dataDir}`,
    alone,
    `--initial-advertise-peer-urls=${first.peerUrl}`,
  ])
  await first.start()
  await eventually(epochs).toEqual([3n, 2n])
})

it('names an expired client certificate, and resumes once the CA and all certificates are replaced', async () => {
  const { etcd, harness, first, snapshot } = await setUp({ tls: 'mutual' })
  const { caFile, clientCertFile: certFile, clientKeyFile: keyFile } = present(etcd.certificates)
  await openssl(
    'x509',
    '-req',
    '-in',
    path.join(etcd.folder, 'client.csr'),
    '-CA',
    caFile,
    '-CAkey',
    path.join(etcd.folder, 'ca.key'),
    '-days',
    '0',
    '-out',
    certFile,
  )
  const settings = await loadCluster(etcd, { tls: { caFile, certFile, keyFile } })
  await harness.start(settings)
  await eventually(async () => (await snapshot())?.error).toMatch(/^etcdscope's client certificate .* expired at 2/)

  await first.kill('SIGKILL')
  await makeCertificates(etcd.folder)
  first.spawn()
  await until('a write with the new certificates', () => etcd.etcdctl('put', 'a', '1').catch(() => null))
  await harness.recorded(2n)
})

it('logs in once for all calls, and once more after the password file changes', async () => {
  const { etcd, first } = await setUp({ auth: { password: 'root' }, args: ['--bcrypt-cost=4'] })
  const passwordFile = path.join(etcd.folder, 'password')
  const createUser = async (password: string) => {
    await etcd.etcdctl('user', 'add', `scope:${password}`)
    await etcd.etcdctl('user', 'grant-role', 'scope', 'root')
    await writeFile(passwordFile, `${password}\n`)
  }
  await createUser('old')
  await etcd.etcdctl('lease', 'grant', '300')
  const settings = await loadCluster(etcd, { auth: { user: 'scope', passwordFile } })
  const logins = async () => {
    const started = (await scrapeMetrics(first.endpoint, null)).find(({ name }) => name === 'grpc_server_started_total')
    return present(started?.series.find(({ labels }) => labels.grpc_method === 'Authenticate')).value
  }
  const loginsForTenConnections = async () => {
    const before = await logins()
    for (let round = 0; round < 10; round++) {
      await withMember(first.endpoint, settings, systemClock, (member) =>
        Promise.all([
          member.memberList(),
          member.alarms(),
          member.hashKv(0n),
          member.status(),
          member.access.users(),
          surveyLeases(member, { limit: 1 }),
        ]),
      )
    }
    return (await logins()) - before
  }
  expect(await loginsForTenConnections()).toBe(1)
  await etcd.etcdctl('user', 'delete', 'scope')
  await createUser('new')
  await eventually(() => settings.auth?.password).toBe('new')
  expect(await loginsForTenConnections()).toBe(1)
})

it.each(['TLS1.2', 'TLS1.3'])(
  'reports the expiry dates of the CA, the client, the server and a %s peer that rejects the connection',
  async (version) => {
    const { etcd, first } = await setUp({ tls: 'mutual' })
    const own = present(etcd.certificates)
    const peerFolder = path.join(etcd.folder, 'peer')
    await mkdir(peerFolder)
    const peer = await makeCertificates(peerFolder)
    const member = await extraMember(etcd, 'https')
    await member.start([
      `--initial-cluster=extra=${member.peerUrl}`,
      `--peer-cert-file=${peer.serverCertFile}`,
      `--peer-key-file=${peer.serverKeyFile}`,
      `--peer-trusted-ca-file=${peer.caFile}`,
      '--peer-client-cert-auth',
      `--tls-max-version=${version}`,
    ])
    const membership = new Membership(etcd.endpoints)
    membership.follow('c')
    membership.observe(
      'c',
      [{ id: '1', name: 'extra', peerUrls: [member.peerUrl], clientUrls: [], isLearner: false }],
      [],
    )
    // The second CA of the bundle signed nothing, so it is not reported.
    const settings = clusterSettings(etcd.endpoints, {
      tls: clientTls(etcd, { ca: Buffer.concat([own.ca, own.otherCa]) }),
    })
    const sample = createCertificateSampler({
      settings,
      membership,
      clock: systemClock,
      signal: new AbortController().signal,
      log: () => undefined,
    })
    const expiry = async (file: string) =>
      Date.parse((await openssl('x509', '-noout', '-enddate', '-in', file)).replace('notAfter=', '')) / 1000
    await eventually(() => Object.fromEntries(sample().map(({ labels, value }) => [labels.endpoint, value]))).toEqual({
      'CA test CA': await expiry(own.caFile),
      'client certificate of etcdscope': await expiry(own.clientCertFile),
      [new URL(first.endpoint).host]: await expiry(own.serverCertFile),
      [`peer ${new URL(member.peerUrl).host}`]: await expiry(peer.serverCertFile),
    })
  },
)
