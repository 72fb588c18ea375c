import { execFileSync } from 'node:child_process'
import { generateKeyPairSync } from 'node:crypto'
import { writeFileSync } from 'node:fs'
import { get } from 'node:https'
import path from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { EtcdMember } from '../../support/etcd/etcdMember'
import { freePorts } from '../../support/network/freePorts'
import { putKeys } from './clientFaults'
import { connectClient, type Node } from './faultCluster'
import type { Run, Scenario } from './scenario'

/** Planned work and stray callers, and the faults that happen beside them. */

/** Calls a member's peer port without a client certificate, as a misdirected health check does. */
const probePeerPort = ({ repeat }: Run, { etcd }: Node) =>
  repeat(3_000, () =>
    get(`${etcd.peerUrl}/version`, { rejectUnauthorized: false, agent: false }).on('error', () => undefined),
  )

async function restartInTurn(nodes: readonly Node[], pauseMs: number, flags?: readonly string[]) {
  for (const { etcd } of nodes) {
    await etcd.stop()
    await sleep(2_000)
    await etcd.start(flags)
    await sleep(pauseMs)
  }
}

/** Writes a new key for signing tokens, and returns the flag that selects it. */
function tokenFlag({ cluster }: Run, name: string): string {
  const { privateKey } = generateKeyPairSync('ec', { namedCurve: 'P-256' })
  writeFileSync(cluster.pki.file(name), privateKey.export({ type: 'sec1', format: 'pem' }))
  return `--auth-token=jwt,priv-key=${cluster.pki.file(name)},sign-method=ES256`
}

const post = ({ url }: Node, method: string, body: object, headers = {}) =>
  fetch(`${url}/v3/${method}`, { method: 'POST', body: JSON.stringify(body), headers }).then((one) => one.json())

export const maintenanceFaults: readonly Scenario[] = [
  {
    name: 'stray-probe',
    kinds: [],
    cluster: { hasPeerTls: true },
    inject: (run) => probePeerPort(run, run.target),
  },
  {
    name: 'stray-probe-beside-stop',
    kinds: ['member-stopped'],
    vagueKinds: ['member-down'],
    role: 'follower',
    cluster: { hasPeerTls: true },
    async inject(run) {
      await run.target.etcd.stop()
      await probePeerPort(run, run.others[0])
      run.target.etcd.spawn()
    },
  },
  {
    name: 'repeated-rolling-restarts',
    kinds: [],
    async inject({ cluster: { nodes } }) {
      await restartInTurn([...nodes, ...nodes, ...nodes], 10_000)
    },
  },
  {
    name: 'many-watches',
    kinds: [],
    async inject({ cluster, target, hold }) {
      const watcher = cluster.etcdctl(target, ['watch', '-i'], 'pipe')
      for (let second = 0; second < 40; second++) {
        watcher.stdin?.write(Array.from({ length: 75 }, (_, i) => `watch /app/k${second}-${i}\n`).join(''))
        await sleep(1_000)
      }
      await hold()
    },
  },
  {
    name: 'wrong-listen-address',
    kinds: ['member-down'],
    vagueKinds: ['member-stopped'],
    role: 'follower',
    async inject({ target: { etcd }, hold }) {
      const [port] = await freePorts(1)
      await etcd.stop()
      etcd.spawn([`--listen-client-urls=http://127.0.0.1:${port}`])
      await hold()
    },
  },
  {
    name: 'outdated-member-list',
    kinds: ['failed-start', 'membership-change'],
    members: () => [],
    role: 'follower',
    async inject({ cluster, target, others: [leader], repeat }) {
      const [endpoint = '', peerUrl = ''] = (await freePorts(2)).map((port) => `http://127.0.0.1:${port}`)
      const { header } = await target.client.maintenance.status()
      await leader.client.cluster.memberRemove({ ID: header.member_id })
      await sleep(6_000)
      await leader.client.cluster.memberAdd({ peerURLs: [peerUrl] })
      const peers = [...cluster.nodes.map(({ name, etcd }) => `${name}=${etcd.peerUrl}`), `m3=${peerUrl}`]
      const etcd = new EtcdMember({
        ...{ name: 'm3', endpoint, peerUrl, peerUrlForOthers: peerUrl, certificates: null },
        folder: path.dirname(target.etcd.dataDir),
        binary: cluster.binaries.etcd,
        args: [`--initial-cluster=${peers}`, '--initial-cluster-state=existing'],
      })
      await repeat(5_000, () => etcd.spawn())
      cluster.nodes.push({ index: 3, name: 'm3', etcd, url: endpoint, client: connectClient(endpoint, null) })
    },
  },
  {
    name: 'replaced-peer-authority',
    kinds: ['peer-tls'],
    vagueKinds: ['member-isolated', 'member-down', 'member-stopped'],
    role: 'leader',
    cluster: { hasPeerTls: true },
    async inject({ cluster: { pki }, others, hold }) {
      for (const { name, etcd } of others) {
        await etcd.stop()
        await pki.issue(`${name}-new`, 2)
        await pki.trust(`${name}-new`, [2])
        const file = (extension: string) => pki.file(`${name}-new.${extension}`)
        etcd.spawn([
          `--peer-cert-file=${file('crt')}`,
          `--peer-key-file=${file('key')}`,
          `--peer-trusted-ca-file=${file('ca')}`,
        ])
        await sleep(18_000)
      }
      await hold()
    },
  },
  {
    name: 'raised-quota',
    kinds: ['quota-exceeded'],
    members: () => [],
    cluster: { flags: ['--quota-backend-bytes=8000000'] },
    prepare: ({ target }) => putKeys(target, '/app/blobs/', 700, 'x'.repeat(8_000)),
    async inject({ cluster, target, hold }) {
      const fill = () => target.client.put('/app/state').value('x'.repeat(100_000)).exec()
      while (await fill().catch(() => false)) await sleep(100)
      await sleep(20_000)
      for (const { etcd } of cluster.nodes) {
        await etcd.stop()
        // A member with an alarm never reports itself as healthy.
        etcd.spawn(['--quota-backend-bytes=256000000'])
        await sleep(10_000)
      }
      await hold()
    },
  },
  {
    name: 'other-token-key',
    kinds: ['rejected-requests'],
    vagueKinds: ['member-stopped'],
    role: 'follower',
    password: 'secret',
    // The ordinary load has no credentials.
    requestIntervalMs: 3_600_000,
    async prepare(run) {
      const { cluster, target } = run
      await restartInTurn(cluster.nodes, 0, [tokenFlag(run, 'token.key')])
      for (const command of ['user add root:secret', 'user grant-role root root', 'auth enable'])
        execFileSync(cluster.binaries.etcdctl, [`--endpoints=${target.url}`, ...command.split(' ')])
    },
    async inject(run) {
      const { cluster, target, others, repeat } = run
      const { token } = await post(others[0], 'auth/authenticate', { name: 'root', password: 'secret' })
      await target.etcd.stop()
      target.etcd.spawn([tokenFlag(run, 'other.key')])
      const read = (node: Node) => post(node, 'kv/range', { key: btoa('/app/state') }, { authorization: token })
      await repeat(300, () => Promise.all(cluster.nodes.map(read)))
    },
  },
]
