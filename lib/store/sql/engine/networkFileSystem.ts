import { existsSync, statfsSync } from 'node:fs'
import { dirname } from 'node:path'
import { AppError } from '@/lib/core/errors'

/**
 * SQLite's write-ahead log needs shared memory and reliable locks. These Linux file system types lack one of them and
 * are rejected. Uncertain types are allowed, such as FUSE, which backs both sshfs and safe local file systems.
 */
const networkFileSystems: ReadonlyMap<bigint, string> = new Map([
  [0x6969n, 'NFS'],
  [0x517bn, 'SMB'],
  [0xff534d42n, 'CIFS'],
  [0xfe534d42n, 'SMB'],
  // WSL also mounts Windows drives with this type.
  [0x01021997n, '9p'],
  [0x5346414fn, 'AFS'],
  [0x6b414653n, 'AFS'],
])

/**
 * CephFS has reliable locks, but does not share memory between hosts. The number of hosts is unknown here, so a new
 * database is rejected and an existing one still opens.
 */
const cephFs = 0x00c36400n

/** Returns the `statfs` type of a path. Tests inject their own. */
export type FileSystemType = (path: string) => bigint

const typeOf: FileSystemType = (path) => statfsSync(path, { bigint: true }).type

/** Throws BAD_SETTING if the database at `path` would be on a network file system. Its folder must exist. */
export function rejectNetworkFileSystem(path: string, type = typeOf, platform = process.platform): void {
  const found = networkFileSystemOf(path, type, platform)
  if (found === null) return
  throw new AppError(
    'BAD_SETTING',
    `The database ${path} is on a network file system (${found}), which does not support the locking and shared memory that SQLite needs. Set DATABASE_URL to a file on a local disk, or to a PostgreSQL server (postgresql://…) to share the database between machines.`,
    { subject: 'DATABASE_URL' },
  )
}

function networkFileSystemOf(path: string, type: FileSystemType, platform: NodeJS.Platform): string | null {
  // Matches `\\server\share`, but not `\\?\C:\` or `\\.\`. A mapped drive letter cannot be detected.
  if (platform === 'win32') return /^\\\\[^?.\\]/.test(path) ? 'a Windows share' : null
  // The type numbers are specific to Linux.
  if (platform !== 'linux') return null
  try {
    // Checks the file itself if it exists. It can be a symlink, and the log is created next to its target.
    const exists = existsSync(path)
    const found = BigInt.asUintN(32, type(exists ? path : dirname(path)))
    if (found === cephFs && !exists) return 'CephFS'
    return networkFileSystems.get(found) ?? null
  } catch {
    // Some sandboxes block `statfs`. SQLite will report any real problem.
    return null
  }
}
