import { execFile } from 'node:child_process'
import { readdirSync, readFileSync } from 'node:fs'
import path from 'node:path'
import { promisify } from 'node:util'
import { pssMiB } from '../../bench/measure'
import { processTree } from '../../support/processes/processTable'
import type { Product } from '../../support/product/product'
import { until } from '../../support/until'

/** Observes the built product through its API, its CLI and /proc. */

const cluster = 'clusters/soak'
/** What open pages request. Each covers the same amount of data at any age of the database. */
const pageQueries = [
  'overview',
  'alerts',
  `${cluster}/members`,
  `${cluster}/changes?limit=100`,
  `${cluster}/search?q=storefront`,
  `${cluster}/keys?prefix=/registry/pods/`,
  `${cluster}/history?key=/registry/deployments/shop/storefront&limit=20`,
  `${cluster}/workloads`,
  `${cluster}/problems`,
  `${cluster}/incidents?from=-7d`,
  `${cluster}/leader-changes?from=-7d`,
  `${cluster}/activity?from=-7d`,
  `${cluster}/series?metric=etcd_mvcc_db_total_size_in_bytes&from=-7d`,
]

export async function api(product: Product, route: string) {
  const response = await fetch(`${product.address}/api/v1/${route}`)
  if (!response.ok) throw new Error(`${route}: ${response.status} ${await response.text()}`)
  return response.json()
}

export const untilStored = (product: Product, revision: number) =>
  until(`revision ${revision} to be stored`, async () => {
    const [found] = (await api(product, 'clusters')).items
    return Number(found?.storedRevision) >= revision
  })

/** Runs a command of the built CLI, and rejects unless it exits with 0. */
export async function cli(env: Record<string, string>, ...args: string[]): Promise<string> {
  const program = path.resolve(import.meta.dirname, '../../../dist/etcdscope.js')
  const options = { env, cwd: path.dirname(env.ETCDSCOPE_CONFIG) }
  return (await promisify(execFile)(process.execPath, [program, ...args], options)).stdout
}

export interface Reading {
  readonly memoryMiB: number
  readonly descriptors: number
  /** The CPU time of the web process during each query. Elapsed time would depend on the load of the machine. */
  readonly queryMs: Readonly<Record<string, number>>
}

export async function takeReading(product: Product): Promise<Reading> {
  const queryMs: Record<string, number> = {}
  for (const route of pageQueries) {
    const startedMs = cpuMs(product.serverPid())
    await api(product, route)
    queryMs[path.basename(route.split('?')[0])] = cpuMs(product.serverPid()) - startedMs
  }
  const pids = processTree(product.serverPid())
  const sum = (of: (pid: number) => number) => pids.reduce((total, pid) => total + of(pid), 0)
  return { memoryMiB: sum(pssMiB), descriptors: sum((pid) => readdirSync(`/proc/${pid}/fd`).length), queryMs }
}

/** Reads each thread, because the total of a process has a resolution of only 10 ms. */
function cpuMs(pid: number): number {
  let totalNs = 0
  for (const thread of readdirSync(`/proc/${pid}/task`)) {
    try {
      totalNs += Number.parseInt(readFileSync(`/proc/${pid}/task/${thread}/schedstat`, 'utf8'), 10)
    } catch {
      // The thread has ended. Callers use the median, which ignores this reading.
    }
  }
  return totalNs / 1e6
}
