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

export const totalPssMiB = (pids: readonly number[]): number => pids.reduce((sum, pid) => sum + pssMiB(pid), 0)

/** Returns the CPU time of the processes, with that of their ended threads and children. Throws if one has exited. */
export const cpuSeconds = (pids: readonly number[]): number => pids.reduce((sum, pid) => sum + cpuSecondsOf(pid), 0)

function cpuSecondsOf(pid: number): number {
  const threadNanoseconds = (id: string) =>
    Number.parseInt(readFileSync(`/proc/${pid}/task/${id}/schedstat`, 'utf8'), 10)
  const nanoseconds = retryAfterExit(() =>
    readdirSync(`/proc/${pid}/task`).reduce((sum, id) => sum + threadNanoseconds(id), 0),
  )
  const stat = readFileSync(`/proc/${pid}/stat`, 'utf8')
  const [user, system, childrenUser, childrenSystem] = stat
    .slice(stat.lastIndexOf(')'))
    .split(' ')
    .slice(12)
    .map(Number)
  // `schedstat` is exact, but omits ended threads. `stat` has them, in steps of 10 ms, which are coarse for an idle peer.
  return Math.max(nanoseconds / 1e9, (user + system) / 100) + (childrenUser + childrenSystem) / 100
}

/** Repeats a read of `/proc`, because a thread or child can exit after it was listed. */
export function retryAfterExit<T>(read: () => T, attempts = 5): T {
  try {
    return read()
  } catch (error) {
    if (attempts === 1) throw error
    return retryAfterExit(read, attempts - 1)
  }
}

/** Returns the bytes that a process has written, including those to `/dev/null`. */
export const writtenBytes = (pid: number): number =>
  Number(/^wchar: (\d+)/m.exec(readFileSync(`/proc/${pid}/io`, 'utf8'))?.[1])
