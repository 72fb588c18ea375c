import { open, readdir, stat } from 'node:fs/promises'
import { join } from 'node:path'
import { AppError } from '../core/errors'
import { type Candidate, isMemberFile, likelySnapshots } from './selectSnapshot'
import { formatOf, headBytes } from './snapshotFormats'

/**
 * Where etcd's data directory has its database, as seen from that directory, from its `member` or `snap` subdirectory,
 * or from the k3s or RKE2 directory that contains it.
 */
const databasePaths = ['member/snap/db', 'snap/db', 'db', 'etcd/member/snap/db', 'db/etcd/member/snap/db']
const [maxDepth, maxFiles] = [4, 10_000]

interface FolderFile extends Candidate {
  readonly mtimeMs: number
}

/** Finds the backup in a directory. Of several, it returns the newest, and `others` counts the rest. */
export async function findInFolder(folder: string, signal: AbortSignal): Promise<FolderFile & { others: number }> {
  const files: FolderFile[] = []
  async function add(parent: string, depth: number): Promise<void> {
    for (const entry of await readdir(join(folder, parent), { withFileTypes: true }).catch(skipIfPrivate(parent, []))) {
      signal.throwIfAborted()
      const name = parent === '' ? entry.name : `${parent}/${entry.name}`
      if (entry.isDirectory() && depth < maxDepth) await add(name, depth + 1)
      else if (entry.isFile()) files.push({ name, ...(await headAndTimeOf(join(folder, name))) })
      if (files.length > maxFiles) throw new AppError('UNSUPPORTED', `has more than ${maxFiles} files`)
    }
  }
  await add('', 0)
  const hasOwnSnapshot = files.some(
    ({ name, head }) =>
      !name.includes('/') &&
      (formatOf(head)?.kind === 'database' || /^snapshot.*\.db$/.test(name)) &&
      !isMemberFile(`snap/${name}`),
  )
  for (const name of hasOwnSnapshot ? [] : databasePaths) {
    // This also follows links, which the search does not.
    const found = await stat(join(folder, name)).catch(() => null)
    if (found?.isFile()) return { name, head: Buffer.alloc(0), mtimeMs: found.mtimeMs, others: 0 }
  }
  // Names that differ only in their digits are runs of one job, even if a run has left no snapshot.
  const shapeOf = ({ name }: FolderFile) => name.replace(/\d+/g, '0')
  const shapes = new Set(likelySnapshots(files).map(shapeOf))
  const likely = files.filter((file) => shapes.has(shapeOf(file)))
  const newest = likely.reduce((a, b) =>
    b.mtimeMs > a.mtimeMs || (b.mtimeMs === a.mtimeMs && b.name > a.name) ? b : a,
  )
  return { ...newest, others: likely.length - 1 }
}

/** Only root can list `lost+found`. Any other unreadable directory could hide the newest backup. */
const skipIfPrivate =
  <T>(name: string, fallback: T) =>
  (error: unknown): T => {
    if (name === 'lost+found') return fallback
    throw error
  }

async function headAndTimeOf(path: string) {
  const file = await open(path)
  try {
    const { buffer, bytesRead } = await file.read(Buffer.alloc(headBytes), 0, headBytes, 0)
    return { head: buffer.subarray(0, bytesRead), mtimeMs: (await file.stat()).mtimeMs }
  } finally {
    await file.close()
  }
}
