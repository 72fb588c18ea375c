import { setTimeout as sleep } from 'node:timers/promises'
import { throttle } from './memberFaults'
import type { Scenario } from './scenario'

/** Ordinary operation, which must not page anyone. */
export const harmless: readonly Scenario[] = [
  {
    name: 'routine-compaction',
    kinds: [],
    inject: ({ target: { client }, repeat }) =>
      repeat(20_000, async () => {
        const { header } = await client.maintenance.status()
        await client.kv.compact({ revision: Number(header.revision) - 20, physical: true })
      }),
  },
  {
    name: 'rolling-restart',
    kinds: [],
    async inject({ cluster, pick, hold }) {
      const downMs = pick('downMs', 1_000, 4_000)
      for (const { etcd } of cluster.nodes) {
        await etcd.stop()
        await sleep(downMs)
        await etcd.start()
        await sleep(8_000)
      }
      await hold()
    },
  },
  {
    name: 'lost-link',
    kinds: [],
    vagueKinds: ['unreachable'],
    cluster: { areClientsProxied: true },
    async inject({ cluster, hold }) {
      cluster.network.impair(() => Number.POSITIVE_INFINITY)
      await sleep(30_000)
      cluster.network.heal()
      await hold()
    },
  },
  {
    name: 'closed-tunnel',
    kinds: [],
    vagueKinds: ['unreachable'],
    cluster: { areClientsProxied: true, isTunneled: true },
    async inject({ cluster, hold }) {
      cluster.network.stop()
      await hold()
    },
  },
  {
    name: 'starved-etcdscope',
    kinds: [],
    inject: (run, collector) => throttle(run, (name) => collector.kill(name), 4_000),
  },
]
