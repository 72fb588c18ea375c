import {
  chmodSync,
  chownSync,
  existsSync,
  lstatSync,
  readlinkSync,
  realpathSync,
  renameSync,
  rmSync,
  statSync,
} from 'node:fs'
import { dirname, resolve } from 'node:path'
import { AppError } from '../core/errors'
import { copyInChildProcess, fsyncFolder } from './backup'
import type { Terminal } from './terminal/terminal'

const journalEnds = ['-journal', '-wal', '-shm']

/** Removes an SQLite file together with its journals. */
export function removeDatabaseFile(path: string): void {
  for (const end of ['', ...journalEnds]) if (existsSync(path + end)) rmSync(path + end)
}

/** An operator can create an empty target for the service's account. */
function inheritAccess(path: string, from: string, terminal: Terminal): void {
  const target = statSync(from, { throwIfNoEntry: false })
  if (target === undefined) return
  try {
    chmodSync(path, target.mode & 0o700)
    if (process.getuid?.() === 0) chownSync(path, target.uid, target.gid)
  } catch {
    // A container without capabilities cannot do this, but the copy is complete.
    terminal.note(`The owner and mode of ${from} could not be kept. Check that etcdscope's account can write to it.`)
  }
}

/** Follows links, also to a file that does not exist yet. `statSync` throws on a loop. */
function finalPath(path: string): string {
  if (statSync(path, { throwIfNoEntry: false }) !== undefined) return realpathSync(path)
  const isLink = lstatSync(path, { throwIfNoEntry: false })?.isSymbolicLink()
  return isLink ? finalPath(resolve(realpathSync(dirname(path)), readlinkSync(path))) : path
}

const hasContent = (path: string) => (statSync(path, { throwIfNoEntry: false })?.size ?? 0) > 0

/**
 * Copies a database into an empty one. An interrupted copy between SQLite files would open as an empty history, so it gets
 * its name only once it is complete. Other copies mark themselves as unfinished, and can be resumed.
 */
export const copyIntoPlace: typeof copyInChildProcess = async (from, to, options) => {
  const given = to.slice('file:'.length)
  // The child process rejects a target that has data.
  if (!from.startsWith('file:') || !to.startsWith('file:') || hasContent(given))
    return copyInChildProcess(from, to, options)
  const path = finalPath(given)
  const partialPath = `${path}.copy.part`
  removeDatabaseFile(partialPath)
  try {
    await copyInChildProcess(from, `file:${partialPath}`, options)
    options.signal.throwIfAborted()
    if (hasContent(path))
      throw new AppError(
        'STORE_UNWRITABLE',
        `${path} was created during the copy. Stop etcdscope, and specify an empty database.`,
      )
    inheritAccess(partialPath, path, options.terminal)
    // SQLite would replay the journal of a removed database into the copy.
    for (const end of journalEnds) rmSync(path + end, { force: true })
    renameSync(partialPath, path)
    await fsyncFolder(dirname(path))
  } finally {
    removeDatabaseFile(partialPath)
  }
}
