import { existsSync, statfsSync } from 'node:fs'
import { dirname } from 'node:path'
import { ScopeError } from '@/lib/core/errors'

/**
 * SQLite's write-ahead log needs memory that the processes share and locks that hold. File systems of which Linux says
 * by their number that they lack either are refused. The rest is let through, also what may go well or not, such as
 * FUSE, which is behind sshfs and behind harmless local ones.
 */
const networkFileSystems: ReadonlyMap<bigint, string> = new Map([
  [0x6969n, 'NFS'],
  [0x517bn, 'SMB'],
  [0xff534d42n, 'CIFS'],
  [0xfe534d42n, 'SMB'],
  // Also Windows' drives as seen from WSL.
  [0x01021997n, '9p'],
  [0x5346414fn, 'AFS'],
  [0x6b414653n, 'AFS'],
])

/**
 * Its locks hold, but what one host writes into shared memory does not reach another. Nobody can see here how many hosts
 * there are: no record begins there, and one that is there already opens as before.
 */
const cephFs = 0x00c36400n

/** A folder's file system, as `statfs` has it; passed in by tests. */
export type FileSystemType = (path: string) => bigint

const typeOf: FileSystemType = (path) => statfsSync(path, { bigint: true }).type

/** Throws BAD_SETTING when the database at `path`, whose folder exists, would lie on a network file system. */
export function refuseNetworkFileSystem(path: string, type = typeOf, platform = process.platform): void {
  const found = networkFileSystemOf(path, type, platform)
  if (found === null) return
  throw new ScopeError(
    'BAD_SETTING',
    `The database ${path} is on a network file system (${found}), which does not support the locking and shared memory that SQLite needs. Set DATABASE_URL to a file on a local disk, or to a PostgreSQL server (postgresql://…) to share the database between machines.`,
    { subject: 'DATABASE_URL' },
  )
}

function networkFileSystemOf(path: string, type: FileSystemType, platform: NodeJS.Platform): string | null {
  // `\\server\share`, but not `\\?\C:\` and `\\.\`. A drive letter says nothing of what is behind it.
  if (platform === 'win32') return /^\\\\[^?.\\]/.test(path) ? 'a Windows share' : null
  // Elsewhere the numbers mean other things.
  if (platform !== 'linux') return null
  try {
    // The file itself, where it exists: it may be a link to somewhere else, and the log lies beside what it names.
    const exists = existsSync(path)
    const found = BigInt.asUintN(32, type(exists ? path : dirname(path)))
    if (found === cephFs && !exists) return 'CephFS'
    return networkFileSystems.get(found) ?? null
  } catch {
    // A sandbox without this call; SQLite itself will say what does not work.
    return null
  }
}
