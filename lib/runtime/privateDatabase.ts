import { chmodSync, existsSync, readdirSync, realpathSync, statSync } from 'node:fs'
import { basename, dirname, join } from 'node:path'
import { systemErrorCode } from '../core/errors'
import type { Log } from '../core/log'

/**
 * Takes an existing SQLite database away from other accounts, with its journals and the copies that are named after it.
 * The umask covers only new files. The directory keeps its mode, because it can be a home directory or `/tmp`.
 */
export function makeDatabasePrivate(databaseUrl: string, log: Log): void {
  const given = databaseUrl.slice('file:'.length)
  if (!databaseUrl.startsWith('file:') || process.platform === 'win32' || !existsSync(given)) return
  // SQLite keeps the journals next to the target of a link.
  const database = realpathSync(given)
  const isOfDatabase = (name: string) =>
    `${name.replace(/-(wal|shm|journal)$/, '')}.`.startsWith(`${basename(database)}.`)
  for (const entry of readdirSync(dirname(database), { withFileTypes: true })) {
    if (!entry.isFile() || !isOfDatabase(entry.name)) continue
    const path = join(dirname(database), entry.name)
    const mode = statSync(path, { throwIfNoEntry: false })?.mode ?? 0
    try {
      if ((mode & 0o077) !== 0) chmodSync(path, mode & 0o700)
    } catch (error) {
      // Kubernetes shares a volume through its group, and the files can belong to an earlier UID of the Pod.
      if ((mode & 0o007) === 0) continue
      log(`Other accounts can read ${path}, and its mode cannot be changed (${systemErrorCode(error)}).`, 'warn')
    }
  }
}
