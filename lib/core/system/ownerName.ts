import { randomUUID } from 'node:crypto'
import { readFileSync } from 'node:fs'
import { hostname } from 'node:os'

/**
 * Identifies this machine. The boot ID is included, because a PID from before a reboot means nothing. The owner name of
 * a cluster lease adds the PID and a random suffix. The suffix is needed because PIDs are reused.
 */
const machine = `${hostname()}/${bootId()}`

export function ownerName(): string {
  return `${machine}:${process.pid}:${randomUUID().slice(0, 8)}`
}

/** True only if the owner ran on this machine and its process has exited. In all other cases it is false. */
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

/** Returns the kernel's boot ID. Returns a random ID if /proc is missing or belongs to another PID namespace. */
function bootId(): string {
  try {
    const boot = readFileSync('/proc/sys/kernel/random/boot_id', 'utf8').trim().slice(0, 8)
    const namespace = readFileSync('/proc/self/stat', 'utf8').split(' ')[0]
    return namespace === String(process.pid) ? boot : randomUUID().slice(0, 8)
  } catch {
    return randomUUID().slice(0, 8)
  }
}
