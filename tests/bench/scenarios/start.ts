import { startEtcd } from '../../support/etcd/etcdServer'
import { prometheusName, startMixinPrometheus } from '../mixinPrometheus'
import { waitUntilLive } from '../productApi'
import type { Bench, Figures } from '../scenario'
import { rounds } from '../settings'
import { pick, together, type Version } from '../versions'

/** Starts the built product with a new database. */
export async function* start({ versions, folder, defer }: Bench): Figures {
  const { endpoints, stop } = await startEtcd({ version: '3.5' })
  defer(stop)
  const [peerSeconds] = await together([endpoints], rounds, async () => {
    const startedMs = performance.now()
    const prometheus = await startMixinPrometheus(folder, [{ name: 'default', endpoints }])
    const seconds = (performance.now() - startedMs) / 1000
    await prometheus.stop()
    return seconds
  })
  const starts = await together(versions, rounds, (version) => timeStart(version, { ETCDCTL_ENDPOINTS: endpoints[0] }))
  const peer = { name: prometheusName, rounds: peerSeconds }
  yield { name: 'Start: until ready', unit: 's', rounds: pick(starts, ({ ready }) => ready), peer }
  yield { name: 'Start: until an empty etcd is live', unit: 's', rounds: pick(starts, ({ live }) => live) }

  // Without a PATH, the demo finds no etcd and simulates one.
  const demoEnv = { ETCDSCOPE_DEMO: '1', ETCDSCOPE_DEMO_SEED: '1', PATH: '' }
  const demos = await together(versions, rounds, (version) => timeStart(version, demoEnv))
  yield { name: 'Start: until the demo is live', unit: 's', rounds: pick(demos, ({ live }) => live) }
}

async function timeStart(version: Version, env: Record<string, string>): Promise<{ ready: number; live: number }> {
  const startedMs = performance.now()
  const product = await version.start(env)
  const ready = (performance.now() - startedMs) / 1000
  try {
    await waitUntilLive(product)
    return { ready, live: (performance.now() - startedMs) / 1000 }
  } finally {
    await product.dispose()
  }
}
