import { mkdtemp, rm, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { minuteMs } from '../../../lib/core/time/lengths'
import { agedName, writeAgedHistory } from '../history/agedHistory'
import { noisyCluster, noisyMinutes } from '../history/noisyCluster'
import { until } from '../until'
import { startProduct } from './product'

const fromMs = Date.parse('2026-01-01T09:00:00Z')
const toMs = fromMs + noisyMinutes * minuteMs
const range = `range=${new Date(fromMs).toISOString()}..${new Date(toMs).toISOString()}`

export const noisyPaths = {
  history: `/c/${agedName}/history?${range}`,
  overview: `/c/${agedName}/overview?${range}`,
  allHistory: `/history?${range}`,
}

/** Starts the built product with the history of `noisyCluster.ts`. */
export async function startNoisyProduct() {
  const folder = await mkdtemp(join(tmpdir(), 'etcdscope-noisy-'))
  const databaseUrl = `file:${join(folder, 'etcdscope.db')}`
  const config = join(folder, 'etcdscope.yaml')
  await writeAgedHistory(databaseUrl, noisyCluster(fromMs), fromMs - 120 * minuteMs, toMs)
  await writeFile(config, 'clusters: []')
  const { address, dispose } = await startProduct({ DATABASE_URL: databaseUrl, ETCDSCOPE_CONFIG: config })
  const stateOf = async () => (await (await fetch(`${address}/api/v1/clusters`)).json()).items[0].state
  await until('the cluster to be archived', async () => (await stateOf()) === 'archived')
  return { address, dispose: () => dispose().then(() => rm(folder, { recursive: true })) }
}
