/** Measures the package's startup with a real cluster, the time until the demo has data, and its history's share. */
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import path from 'node:path'
import { assemblePackage } from '../../scripts/assemblePackage.mjs'
import { etcdBinary } from '../support/etcd/etcdBinaries'
import { startEtcd } from '../support/etcd/etcdServer'
import { type Product, startProduct } from '../support/product/product'
import { until } from '../support/until'
import { quantile, report } from './measure'

const rounds = Number(process.env.BENCH_ROUNDS ?? 5)
const checkout = mkdtempSync(path.join(tmpdir(), 'etcdscope-package-'))
process.once('exit', () => rmSync(checkout, { recursive: true }))
await assemblePackage(checkout)

const etcd = await startEtcd({ version: '3.5' })
const ready: number[] = []
for (let round = 0; round < rounds; round++) {
  const sinceMs = Date.now()
  const product = await startProduct({ ETCDCTL_ENDPOINTS: etcd.endpoints.join() }, { checkout })
  ready.push((Date.now() - sinceMs) / 1_000)
  await product.dispose()
}
await etcd.stop()
report('Start until /readyz', quantile(ready, 0.5), ' s', { bound: 2, sense: 'at most' }, 'with a new database')

/** Waits until the demo has become live after `sinceMs`, and returns the seconds since then. */
async function secondsUntilLive(product: Product, sinceMs: number): Promise<number> {
  const get = async (path: string) => (await fetch(`${product.address}/api/v1/clusters${path}`)).json()
  await until('the demo', async () => {
    const [demo] = (await get('')).items
    return demo?.state === 'live' && Date.parse(demo.since) > sinceMs
  })
  return (Date.now() - sinceMs) / 1_000
}

for (const [name, env] of Object.entries({
  'real etcd': { ETCD_BIN: (await etcdBinary('3.5')).etcd },
  'simulated etcd': { PATH: '' },
})) {
  const [first, again]: number[][] = [[], []]
  for (let round = 0; round < rounds; round++) {
    let sinceMs = Date.now()
    const product = await startProduct({ ETCDSCOPE_DEMO: '1', ...env }, { checkout })
    try {
      first.push(await secondsUntilLive(product, sinceMs))
      await product.stop()
      sinceMs = Date.now()
      await product.start()
      again.push(await secondsUntilLive(product, sinceMs))
    } finally {
      await product.dispose()
    }
  }
  const [withHistory, without] = [quantile(first, 0.5), quantile(again, 0.5)]
  const detail = `${(withHistory / without).toFixed(1)}× a restart`
  report(`Start until the demo has data, ${name}`, withHistory, ' s', { bound: 6, sense: 'at most' }, detail)
  report(`Time added to the start, ${name}`, withHistory - without, ' s', { bound: 5, sense: 'at most' }, '')
}
