import { execFileSync } from 'node:child_process'
import { once } from 'node:events'
import { readFileSync, rmSync } from 'node:fs'
import { setTimeout as sleep } from 'node:timers/promises'
import { freePorts } from '../../support/network/freePorts'
import { putKeys } from './clientFaults'
import { connectClient, type Node } from './faultCluster'
import type { Run, Scenario } from './scenario'

/** Faults whose first symptoms also fit another cause. */

const fullyProxied = { isProxied: true, areClientsProxied: true }
const anyMember = () => []

const idOf = async ({ client }: Node) => (await client.maintenance.status()).header.member_id

async function moveLeader({ cluster }: Run, to: Node) {
  const leader = await cluster.leader()
  if (leader !== to) await leader.client.maintenance.moveLeader({ targetID: await idOf(to) })
}

const residentMiB = ({ etcd }: Node) =>
  Number(/VmRSS:\s+(\d+)/.exec(readFileSync(`/proc/${etcd.pid}/status`, 'utf8'))?.[1]) / 1024

export const ambiguousFaults: readonly Scenario[] = [
  {
    name: 'flapping-network',
    kinds: ['member-isolated'],
    vagueKinds: ['member-down'],
    role: 'leader',
    cluster: { ...fullyProxied, size: 5 },
    inject: ({ cluster, target, repeat }) =>
      repeat(12_000, async () => {
        const untilMs = Date.now() + 5_000
        cluster.network.impair((...ends) => (ends.includes(target.index) ? untilMs - Date.now() : 0))
        await sleep(5_000)
        cluster.network.heal()
      }),
  },
  {
    name: 'repeated-pauses',
    kinds: ['cpu-starvation'],
    vagueKinds: ['member-down'],
    role: 'leader',
    inject: ({ target: { etcd }, repeat }) =>
      repeat(12_000, async () => {
        await etcd.kill('SIGSTOP')
        await sleep(5_000)
        await etcd.kill('SIGCONT')
      }),
  },
  {
    name: 'untrusted-server-certificate',
    kinds: ['client-tls'],
    vagueKinds: ['member-down', 'member-stopped'],
    role: 'follower',
    cluster: { hasClientTls: true },
    async inject({ cluster: { pki }, target: { etcd }, hold }) {
      await pki.issue('untrusted', 2)
      await etcd.stop()
      etcd.spawn([`--cert-file=${pki.file('untrusted.crt')}`, `--key-file=${pki.file('untrusted.key')}`])
      await hold()
    },
  },
  {
    name: 'member-starts-new-cluster',
    kinds: ['cluster-mismatch'],
    members: anyMember,
    role: 'follower',
    async inject({ target: { name, etcd }, hold }) {
      await etcd.stop()
      rmSync(etcd.dataDir, { recursive: true })
      etcd.spawn([`--initial-cluster=${name}=${etcd.peerUrlForOthers}`])
      await hold()
    },
  },
  {
    name: 'lowered-quota',
    kinds: ['quota-exceeded'],
    members: anyMember,
    role: 'follower',
    async inject({ target: { etcd }, hold }) {
      await etcd.stop()
      etcd.spawn(['--quota-backend-bytes=16384', '--election-timeout=2000'])
      await hold()
    },
  },
  {
    name: 'congested-host-network',
    kinds: ['peer-latency'],
    vagueKinds: ['member-down'],
    role: 'follower',
    cluster: fullyProxied,
    async inject({ cluster, target, repeat, pick }) {
      await repeat(3_000, () => {
        const delayMs = pick('oneWayMs', 50, 350)
        cluster.network.impair((...ends) => (ends.includes(target.index) ? delayMs : 0))
      })
      cluster.network.heal()
    },
  },
  {
    name: 'blocked-client-port',
    kinds: ['member-down'],
    role: 'follower',
    cluster: { areClientsProxied: true },
    async inject({ cluster, target, hold }) {
      cluster.network.impair((_, to) => (to === target.index ? Number.POSITIVE_INFINITY : 0))
      await hold()
      cluster.network.heal()
    },
  },
  {
    name: 'lists-exhaust-memory',
    kinds: ['expensive-reads'],
    vagueKinds: ['restart-loop', 'member-crash', 'member-down'],
    role: 'follower',
    prepare: ({ target }) => putKeys(target, '/app/pods/', 5_000, 'x'.repeat(10_000)),
    async inject({ cluster, target, repeat }) {
      const limitMiB = residentMiB(target) + 300
      const list = () => once(cluster.etcdctl(target, ['get', '--prefix', '/app/pods/', '-w', 'protobuf']), 'exit')
      const enforceLimit = async () => {
        if (residentMiB(target) < limitMiB) return
        await target.etcd.kill('SIGKILL')
        await sleep(4_000)
        await target.etcd.start()
      }
      await Promise.all([repeat(500, enforceLimit), ...Array.from({ length: 6 }, () => repeat(1_000, list))])
    },
  },
  {
    name: 'expired-client-certificate',
    kinds: ['client-tls'],
    vagueKinds: ['traffic-drop'],
    members: anyMember,
    cluster: { hasClientTls: true },
    requestIntervalMs: 150,
    async inject({ cluster: { nodes, certificates, pki }, hold }) {
      if (certificates === null) throw new Error('The cluster has no client certificates')
      const reconnect = (clientCert: Buffer) => {
        for (const node of nodes) {
          node.client.close()
          node.client = connectClient(node.url, { ...certificates, clientCert })
        }
      }
      const sign = 'x509 -req -in client.csr -CA ca.crt -CAkey ca.key -extfile client.ext -days 0'
      const expired = execFileSync('openssl', sign.split(' '), { cwd: pki.file(''), stdio: 'pipe' })
      await sleep(1_000)
      reconnect(expired)
      await hold()
      reconnect(certificates.clientCert)
    },
  },
  {
    name: 'distant-leader',
    kinds: ['leader-placement'],
    role: 'follower',
    cluster: { isProxied: true, size: 5 },
    async prepare({ cluster, target, others }) {
      const isRemote = (index: number) => index === target.index || index === others[1].index
      cluster.network.impair((a, b) => (isRemote(a) === isRemote(b) ? 0 : 60))
    },
    async inject(run) {
      await moveLeader(run, run.target)
      await run.hold()
      await moveLeader(run, run.others[0])
    },
  },
  {
    name: 'killed-leaders',
    kinds: ['member-crash'],
    vagueKinds: ['member-down'],
    role: 'leader',
    members: ({ target, others }) => [target, others[0]],
    async inject(run) {
      for (const node of [run.target, run.others[0], run.target]) {
        await moveLeader(run, node)
        await sleep(4_000)
        await node.etcd.kill('SIGKILL')
        await sleep(4_000)
        await node.etcd.start()
        await sleep(7_000)
      }
    },
  },
  {
    name: 'slow-disk-in-bare-quorum',
    kinds: ['slow-disk'],
    vagueKinds: ['member-stopped'],
    role: 'follower',
    async inject({ cluster, target, others, hold }) {
      await others[1].etcd.stop()
      const repair = cluster.inject(target, 'fdatasync', 'delay_enter=400000')
      await hold()
      await repair()
      others[1].etcd.spawn()
    },
  },
  {
    name: 'oversized-requests',
    kinds: ['rejected-requests'],
    inject: ({ target, repeat }) =>
      repeat(400, () => target.client.put('/app/report').value('x'.repeat(1_700_000)).exec()),
  },
  {
    name: 'unstarted-member',
    kinds: ['membership-change'],
    vagueKinds: ['member-stopped'],
    members: anyMember,
    role: 'follower',
    async inject({ target, hold }) {
      const [port] = await freePorts(1)
      await target.client.cluster.memberAdd({ peerURLs: [`http://127.0.0.1:${port}`] })
      await sleep(12_000)
      await target.etcd.stop()
      await hold()
      target.etcd.spawn()
    },
  },
  {
    name: 'removed-member',
    kinds: ['membership-change'],
    members: anyMember,
    role: 'leader',
    async inject({ target, others, hold }) {
      await others[0].client.cluster.memberRemove({ ID: await idOf(target) })
      await hold()
    },
  },
]
