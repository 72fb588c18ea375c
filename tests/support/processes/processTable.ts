import { execFileSync } from 'node:child_process'
import { existsSync, readdirSync, readFileSync } from 'node:fs'

interface Process {
  readonly pid: number
  readonly parent: number
  readonly state: string
  readonly command: string
}

/** Lists the running processes, without zombies. macOS has no /proc, and minimal Linux images have no `ps`. */
export function processTable(): Process[] {
  return (existsSync('/proc/self/stat') ? fromProc() : fromPs()).filter(({ state }) => !state.startsWith('Z'))
}

export const childrenOf = (pid: number | undefined) => processTable().filter(({ parent }) => parent === pid)

export const isRunning = (pid: number) => processTable().some((one) => one.pid === pid)

export function processTree(pid: number | undefined): number[] {
  return pid === undefined ? [] : [pid, ...childrenOf(pid).flatMap((child) => processTree(child.pid))]
}

function fromProc(): Process[] {
  return readdirSync('/proc')
    .filter((name) => /^\d+$/.test(name))
    .flatMap((pid) => {
      try {
        const stat = readFileSync(`/proc/${pid}/stat`, 'utf8')
        const [state = '', parent] = stat.slice(stat.lastIndexOf(')') + 2).split(' ')
        const command = readFileSync(`/proc/${pid}/cmdline`, 'utf8').replaceAll('\0', ' ')
        return { pid: Number(pid), parent: Number(parent), state, command }
      } catch {
        // The process exited after it was listed.
        return []
      }
    })
}

function fromPs(): Process[] {
  const columns = ['pid=', 'ppid=', 'stat=', 'args='].flatMap((column) => ['-o', column])
  const table = execFileSync('ps', ['-A', '-ww', ...columns], { encoding: 'utf8', maxBuffer: 1 << 26 })
  return [...table.matchAll(/^\s*(\d+)\s+(\d+)\s+(\S+)\s+(.*)$/gm)].map(
    ([, pid, parent, state = '', command = '']) => ({
      pid: Number(pid),
      parent: Number(parent),
      state,
      command,
    }),
  )
}
