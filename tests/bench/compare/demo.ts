import { until } from '../../support/until'
import { type Figure, together, type Version } from './versions'

const rounds = Number(process.env.BENCH_ROUNDS ?? 3)

/** Starts the demo with a new database. Without a PATH, it finds no etcd and simulates one. */
export async function demo(versions: readonly Version[]): Promise<Figure[]> {
  const seconds = await together(versions, rounds, async (version) => {
    const startedMs = performance.now()
    const product = await version.start({ ETCDSCOPE_DEMO: '1', ETCDSCOPE_DEMO_SEED: '1', PATH: '' })
    try {
      const clusters = async () => (await fetch(`${product.address}/api/v1/clusters`)).json()
      await until('the demo', async () => (await clusters()).items[0]?.state === 'live', 300_000)
      return (performance.now() - startedMs) / 1000
    } finally {
      await product.dispose()
    }
  })
  return [{ name: 'Start until the demo has data, s', rounds: seconds, ratioAtMost: 1 }]
}
