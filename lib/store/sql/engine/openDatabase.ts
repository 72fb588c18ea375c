import { existsSync, mkdirSync } from 'node:fs'
import { rm, writeFile } from 'node:fs/promises'
import { dirname, join, resolve } from 'node:path'
import { displayDatabaseUrl } from '@/lib/config/server/databaseUrl'
import { AppError } from '@/lib/core/errors'
import type { Database } from './database'
import { type DatabaseErrorKind, databaseErrorKindOf } from './databaseError'
import {
  guardReserve,
  hasReserve,
  holdReserve,
  isDiskFull,
  isOutOfPages,
  makeRoomToOpen,
  maxCheckpointPages,
  neededFreeMib,
} from './diskReserve'
import { type FileSystemType, rejectNetworkFileSystem } from './networkFileSystem'
import { isPostgres, openPostgres } from './postgresql/openPostgres'
import { openSqlite } from './sqlite'

/** How long to wait for another process's transaction. Our own transactions are much shorter. */
const busyTimeoutMs = 10_000
const writerCacheKib = 48 * 1024
const readerCacheKib = 24 * 1024
/** WAL pages (4 KiB) before a checkpoint: each checkpoint costs an fsync of the database file. */
const checkpointPages = 4_000
const walLimitBytes = 64 * 1024 * 1024

/** Converts `file:/abs.db`, `file:./relative.db` or a bare path to an absolute path. A PostgreSQL URL is unchanged. */
export function databasePath(databaseUrl: string): string {
  if (isPostgres(databaseUrl)) return databaseUrl
  if (!databaseUrl.startsWith('file:')) {
    if (/^[a-z][a-z0-9+.-]*:/i.test(databaseUrl)) {
      const scheme = databaseUrl.slice(0, databaseUrl.indexOf(':'))
      throw new AppError(
        'BAD_SETTING',
        `DATABASE_URL: the scheme "${scheme}:" is not supported. Use file:<path> or postgresql://.`,
        { subject: 'DATABASE_URL' },
      )
    }
    return resolve(databaseUrl)
  }
  if (databaseUrl.startsWith('file://')) return decodeURIComponent(new URL(databaseUrl).pathname)
  return resolve(databaseUrl.slice('file:'.length))
}

export const engineOf = (path: string): Database['engine'] => (isPostgres(path) ? 'postgresql' : 'sqlite')

/** Always true for PostgreSQL, where only connecting shows whether the database exists. */
export const databaseExists = (path: string): boolean => isPostgres(path) || existsSync(path)

/** The location for use in messages, without the user name and password. */
export const displayLocation = (path: string): string => (isPostgres(path) ? displayDatabaseUrl(path) : path)

/** Opens the database for writing, and creates its folder and file. Commits are durable (synchronous=FULL). */
export function openForWriting(path: string, fileSystemType?: FileSystemType): Database {
  return withStoreErrors(path, () => {
    if (isPostgres(path)) return openPostgres(path, { busyTimeoutMs })
    mkdirSync(dirname(path), { recursive: true })
    rejectNetworkFileSystem(path, fileSystemType)
    makeRoomToOpen(path)
    const db = guardReserve(openSqlite(path, { busyTimeoutMs }), path)
    try {
      db.exec('PRAGMA journal_mode = WAL')
      db.exec('PRAGMA synchronous = FULL')
      db.exec(`PRAGMA wal_autocheckpoint = ${Math.min(checkpointPages, maxCheckpointPages(path))}`)
      db.exec(`PRAGMA journal_size_limit = ${walLimitBytes}`)
      db.exec(`PRAGMA cache_size = -${writerCacheKib}`)
      db.exec('PRAGMA temp_store = MEMORY')
      db.writeTransaction(() => undefined)
    } catch (error) {
      db.close()
      throw error
    }
    return db
  })
}

/** Like `openForWriting`, but a statement may take any time. */
export const openForMigrating = (path: string): Database =>
  isPostgres(path) ? openPostgres(path, { busyTimeoutMs, hasTimeLimit: false }) : openForWriting(path)

/** Reserves the space that an SQLite database needs to get out of a full disk. Call it periodically. */
export async function reserveDiskSpace(databaseUrl: string): Promise<void> {
  if (!isPostgres(databaseUrl)) await holdReserve(databasePath(databaseUrl))
}

export function openForReading(path: string): Database {
  return withStoreErrors(path, () => {
    if (isPostgres(path)) return openPostgres(path, { readOnly: true, busyTimeoutMs })
    makeRoomToOpen(path)
    const db = openSqlite(path, { readOnly: true, busyTimeoutMs })
    db.exec(`PRAGMA cache_size = -${readerCacheKib}`)
    db.exec('PRAGMA temp_store = MEMORY')
    return db
  })
}

/** The probe file must be larger than a small transaction, and too large to fit into a partly used disk block. */
const probeBytes = 64 * 1024

/** Returns why the database cannot be written, or null. It writes a probe file, because free space ignores quotas. */
export async function probeWrite(path: string, db?: Database): Promise<string | null> {
  try {
    await (isPostgres(path) ? probeServer(path) : probeDisk(path))
    return db !== undefined && isOutOfPages(path, db) ? fullDiskMessage(path) : null
  } catch (error) {
    const cause = storeError(path, error)
    return cause instanceof Error ? cause.message : String(cause)
  }
}

function probeDisk(path: string): Promise<void> {
  const probe = join(dirname(path), `.probe-${process.pid}-${++probes}`)
  const written = writeFile(probe, Buffer.alloc(probeBytes, 1), { flush: true })
  return written.finally(() => rm(probe, { force: true }).catch(() => undefined))
}

function probeServer(url: string): void {
  const db = openPostgres(url, { busyTimeoutMs })
  try {
    // This fails on a standby and without write permission, and it changes nothing.
    db.exec('DELETE FROM upkeep WHERE false')
  } finally {
    db.close()
  }
}

/** Reports a lock that keeps changes from being written. It waits for the lock, so requests must not call it. */
export function probeLock(path: string, busyTimeoutMs = 5_000): string | null {
  const db = (isPostgres(path) ? openPostgres : openSqlite)(path, { busyTimeoutMs })
  // SQLite does not queue writers, so the probe can time out while a busy collector is working normally.
  // New commits during the probe show that the lock is not stuck.
  const commits = () => (db.engine === 'sqlite' ? db.prepare('PRAGMA data_version').get()?.[0] : null)
  let before: unknown
  try {
    before = commits()
    // The coordinator of a Citus database has no table of changes.
    db.exec(`DELETE FROM ${db.hasTable('change') ? 'change' : 'snapshot'} WHERE false`)
    return null
  } catch (error) {
    if (databaseErrorKindOf(error) !== 'busy') throw error
    if (commits() !== before) return null
    return `Another transaction has locked the database ${displayLocation(path)}.`
  } finally {
    db.close()
  }
}

let probes = 0

/** Runs `work`, and converts database and file system errors into a message that names the path. */
export function withStoreErrors<T>(path: string, work: () => T): T {
  try {
    return work()
  } catch (error) {
    throw storeError(path, error)
  }
}

export function storeError(location: string, error: unknown): unknown {
  const path = displayLocation(location)
  if (error instanceof AppError || !(error instanceof Error)) return error
  const code = databaseErrorKindOf(error) ?? ('code' in error ? String(error.code) : '')
  const unwritable = (message: string) => new AppError('STORE_UNWRITABLE', message, { cause: error })
  if (code === 'corrupt') {
    const advice = 'Restore a backup, or move the file aside to start with an empty database.'
    return unwritable(`The database ${path} is corrupt or is not a SQLite file. ${advice}`)
  }
  if (code === 'full' || code === 'ENOSPC' || code === 'EDQUOT' || isDiskFull(location, error))
    return unwritable(fullDiskMessage(location))
  if (unwritableCodes.includes(code))
    return unwritable(`The database ${path} cannot be opened for writing: ${error.message}.`)
  return error
}

function fullDiskMessage(path: string): string {
  const cause = `The disk that contains ${displayLocation(path)} is full. Free up space or enlarge the volume`
  if (isPostgres(path)) return `${cause}.`
  const retention = hasReserve(path)
    ? ' If the history is older than an hour, you can shorten its retention in Settings instead.'
    : ''
  return `${cause} until at least ${neededFreeMib(path)} MiB are free.${retention}`
}

const unwritableCodes = [
  'EACCES',
  'EPERM',
  'EROFS',
  'ENOTDIR',
  'EEXIST',
  'ENOENT',
  'EISDIR',
  ...(['unavailable', 'read-only', 'io'] satisfies DatabaseErrorKind[]),
]
