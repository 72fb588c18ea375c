import { execFileSync } from 'node:child_process'
import { readFileSync } from 'node:fs'

/** Returns a process's command line, or null if it has exited. Callers use it to detect PID reuse. */
export function commandLineOf(pid: number): string | null {
  if (!isAlive(pid)) return null
  try {
    return readFileSync(`/proc/${pid}/cmdline`, 'utf8').replaceAll('\0', ' ').trim() || null
  } catch {
    return commandLineFromPs(pid) // Some systems, such as macOS, have no /proc.
  }
}

function commandLineFromPs(pid: number): string | null {
  try {
    return execFileSync('ps', ['-o', 'command=', '-p', String(pid)], { encoding: 'utf8' }).trim() || null
  } catch {
    return null // ps fails if the process does not exist.
  }
}

export function isAlive(pid: number): boolean {
  try {
    process.kill(pid, 0)
    return true
  } catch (error) {
    return error instanceof Error && 'code' in error && error.code === 'EPERM'
  }
}
