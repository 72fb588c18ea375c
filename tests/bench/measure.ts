import { readdirSync, readFileSync } from 'node:fs'

export function quantile(values: readonly number[], q: number): number {
  if (values.length === 0) return Number.NaN
  const sorted = [...values].sort((a, b) => a - b)
  return sorted[Math.min(sorted.length - 1, Math.ceil(q * sorted.length) - 1)] ?? Number.NaN
}

export function residentMiB(pid: number): number {
  const match = /VmRSS:\s+(\d+) kB/.exec(readFileSync(`/proc/${pid}/status`, 'utf8'))
  return match?.[1] === undefined ? Number.NaN : Number(match[1]) / 1024
}

/** Returns the proportional set size of a process in MiB. Unlike resident memory, it can be summed over processes. */
export function pssMiB(pid: number): number {
  return Number(/^Pss:\s+(\d+)/m.exec(readFileSync(`/proc/${pid}/smaps_rollup`, 'utf8'))?.[1]) / 1024
}

export function processesUnder(pid: number): number[] {
  const children = readFileSync(`/proc/${pid}/task/${pid}/children`, 'utf8').split(' ').filter(Boolean).map(Number)
  return [pid, ...children.flatMap(processesUnder)]
}

export function programOf(pid: number): string {
  return /(collector|alerts)\.js/.exec(readFileSync(`/proc/${pid}/cmdline`, 'utf8'))?.[1] ?? 'web'
}

/** Returns the total CPU time of the live threads of the processes. */
export function cpuSeconds(pids: readonly number[]): number {
  const threads = pids.flatMap((pid) => readdirSync(`/proc/${pid}/task`).map((id) => `/proc/${pid}/task/${id}`))
  return (
    threads.reduce((sum, thread) => sum + Number(readFileSync(`${thread}/schedstat`, 'utf8').split(' ')[0]), 0) / 1e9
  )
}

/** Samples the resident memory of processes. The returned function stops sampling and returns each peak. */
export function watchMemory(
  processes: Readonly<Record<string, () => number | undefined>>,
): () => Record<string, number> {
  const peak: Record<string, number> = {}
  const timer = setInterval(() => {
    for (const [name, pidOf] of Object.entries(processes)) {
      const pid = pidOf()
      if (pid === undefined) continue
      try {
        peak[name] = Math.max(peak[name] ?? 0, residentMiB(pid) || 0)
      } catch {
        // The process has exited. Its earlier peak is kept.
      }
    }
  }, 100)
  return () => {
    clearInterval(timer)
    return peak
  }
}

export interface Goal {
  readonly bound: number
  readonly sense: 'at least' | 'at most'
  /** Printed if the goal is missed. It explains the cause and what meeting the goal would cost. */
  readonly why?: string
}

/** Prints a result with its goal, and returns whether the goal was met. A miss makes the benchmark exit with 1. */
export function report(name: string, value: number, unit: string, goal: Goal, detail: string): boolean {
  const met = goal.sense === 'at least' ? value >= goal.bound : value <= goal.bound
  const shown = Number.isInteger(value) ? String(value) : value.toFixed(value < 10 ? 2 : 1)
  console.log(`${met ? 'met ' : 'MISS'}  ${name}: ${shown}${unit} (${goal.sense} ${goal.bound}${unit})  ${detail}`)
  if (!met && goal.why !== undefined) console.log(`        ${goal.why}`)
  if (!met) process.exitCode = 1
  return met
}
