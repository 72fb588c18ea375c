import { once } from 'node:events'
import path from 'node:path'
import { EtcdMember } from '../../support/etcd/etcdMember'
import { freePorts } from '../../support/network/freePorts'
import { startTcpProxy, type TcpProxy } from '../../support/network/tcpProxy'
import { connectClient } from './faultCluster'
import type { Run, Scenario } from './scenario'

/** Faults whose evidence looks like that of another fault, or that have no healthy time to compare with. */

let proxy: TcpProxy

/** Starts six clients that watch the target through a proxy. */
async function watchThroughProxy({ cluster, target }: Run) {
  proxy = await startTcpProxy(Number(new URL(target.etcd.endpoint).port))
  for (let client = 0; client < 6; client++)
    cluster.spawn(cluster.binaries.etcdctl, [`--endpoints=${proxy.endpoint}`, 'watch', `/app/settings/${client}`])
}

export const misleadingFaults: readonly Scenario[] = [
  {
    name: 'moved-wal-directory',
    kinds: ['failed-start'],
    vagueKinds: ['member-down', 'member-stopped'],
    role: 'follower',
    async inject({ target: { etcd }, repeat }) {
      await etcd.stop()
      await repeat(5_000, () => etcd.spawn([`--wal-dir=${etcd.dataDir}-wal`]))
      await etcd.kill('SIGKILL')
      etcd.spawn([])
    },
  },
  {
    // etcd 3.4 panics afterwards, so record this with a seed that selects 3.5.
    name: 'failed-defragmentation',
    kinds: ['disk-full'],
    role: 'follower',
    async inject({ cluster, target, hold }) {
      // Only the new file of a defragmentation is created with `openat` after the start.
      const end = cluster.inject(target, 'openat', 'error=ENOSPC')
      await new Promise((resolve) => setTimeout(resolve, 1_000))
      await once(cluster.etcdctl(target, ['defrag']), 'exit')
      await end()
      await hold()
    },
  },
  {
    name: 'forced-new-cluster',
    kinds: ['membership-change'],
    members: () => [],
    role: 'follower',
    async inject({ target: { etcd }, hold }) {
      await etcd.stop()
      etcd.spawn(['--force-new-cluster'])
      await hold()
    },
  },
  {
    name: 'clients-use-learner',
    kinds: ['rejected-requests'],
    members: () => [],
    async inject({ cluster, target, repeat }) {
      const [endpoint, peerUrl] = (await freePorts(2)).map((port) => `http://127.0.0.1:${port}`)
      await once(cluster.etcdctl(target, ['member', 'add', 'm3', '--learner', `--peer-urls=${peerUrl}`]), 'exit')
      const peers = [...cluster.nodes.map(({ name, etcd }) => `${name}=${etcd.peerUrl}`), `m3=${peerUrl}`]
      const learner = new EtcdMember({
        ...{ name: 'm3', endpoint, peerUrl, peerUrlForOthers: peerUrl, certificates: null },
        folder: path.dirname(target.etcd.dataDir),
        binary: cluster.binaries.etcd,
        args: [`--initial-cluster=${peers}`, '--initial-cluster-state=existing'],
      })
      learner.spawn()
      const client = connectClient(endpoint, null)
      await repeat(200, () => client.put('/app/orders/1').value('paid').exec())
      cluster.nodes.push({ index: 3, name: 'm3', etcd: learner, url: endpoint, client })
    },
  },
  {
    name: 'proxy-drops-connections',
    kinds: ['dropped-connections'],
    prepare: watchThroughProxy,
    async inject({ repeat }) {
      await repeat(9_000, () => proxy.cut())
      await proxy.stop()
    },
  },
  {
    // Each client that waits for the lock opens a watch stream, and closes it again.
    name: 'contended-lock',
    kinds: [],
    prepare: watchThroughProxy,
    async inject({ cluster, target, repeat }) {
      const lock = () => once(cluster.etcdctl(target, ['lock', '/app/lock', 'sleep', '0.2']), 'exit')
      await repeat(2_000, () => Promise.all([lock(), lock(), lock(), lock()]))
      await proxy.stop()
    },
  },
]
