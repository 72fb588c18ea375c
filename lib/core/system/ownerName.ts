import { randomUUID } from 'node:crypto'
import { readFileSync, statSync } from 'node:fs'
import { hostname } from 'node:os'

/** Identifies the host and PID namespace. A lease owner's PID can be checked only if its name starts with this. */
const machine = `${hostname()}/${pidSpace()}`

/** Returns a name for the owner of a lease. It has a random suffix, because PIDs are reused. */
export function ownerName(): string {
  return `${machine}:${process.pid}:${randomUUID().slice(0, 8)}`
}

/** True only if the owner ran on this machine and its process has exited. */
export function isOwnerGone(owner: string, isRunning: (pid: number) => boolean = isProcessRunning): boolean {
  const match = /^(.*):(\d+):[0-9a-f]+$/.exec(owner)
  if (match === null || match[1] !== machine) return false
  return !isRunning(Number(match[2]))
}

function isProcessRunning(pid: number): boolean {
  try {
    process.kill(pid, 0)
    return true
  } catch (error) {
    // EPERM means that the process runs as another user.
    return (error as NodeJS.ErrnoException).code !== 'ESRCH'
  }
}

/**
 * Identifies the boot and the PID namespace. Containers on the host's network share a host name, but cannot see each
 * other's processes. Returns a random ID if /proc is missing or belongs to another PID namespace.
 */
function pidSpace(): string {
  try {
    const boot = readFileSync('/proc/sys/kernel/random/boot_id', 'utf8').trim().slice(0, 8)
    const pid = readFileSync('/proc/self/stat', 'utf8').split(' ')[0]
    return pid === String(process.pid) ? `${boot}-${statSync('/proc/self/ns/pid').ino}` : randomUUID().slice(0, 8)
  } catch {
    return randomUUID().slice(0, 8)
  }
}
