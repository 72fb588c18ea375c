import { cpuSeconds, totalPssMiB } from './measure'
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

/** `results` has the rounds of each version, with the costs of the named peers in them. Each peer gets its own rows. */
export function costFigures(
  title: string,
  results: readonly { ours: Cost; peers: Cost[] }[][],
  peerNames: readonly string[],
): Figure[] {
  const figures = (name: string, unit: string, cost: keyof Cost): Figure[] => {
    const own = { name: `${title}: ${name}`, unit, rounds: pick(results, ({ ours }) => ours[cost]) }
    // A comparison of versions prints no peers.
    if (results.length > 1) return [own]
    return peerNames.map((name, at) => ({
      ...own,
      peer: { name, rounds: results[0].map(({ peers }) => peers[at][cost]) },
    }))
  }
  return [...figures('CPU', '% of a core', 'cpuPercent'), ...figures('memory', 'MiB', 'memoryMiB')]
}
