import { isUtf8 } from 'node:buffer'
import { lstat, open, readdir, stat } from 'node:fs/promises'
import { join } from 'node:path'
import { AppError, systemErrorCode } from '../core/errors'
import { type Candidate, isMemberFile, likelySnapshots } from './selectSnapshot'
import { formatOf, headBytes } from './snapshotFormats'

/**
 * Where etcd's data directory has its database, as seen from that directory, from its `member` or `snap` subdirectory,
 * or from the k3s or RKE2 directory that contains it.
 */
const databasePaths = ['member/snap/db', 'snap/db', 'db', 'etcd/member/snap/db', 'db/etcd/member/snap/db']
const [maxDepth, maxFiles] = [4, 10_000]

/** `etcdctl snapshot save` writes NAME.part first. One that is older than this was left by a failed job. */
const writingMs = 5 * 60_000

interface FolderFile extends Candidate {
  readonly mtimeMs: number
  /** False if the name is not UTF-8, so that `name` does not lead to the file. */
  readonly isNameExact: boolean
}

/** Finds the backup in a directory. Of several, it returns the newest, and `others` counts the rest. */
export async function findInFolder(folder: string, signal: AbortSignal): Promise<FolderFile & { others: number }> {
  const database = await knownDatabase(folder)
  // A snapshot beside a member's data takes precedence. Nothing else in such a directory matters.
  if (database !== null && !(await filesIn(folder, signal, true)).some(isOwnSnapshot)) return { ...database, others: 0 }
  const files = await filesIn(folder, signal, false)
  // Names that differ only in their digits are runs of one job, even if a run has left no snapshot.
  const shapeOf = ({ name }: FolderFile) => name.replace(/\d+/g, '0')
  const shapes = new Set(likelySnapshots(files).map(shapeOf))
  const likely = files.filter((file) => shapes.has(shapeOf(file)))
  const newest = likely.reduce((a, b) =>
    b.mtimeMs > a.mtimeMs || (b.mtimeMs === a.mtimeMs && b.name > a.name) ? b : a,
  )
  if (!newest.isNameExact) throw new AppError('UNSUPPORTED', `has a backup whose name is not UTF-8: ${newest.name}`)
  return { ...newest, others: likely.length - 1 }
}

const isOwnSnapshot = ({ name, head }: FolderFile) =>
  (formatOf(head)?.kind === 'database' || /^snapshot.*\.db$/.test(name)) && !isMemberFile(`snap/${name}`)

async function knownDatabase(folder: string): Promise<FolderFile | null> {
  for (const name of databasePaths) {
    // This also follows links, which the search does not.
    const found = await stat(join(folder, name)).catch(() => null)
    if (found?.isFile()) return { name, head: Buffer.alloc(0), mtimeMs: found.mtimeMs, isNameExact: true }
  }
  return null
}

/** A glance reads only the top level, and passes over what it cannot read. Otherwise, that could be the newest backup. */
async function filesIn(folder: string, signal: AbortSignal, isGlance: boolean): Promise<FolderFile[]> {
  const files: FolderFile[] = []
  const root = Buffer.from(`${folder}/`)
  async function add(path: Buffer, depth: number): Promise<void> {
    const relative = path.subarray(root.length)
    const name = relative.toString()
    try {
      const stats = depth === 0 ? await stat(path) : await lstat(path)
      if (stats.isFile() && !(name.endsWith('.part') && Date.now() - stats.mtimeMs < writingMs))
        files.push({ name, head: await headOf(path), mtimeMs: stats.mtimeMs, isNameExact: isUtf8(relative) })
      if (!stats.isDirectory() || depth > (isGlance ? 0 : maxDepth)) return
      for (const child of await readdir(path, { encoding: 'buffer' })) {
        signal.throwIfAborted()
        await add(Buffer.concat([path, Buffer.from(depth === 0 ? '' : '/'), child]), depth + 1)
        if (files.length > maxFiles && isGlance) return
        if (files.length > maxFiles) throw new AppError('UNSUPPORTED', `has more than ${maxFiles} files`)
      }
    } catch (error) {
      signal.throwIfAborted()
      // A job can delete a file meanwhile, and only root can list `lost+found`.
      if (!isGlance && systemErrorCode(error) !== 'ENOENT' && name !== 'lost+found') throw error
    }
  }
  await add(root, 0)
  return files
}

async function headOf(path: Buffer): Promise<Buffer> {
  const file = await open(path)
  try {
    const { buffer, bytesRead } = await file.read(Buffer.alloc(headBytes), 0, headBytes, 0)
    return buffer.subarray(0, bytesRead)
  } finally {
    await file.close()
  }
}
