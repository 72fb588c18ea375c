import { execFileSync } from 'node:child_process'
import { closeSync, openSync, rmSync, writeFileSync, writeSync } from 'node:fs'
import path from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { freePorts } from '../../support/network/freePorts'
import { putKeys } from './clientFaults'
import { connectClient, type Node } from './faultCluster'
import type { Run, Scenario } from './scenario'

/** Faults that several members share, and faults of a member's data directory. */

const everyMember = ({ cluster }: Run) => cluster.nodes
const kill = (nodes: readonly Node[]) => Promise.all(nodes.map(({ etcd }) => etcd.kill('SIGKILL')))
const databaseOf = ({ etcd }: Node) => path.join(etcd.dataDir, 'member/snap/db')

/** How long a packet waits if each attempt to send it is lost with this probability. Linux first waits 200 ms. */
function retransmissionMs(lossShare: number, timeoutMs = 200): number {
  return Math.random() < lossShare ? timeoutMs + retransmissionMs(lossShare, 2 * timeoutMs) : 0
}

/** Replaces the server certificate. Only `openssl ca` can set the end to the second. */
function expireServerCertificate(folder: string, atMs: number): void {
  writeFileSync(path.join(folder, 'index.txt'), '')
  const settings = ['database=index.txt', 'new_certs_dir=.', 'rand_serial=yes', 'default_md=sha256', 'policy=any']
  const config = ['[ca]', 'default_ca=own', '[own]', ...settings, '[any]', 'commonName=supplied']
  writeFileSync(path.join(folder, 'ca.cnf'), config.join('\n'))
  const end = new Date(atMs).toISOString().replace(/[-:T]|\.\d+/g, '')
  const sign = `ca -batch -notext -config ca.cnf -cert ca.crt -keyfile ca.key -in server.csr -extfile server.ext -out server.crt -enddate ${end}`
  execFileSync('openssl', sign.split(' '), { cwd: folder, stdio: 'pipe' })
}

export const clusterFaults: readonly Scenario[] = [
  {
    name: 'total-outage',
    kinds: ['quorum-lost'],
    vagueKinds: ['member-down', 'member-crash'],
    role: 'follower',
    members: everyMember,
    async inject({ target, others, hold }) {
      await kill([target])
      await sleep(10_000)
      await kill(others)
      await sleep(5_000)
      target.etcd.spawn()
      await hold()
    },
  },
  {
    name: 'all-members-killed',
    kinds: ['quorum-lost'],
    vagueKinds: ['member-down', 'member-crash'],
    members: everyMember,
    async inject({ cluster, hold }) {
      await kill(cluster.nodes)
      await hold()
    },
  },
  {
    name: 'hosts-fail-in-turn',
    kinds: ['quorum-lost'],
    vagueKinds: ['member-down'],
    role: 'follower',
    members: everyMember,
    async inject({ target, others, hold }) {
      await target.etcd.kill('SIGSTOP')
      await sleep(8_000)
      await Promise.all(others.map(({ etcd }) => etcd.kill('SIGSTOP')))
      await hold()
    },
  },
  {
    name: 'zeroed-database-pages',
    kinds: ['corruption'],
    vagueKinds: ['member-down', 'member-stopped'],
    role: 'follower',
    prepare: ({ target }) => putKeys(target, '/config/', 2_000, 'x'.repeat(700)),
    async inject({ target, repeat }) {
      await target.etcd.stop()
      const [pageBytes, file] = [4_096, openSync(databaseOf(target), 'r+')]
      writeSync(file, Buffer.alloc(100 * pageBytes), 0, 100 * pageBytes, 200 * pageBytes)
      closeSync(file)
      await repeat(8_000, () => target.etcd.spawn())
    },
  },
  {
    name: 'two-damaged-members',
    kinds: ['corruption', 'quorum-lost'],
    vagueKinds: ['member-down', 'member-crash'],
    members: () => [],
    cluster: { flags: ['--snapshot-count=20'] },
    async inject({ cluster, target, others, repeat }) {
      await kill(cluster.nodes)
      // After a power cut, the database can be older than the newest Raft snapshot.
      for (const node of others) writeFileSync(databaseOf(node), '')
      await sleep(4_000)
      target.etcd.spawn()
      await repeat(8_000, () => others.map(({ etcd }) => etcd.spawn()))
    },
  },
  {
    name: 'vanished-data-directories',
    kinds: ['data-loss', 'quorum-lost'],
    vagueKinds: ['member-down'],
    members: everyMember,
    async inject({ cluster, hold }) {
      for (const { etcd } of cluster.nodes) rmSync(etcd.dataDir, { recursive: true })
      await hold()
    },
  },
  {
    name: 'emptied-data-directory',
    kinds: ['data-loss'],
    vagueKinds: ['member-down', 'member-stopped'],
    role: 'follower',
    async inject({ target: { etcd }, repeat }) {
      await etcd.stop()
      rmSync(etcd.dataDir, { recursive: true })
      await repeat(8_000, () => etcd.spawn())
    },
  },
  {
    name: 'expired-server-certificates',
    kinds: ['certificate-expired'],
    vagueKinds: ['client-tls', 'traffic-drop'],
    members: everyMember,
    cluster: { hasClientTls: true },
    requestIntervalMs: 150,
    prepare: async ({ cluster }) => expireServerCertificate(cluster.pki.file(''), Date.now() + 42_000),
    async inject({ cluster: { nodes, certificates }, hold }) {
      await sleep(8_000)
      for (const node of nodes) {
        node.client.close()
        node.client = connectClient(node.url, certificates)
      }
      await hold()
    },
  },
  {
    name: 'enabled-authentication',
    kinds: ['auth-required'],
    members: () => [],
    requestIntervalMs: 150,
    async inject({ cluster: { binaries }, target, hold }) {
      for (const command of ['user add root:secret', 'user grant-role root root', 'auth enable'])
        execFileSync(binaries.etcdctl, [`--endpoints=${target.url}`, ...command.split(' ')], { stdio: 'ignore' })
      await hold()
    },
  },
  {
    name: 'lossy-network',
    kinds: ['peer-latency'],
    members: everyMember,
    cluster: { isProxied: true },
    async inject({ cluster, hold }) {
      cluster.network.impair(() => retransmissionMs(0.2))
      await hold()
      cluster.network.heal()
    },
  },
  ...(['leader', 'follower'] as const).map(
    (role): Scenario => ({
      name: `hung-${role}-disk`,
      kinds: ['slow-disk'],
      role,
      async inject({ cluster, target, hold }) {
        const repair = cluster.inject(target, 'fdatasync', 'delay_enter=600000000')
        await hold()
        await repair()
      },
    }),
  ),
  {
    name: 'compacted-revision-retries',
    kinds: ['rejected-requests'],
    async inject({ cluster, target, repeat }) {
      const { header } = await target.client.maintenance.status()
      await target.client.kv.compact({ revision: header.revision })
      await Promise.all([
        repeat(200, () => target.client.get('/app/services/1').revision(2).exec()),
        repeat(500, () => cluster.etcdctl(target, ['watch', '--rev=2', '/app/services/1'])),
      ])
    },
  },
  {
    name: 'cluster-never-formed',
    kinds: ['never-formed'],
    members: () => [],
    async prepare({ cluster, target }) {
      await kill(cluster.nodes)
      for (const { etcd } of cluster.nodes) {
        rmSync(etcd.dataDir, { recursive: true })
        writeFileSync(etcd.logFile, '')
      }
      target.etcd.spawn()
    },
    inject: ({ hold }) => hold(),
  },
  {
    name: 'unstarted-learner',
    kinds: ['membership-change'],
    members: () => [],
    async inject({ target, hold }) {
      const [port] = await freePorts(1)
      await target.client.cluster.memberAdd({ peerURLs: [`http://127.0.0.1:${port}`], isLearner: true })
      await hold()
    },
  },
]
