import { once } from 'node:events'
import { setTimeout as sleep } from 'node:timers/promises'
import { compareVersions } from '../../../lib/core/cluster/serverVersion'
import type { Node } from './faultCluster'
import type { Scenario } from './scenario'

/** Faults that clients cause. */

const keysPerTxn = 100
const anyMember = () => []

export async function putKeys({ client }: Node, prefix: string, count: number, value: string): Promise<void> {
  for (let from = 0; from < count; from += keysPerTxn) {
    const success = Array.from({ length: Math.min(keysPerTxn, count - from) }, (_, i) => ({
      request_put: { key: Buffer.from(`${prefix}${from + i}`), value: Buffer.from(value) },
    }))
    await client.kv.txn({ success })
  }
}

export const clientFaults: readonly Scenario[] = [
  {
    name: 'unpaginated-lists',
    kinds: ['expensive-reads'],
    prepare: ({ target, pick }) => putKeys(target, '/app/pods/', pick('keys', 3_000, 5_000), 'x'.repeat(10_000)),
    inject({ cluster, target, repeat }) {
      // Like Kubernetes, the client receives a list as a stream if etcd can send one.
      const stream = compareVersions(cluster.binaries.version, '3.7') < 0 ? [] : ['--stream']
      const get = ['get', '--prefix', '/app/pods/', '-w', 'protobuf', ...stream]
      const list = () => once(cluster.etcdctl(target, get), 'exit')
      return repeat(2_000, () => Promise.all([list(), list(), list()]))
    },
  },
  {
    name: 'write-flood',
    kinds: ['write-flood'],
    members: anyMember,
    inject({ target, pick, repeat }) {
      const length = pick('putsPerSecond', 500, 700) / 10
      const put = (_: unknown, i: number) =>
        target.client
          .put(`/app/jobs/${i % 10}`)
          .value('x'.repeat(500))
          .exec()
      return repeat(100, () => Promise.all(Array.from({ length }, put)))
    },
  },
  {
    name: 'large-values',
    kinds: ['large-values'],
    members: anyMember,
    inject({ target, pick, repeat }) {
      const value = 'x'.repeat(pick('kilobytes', 900, 1_400) * 1_000)
      return repeat(300, (count) =>
        target.client
          .put(`/app/reports/${count % 5}`)
          .value(value)
          .exec(),
      )
    },
  },
  {
    name: 'watcher-leak',
    kinds: ['watcher-leak'],
    async inject({ cluster, target, pick, repeat }) {
      const watcher = cluster.etcdctl(target, ['watch', '-i'], 'pipe')
      const length = pick('watchesPerSecond', 200, 450)
      const commands = (count: number) => Array.from({ length }, (_, i) => `watch /app/k${count}-${i}\n`).join('')
      watcher.stdin?.on('error', () => undefined)
      await repeat(1_000, (count) => watcher.stdin?.write(commands(count)))
      watcher.kill('SIGKILL')
    },
  },
  {
    name: 'stuck-watch-client',
    kinds: ['slow-watchers'],
    async inject({ cluster, target, pick, repeat }) {
      const watcher = cluster.etcdctl(target, ['watch', '-i'], 'pipe')
      watcher.stdin?.write('watch --prefix /app/\n'.repeat(pick('watchers', 150, 400)))
      await sleep(2_000)
      watcher.kill('SIGSTOP')
      await repeat(500, () => target.client.put('/app/status').value('x'.repeat(2_000)).exec())
      watcher.kill('SIGKILL')
    },
  },
  {
    name: 'mass-lease-expiry',
    kinds: ['lease-expiry'],
    members: anyMember,
    async inject({ target: { client }, pick, repeat }) {
      // The leases are granted gradually, with TTLs that make them all expire at the same time.
      const [perSecond, endMs] = [pick('leasesPerSecond', 50, 80), Date.now() + 35_000]
      const open = async (name: string) => {
        const { ID } = await client.leaseClient.leaseGrant({ TTL: Math.round((endMs - Date.now()) / 1_000) })
        await client.put(`/sessions/${name}`).value('open').lease(ID).exec()
      }
      await repeat(1_000, async (count) => {
        if (Date.now() < endMs - 5_000)
          await Promise.all(Array.from({ length: perSecond }, (_, i) => open(`${count}-${i}`)))
      })
    },
  },
  {
    name: 'exceeded-quota',
    kinds: ['quota-exceeded'],
    members: anyMember,
    cluster: { flags: ['--quota-backend-bytes=8000000'] },
    prepare: ({ target }) => putKeys(target, '/app/blobs/', 700, 'x'.repeat(8_000)),
    inject({ target, pick, repeat }) {
      const value = 'x'.repeat(pick('kilobytes', 20, 40) * 1_000)
      return repeat(200, () => target.client.put('/app/state').value(value).exec())
    },
  },
]
