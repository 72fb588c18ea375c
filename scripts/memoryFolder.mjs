import { accessSync, chmodSync, constants, mkdtempSync, readFileSync, rmSync, statfsSync } from 'node:fs'
import { freemem } from 'node:os'

const sharedMemory = '/dev/shm'
/** Each etcd member reserves 128 MB for its log, and several clusters and databases exist at the same time. */
const neededBytes = 6 * 1024 ** 3

/**
 * Creates a temporary folder in memory, where databases and etcd do not wait for a disk. It is removed when this process
 * exits. Returns null if the user has chosen a temporary folder, or if the machine has no suitable file system.
 */
export function createMemoryFolder() {
  if (process.env.TMPDIR || !isUsable()) return null
  const folder = mkdtempSync(`${sharedMemory}/etcdscope-`)
  // If the tests run as root, they start some programs as another user.
  chmodSync(folder, process.getuid() === 0 ? 0o1777 : 0o700)
  process.on('exit', () => rmSync(folder, { recursive: true, force: true, maxRetries: 3 }))
  return folder
}

/** A container's shared memory often has only 64 MB, and forbids the programs that some tests write and run. */
function isUsable() {
  try {
    accessSync(sharedMemory, constants.W_OK)
    const mounts = readFileSync('/proc/mounts', 'utf8').split('\n')
    const [, , type, options] = mounts.map((line) => line.split(' ')).findLast(([, path]) => path === sharedMemory)
    const { bavail, bsize } = statfsSync(sharedMemory)
    const freeBytes = Math.min(bavail * bsize, freemem(), process.constrainedMemory() || Number.POSITIVE_INFINITY)
    return type === 'tmpfs' && !options.split(',').includes('noexec') && freeBytes >= neededBytes
  } catch {
    return false
  }
}
