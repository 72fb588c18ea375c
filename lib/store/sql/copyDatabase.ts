import { mkdirSync, statSync } from 'node:fs'
import { dirname } from 'node:path'
import { systemClock } from '../../core/clock'
import { AppError } from '../../core/errors'
import { copyToSchemas } from './citus/copyToSchemas'
import { hasClusterSchemas } from './citus/schemas'
import { copyTables, notEmptyError, rejectUnfinishedCopy } from './copyTables'
import {
  databasePath,
  displayLocation,
  engineOf,
  openForReading,
  openForWriting,
  storeError,
} from './engine/openDatabase'
import { openWriter, upgradeDatabase } from './writer'

/**
 * Copies a consistent snapshot of the database into a new or empty one, while other processes keep writing. It blocks
 * until it is done, so run it in its own process.
 */
export async function copyDatabase({ databaseUrl, to }: { readonly databaseUrl: string; readonly to: string }) {
  const [source, target] = [databasePath(databaseUrl), databasePath(to)]
  if (engineOf(source) === 'sqlite' && engineOf(target) === 'sqlite') return copyFile(source, target)
  // Both databases need the current schema. This migrates the source, and `openWriter` below migrates the target.
  await upgradeDatabase({ databaseUrl, clock: systemClock })
  rejectCitus(source)
  await (await openWriter({ databaseUrl: to, clock: systemClock, isCopyTarget: true })).close()
  const [from, into] = [openForReading(source), openForWriting(target)]
  try {
    rejectUnfinishedCopy(from, displayLocation(source))
    const copy = hasClusterSchemas(into) ? copyToSchemas : copyTables
    copy(from, into, displayLocation(target))
    // Leaves a single file without a write-ahead log.
    if (into.engine === 'sqlite') into.exec('PRAGMA journal_mode = DELETE')
  } catch (error) {
    throw storeError(target, error)
  } finally {
    from.close()
    into.close()
  }
}

/** Whether a SQLite file has the tables of any version of etcdscope. */
export function hasSchema(databaseUrl: string): boolean {
  const db = openForReading(databasePath(databaseUrl))
  try {
    return db.hasTable('cluster') && db.hasTable('change')
  } finally {
    db.close()
  }
}

/** On Citus, each cluster has its own schema. Their row IDs overlap, so the rows cannot be copied into one table. */
function rejectCitus(source: string): void {
  const db = openForReading(source)
  try {
    if (!hasClusterSchemas(db)) return
  } finally {
    db.close()
  }
  throw new AppError(
    'BAD_REQUEST',
    `${displayLocation(source)} is a Citus database, which etcdscope cannot copy. Use PostgreSQL's backup tools.`,
  )
}

/** `VACUUM INTO` omits unused pages. */
function copyFile(path: string, to: string): void {
  if ((statSync(to, { throwIfNoEntry: false })?.size ?? 0) > 0) throw notEmptyError(to)
  // A new folder is private to its owner, because the copy is as confidential as the recorded clusters.
  mkdirSync(dirname(to), { recursive: true, mode: 0o700 })
  const db = openForReading(path)
  try {
    rejectUnfinishedCopy(db, path)
    db.exec(`VACUUM INTO '${to.replaceAll("'", "''")}'`)
  } catch (error) {
    throw storeError(to, error)
  } finally {
    db.close()
  }
}
