import { randomBytes } from 'node:crypto'
import { existsSync, statfsSync, statSync, truncateSync, utimesSync } from 'node:fs'
import { rename, rm, writeFile } from 'node:fs/promises'
import { dirname } from 'node:path'
import type { Database } from './database'
import { databaseErrorKindOf } from './databaseError'

/**
 * SQLite needs free space even to open a database or to delete from it. A file next to the database reserves that
 * space, and is truncated when the disk is full. Its size tells every process that recording must stop (ADR 0088).
 */

const mib = 1024 * 1024
const pageBytes = 4_096
const maxReserveBytes = 32 * mib
/** A released reserve keeps this much for the next start, because another program may take the rest. */
const startBytes = mib / 2
/** With less free space than this, even a small transaction can fail. */
const minFreeBytes = mib / 4
/** With more free space than this, every transaction fits. */
const ampleBytes = 256 * mib
/** A write that did not fit counts for this long. The collector retries it every five seconds. */
const failureMs = 12_000
const noPageLimit = 2 ** 32 - 2

const reserveOf = (path: string) => `${path}-reserve`
const sizeOf = (file: string) => statSync(file, { throwIfNoEntry: false })?.size

function diskOf(path: string) {
  try {
    const { bsize, blocks, bavail } = statfsSync(dirname(path))
    if (blocks > 0) return { totalBytes: bsize * blocks, freeBytes: bsize * bavail }
  } catch {
    // Some sandboxes block `statfs`. A full disk is then found by a failed write.
  }
  return { totalBytes: Number.POSITIVE_INFINITY, freeBytes: Number.POSITIVE_INFINITY }
}

const reserveBytes = (path: string) => Math.min(maxReserveBytes, Math.ceil(diskOf(path).totalBytes / 4 / mib) * mib)
const isReleased = (path: string) => (sizeOf(reserveOf(path)) ?? maxReserveBytes) <= startBytes

/** Without a reserve, or after a start has taken the last of it, retention may have no room to run. */
export const hasReserve = (path: string): boolean => (sizeOf(reserveOf(path)) ?? 0) > 0

/** Recording needs this much free space to resume: the reserve, and as much again for the write-ahead log. */
export const neededFreeMib = (path: string): number => (2 * reserveBytes(path)) / mib

/** The pages in the write-ahead log must fit into the reserve, because the log is reused only after a checkpoint. */
export const maxCheckpointPages = (path: string): number => reserveBytes(path) / 2 / pageBytes

/** SQLite reports some failures to extend or create a file as other errors. */
export function isDiskFull(path: string, error: unknown): boolean {
  const kind = databaseErrorKindOf(error)
  return kind === 'full' || ((kind === 'io' || kind === 'unavailable') && diskOf(path).freeBytes < minFreeBytes)
}

/** Whether recording has stopped, because the file may not grow and has too few free pages. */
export function isOutOfPages(path: string, db: Database): boolean {
  if (db.engine !== 'sqlite' || !isReleased(path)) return false
  if (Math.abs(Date.now() - statSync(reserveOf(path)).mtimeMs) < failureMs) return true
  const { databaseBytes, usedBytes } = db.usage()
  return databaseBytes - usedBytes < mib
}

/** Creates the reserve, or takes a released one back, if the disk has room for it. */
export async function holdReserve(path: string): Promise<void> {
  const file = reserveOf(path)
  const held = sizeOf(file)
  const bytes = Math.min(reserveBytes(path), Math.floor(diskOf(path).freeBytes / 2 / mib) * mib)
  // Only the first reserve may be smaller. Taking back a part of a released one would let recording use up the rest.
  if (bytes <= (held ?? 0) || (held !== undefined && bytes < reserveBytes(path))) return
  const draft = `${file}.new`
  try {
    // A file system that compresses would reserve nothing for zeros.
    await writeFile(draft, Array(bytes / mib).fill(randomBytes(mib)), { mode: 0o600 })
    await rename(draft, file)
  } finally {
    await rm(draft, { force: true })
  }
}

function release(path: string, keptBytes: number): void {
  try {
    if ((sizeOf(reserveOf(path)) ?? 0) > keptBytes) truncateSync(reserveOf(path), keptBytes)
    // The file's time tells other processes when a write last failed.
    utimesSync(reserveOf(path), new Date(), new Date())
  } catch {
    // There is no reserve, or this user may only read the database.
  }
}

/** The first connection has to create the index of the write-ahead log, even if it only reads. */
export function makeRoomToOpen(path: string): void {
  if (diskOf(path).freeBytes >= minFreeBytes) return
  release(path, isReleased(path) && !existsSync(`${path}-shm`) ? 0 : startBytes)
}

let isEssential = false

/** Lets the transactions of a synchronous function use the released reserve. It is for the way out of a full disk. */
export function usingReserve<T>(work: () => T): T {
  const outer = isEssential
  isEssential = true
  try {
    return work()
  } finally {
    isEssential = outer
  }
}

/** SQLite raises a limit that is below the database's size to that size. */
function pageLimit(path: string): number {
  const held = sizeOf(reserveOf(path))
  if (isEssential || held === undefined) return noPageLimit
  if (held <= startBytes) return 1
  const { freeBytes } = diskOf(path)
  // A new page is written twice: to the log, and later to the database.
  return freeBytes > ampleBytes ? noPageLimit : Math.ceil(((sizeOf(path) ?? 0) + freeBytes / 2) / pageBytes)
}

/** Makes the connection's transactions release the reserve when the disk is full, and keeps them from using it up. */
export function guardReserve(db: Database, path: string): Database {
  const transact = db.writeTransaction
  let limit = noPageLimit
  db.writeTransaction = (work, scope) => {
    try {
      return transact(() => {
        const wanted = pageLimit(path)
        if (wanted !== noPageLimit || limit !== noPageLimit) db.exec(`PRAGMA max_page_count = ${wanted}`)
        limit = wanted
        return work()
      }, scope)
    } catch (error) {
      if (isDiskFull(path, error)) {
        release(path, startBytes)
        // After a checkpoint, the next transaction overwrites the log instead of extending it.
        db.exec('PRAGMA wal_checkpoint(PASSIVE)')
      }
      throw error
    }
  }
  return db
}
