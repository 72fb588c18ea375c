import { cpuSeconds, totalPssMiB } from './measure'
import { prometheusName } from './mixinPrometheus'
import type { Figure } from './scenario'
import { pick } from './versions'

export interface Cost {
  readonly cpuPercent: number
  readonly memoryMiB: number
}

/** Returns a function that gives the share of a core that was used since this call, in percent. */
export function startCpuMeter(readSeconds: () => number): () => number {
  const startedMs = performance.now()
  const before = readSeconds()
  return () => (100_000 * (readSeconds() - before)) / (performance.now() - startedMs)
}

/** Measures groups of processes while `wait` runs. Their memory is read at the end. */
export async function costsDuring(groups: readonly number[][], wait: () => Promise<unknown>): Promise<Cost[]> {
  const meters = groups.map((pids) => startCpuMeter(() => cpuSeconds(pids)))
  await wait()
  return groups.map((pids, at) => ({ cpuPercent: meters[at](), memoryMiB: totalPssMiB(pids) }))
}

/** `results` has the rounds of each version, and Prometheus's cost in them if it ran. */
export function costFigures(title: string, results: readonly { ours: Cost; peer?: Cost }[][]): Figure[] {
  const checkout = results.at(-1)
  const figure = (name: string, unit: string, cost: keyof Cost): Figure => ({
    name: `${title}: ${name}`,
    unit,
    rounds: pick(results, ({ ours }) => ours[cost]),
    peer: checkout[0].peer && { name: prometheusName, rounds: checkout.map(({ peer }) => peer[cost]) },
  })
  return [figure('CPU', '% of a core', 'cpuPercent'), figure('memory', 'MiB', 'memoryMiB')]
}
