// @module-tag etcd
// @module-tag etcd-3-5

import { cpSync, readFileSync } from 'node:fs'
import path from 'node:path'
import { describe, expect, it, onTestFinished } from 'vitest'
import { etcdBinary } from '../../support/etcd/etcdBinaries'
import { EtcdMember } from '../../support/etcd/etcdMember'
import { type EtcdCluster, type StartEtcdOptions, startEtcd } from '../../support/etcd/etcdServer'
import { parseLog } from '../../support/history/recordedLogs'
import { infrastructure, nodes } from '../../support/kubernetes/distributionObjects'
import { freePorts } from '../../support/network/freePorts'
import { checksOf, runDoctor } from '../../support/product/runDoctor'
import { until } from '../../support/until'
import { analyze, saved } from '../../unit/cli/savedFiles'

/** Runs real etcd in the way that the distributions do. The distributions themselves do not run here. */

async function started(options: Partial<StartEtcdOptions> = {}) {
  const etcd = await startEtcd({ version: '3.5', ...options })
  onTestFinished(() => etcd.stop())
  return etcd
}

async function install(etcd: EtcdCluster, prefix: string, node: object) {
  const namespace = { apiVersion: 'v1', kind: 'Namespace', metadata: { name: 'default' } }
  await etcd.etcdctl('put', `${prefix}/namespaces/default`, JSON.stringify(namespace))
  await etcd.etcdctl('put', `${prefix}/minions/cp0`, JSON.stringify(node))
}

it('ignores the temporary etcd in a journal of k3s, but not a forced start of the member', async () => {
  const etcd = await started({ members: 3 })
  const [member] = etcd.members
  await member.kill('SIGTERM')
  // An embedded etcd lacks the lines about its command line and about signals.
  const journalOf = ({ logFile }: EtcdMember, pid: number) =>
    readFileSync(logFile, 'utf8')
      .split('\n')
      .filter((line) => line !== '' && !/"caller":"(etcdmain|osutil)\//.test(line))
      .map((line) => `Dec 26 16:00:00 cp1 k3s[${pid}]: ${line}`)

  /** Starts a copy of the member's data with --force-new-cluster, on ports that its peers do not know. */
  async function forcedIn(directory: string) {
    const dataDir = path.join(etcd.folder, 'k3s/server/db', directory)
    cpSync(member.dataDir, dataDir, { recursive: true })
    const [endpoint, peerUrl] = (await freePorts(2)).map((port) => `http://127.0.0.1:${port}`)
    const forced = new EtcdMember({
      name: member.name,
      endpoint,
      peerUrl,
      peerUrlForOthers: peerUrl,
      binary: (await etcdBinary('3.5')).etcd,
      folder: saved({}),
      args: ['--data-dir', dataDir, '--force-new-cluster'],
      certificates: null,
    })
    onTestFinished(() => forced.kill('SIGKILL'))
    await forced.start()
    await forced.kill('SIGTERM')
    return journalOf(forced, 8)
  }
  const checksWith = async (lines: string[]) => {
    const folder = saved({ 'm1.log': [...journalOf(member, 7), ...lines].join('\n') })
    return checksOf((await analyze(folder)).input.checks)
  }
  const eventsIn = (lines: string[]) => parseLog(lines).entries.flatMap(({ kind }) => (kind === 'other' ? [] : kind))

  const temporary = await forcedIn('etcd-tmp')
  expect(eventsIn(temporary)).toEqual([])
  expect(await checksWith(temporary)).toEqual(await checksWith([]))

  const reset = await forcedIn('etcd')
  expect(eventsIn(reset)).toEqual(expect.arrayContaining(['starting', 'leader-elected', 'configuration']))
  expect((await checksWith(reset))['unsafe-flags'].status).toBe('failed')
})

it('passes two voters only on OpenShift with fencing', async () => {
  const etcd = await started({ members: 3, failover: true })
  const [kept] = etcd.endpoints
  const { members } = JSON.parse(
    (await etcd.etcdctl('member', 'list', '-w', 'json')).replace(/"ID":(\d+)/g, '"ID":"$1"'),
  )
  const removed = BigInt(members.find(({ name }) => name === 'm3').ID).toString(16)
  await install(etcd, '/kubernetes.io', nodes.plain)
  const put = (key: string, object: object) =>
    until('a write', () =>
      etcd.etcdctl(`--endpoints=${kept}`, 'put', `/kubernetes.io/${key}`, JSON.stringify(object)).catch(() => null),
    )
  await until('the removal of a member', () =>
    etcd.etcdctl(`--endpoints=${kept}`, 'member', 'remove', removed).then(
      () => true,
      (error) => String(error).includes('member not found'),
    ),
  )
  const statusWith = async (key: string, object: object) => {
    await put(key, object)
    return (await runDoctor(['--endpoints', kept])).checks.voters.status
  }
  const topology = 'config.openshift.io/infrastructures/cluster'
  expect(await statusWith('minions/cp0', nodes.plain)).toBe('failed')
  expect(await statusWith('minions/cp0', nodes.openshift)).toBe('warning')
  expect(await statusWith(topology, infrastructure('HighlyAvailable'))).toBe('failed')
  expect(await statusWith(topology, infrastructure('DualReplica'))).toBe('passed')
})

describe('with --listen-client-http-urls', () => {
  /** Starts a member, and reserves the port that is `distance` above its client port, and one more. */
  async function withReservedPort(distance: number, tls?: 'mutual') {
    for (;;) {
      const etcd = await started({ args: ['--unsafe-no-fsync'], ...(tls && { tls }) })
      const wanted = Number(new URL(etcd.endpoints[0]).port) + distance
      const reserved = await freePorts(distance + 1)
      const urlAt = (port: number) => `${tls ? 'https' : 'http'}://127.0.0.1:${port}`
      if (reserved.includes(wanted)) return { etcd, usual: urlAt(wanted), other: urlAt(reserved.at(-1)) }
    }
  }

  async function moveHttp(etcd: EtcdCluster, url: string) {
    await etcd.members[0].kill('SIGTERM')
    etcd.members[0].spawn(['--listen-client-http-urls', url])
    await until('the member', () => etcd.etcdctl('put', 'key', 'value').catch(() => null))
  }

  async function examine({ endpoints, certificates: files }: EtcdCluster, ...flags: string[]) {
    const tls = files ? ['--cacert', files.caFile, '--cert', files.clientCertFile, '--key', files.clientKeyFile] : []
    const { checks, report } = await runDoctor(['--endpoints', endpoints[0], ...tls, ...flags])
    // The quota is in the metrics, and the unsafe flag is on the command line.
    return [checks.quota.status, checks['unsafe-flags'].status, ...report.notes]
  }
  const unread = ['unknown', 'unknown', expect.stringMatching(/serves only gRPC.*--metrics-urls.*--listen-client-http/)]

  it.each([
    ['talos', '/registry', 2383, undefined],
    ['openshift', '/kubernetes.io', 2381, 'mutual'],
  ] as const)('reads the metrics and the command line from the port of %s', async (id, prefix, port, tls) => {
    const { etcd, usual } = await withReservedPort(port - 2379, tls)
    await moveHttp(etcd, usual)
    await install(etcd, prefix, nodes.plain)
    expect(await examine(etcd)).toEqual(unread)
    expect(await examine(etcd, '--metrics-urls', usual)).toEqual(['passed', 'failed'])
    await install(etcd, prefix, nodes[id])
    expect(await examine(etcd)).toEqual(['passed', 'failed'])
  })

  it("does not take another etcd on that port for the member's", async () => {
    const { etcd, usual, other } = await withReservedPort(2383 - 2379)
    await moveHttp(etcd, other)
    await install(etcd, '/registry', nodes.talos)
    await started({ httpUrl: usual, args: ['--unsafe-no-fsync'] })
    expect(await examine(etcd)).toEqual(unread)
  })
})
