import { spawn } from 'node:child_process'
import { constants, createReadStream, createWriteStream, type Stats } from 'node:fs'
import { copyFile, open, readFile, rm, stat, statfs } from 'node:fs/promises'
import { join } from 'node:path'
import { Transform } from 'node:stream'
import { pipeline } from 'node:stream/promises'
import { createUnzip } from 'node:zlib'
import { AppError, errorMessage, systemErrorCode } from '../core/errors'
import { findProgram } from '../core/system/findProgram'
import { type ArchiveEntry, archiveEntries } from './archiveEntries'
import { badFile, DamagedArchive, DamagedFile } from './badFile'
import { findInFolder } from './findInFolder'
import { likelySnapshots } from './selectSnapshot'
import { formatOf, headBytes, type SnapshotFormat, type Unpacker } from './snapshotFormats'

/**
 * An uncompressed snapshot file. Archives are unpacked into a temporary directory, regardless of their extension, and a
 * member's database is copied there. The original is never modified, and the database of a running etcd is rejected.
 */
export interface PlainSnapshot {
  readonly file: string
  /** The path under which etcd's tools can read the database. Null if it must be unpacked first. */
  readonly source: string | null
  /** The file that was read within a directory or an archive. Null if the input is that file. */
  readonly entry: string | null
  /** The number of older backups in the directory. */
  readonly olderFiles: number
  /** `etcdctl snapshot save` appends a checksum. A copied database has none. */
  readonly hasChecksum: boolean
  /** The file's modification time, which no write in the snapshot is later than. Undefined if it is implausible. */
  readonly notAfterMs: number | undefined
}

export interface OpenOptions {
  /** The directory for unpacked files. The caller removes it. */
  readonly folder: string
  readonly env: Readonly<Record<string, string | undefined>>
  readonly signal: AbortSignal
  readonly log: (line: string) => void
  /** The maximum size of an unpacked file. By default, it is derived from the free disk space. */
  readonly roomBytes?: number
}

/** Limits nesting, in case an archive contains itself. A compressed snapshot in a .tar.gz needs three layers. */
const maxLayers = 4
/** File times before the release of etcd 3.0 are ignored. Reproducible archives date their files to 1970 or 1980. */
const firstRelease = Date.UTC(2016, 5, 30)
/** The size limit for an unpacked file. No real etcd database is larger. */
const maxDatabaseBytes = 64 * 1024 ** 3

export async function openSnapshot(inputPath: string, options: OpenOptions): Promise<PlainSnapshot> {
  const { source, mtimeMs, others: olderFiles, ...inFolder } = await findDatabase(inputPath, options.signal)
  const names: string[] = [...inFolder.names]
  const notAfterMs = mtimeMs < firstRelease ? undefined : Math.ceil(mtimeMs)
  const entryOf = () => (names.length === 0 ? null : names.join('/'))
  let file = source
  for (let layer = 0; ; layer++) {
    const label = labelOf(inputPath, entryOf())
    const format = await recognise(file)
    if (format === null) {
      if ((await stat(file)).size === 0) throw new DamagedFile(`${label} is empty, so it is not an etcd snapshot.`)
      throw unsupportedFile(label, `is not an etcd snapshot. ${unknownFormat}`)
    }
    if (format.kind === 'refused') throw unsupportedFile(label, format.why)
    if (format.kind === 'database') break
    if (layer === maxLayers) throw unsupportedFile(label, 'has too many nested archives. Unpack it first')
    if (layer === 0) options.log(`Unpacking ${label} …`)
    const unpacked = join(options.folder, `unpacked-${layer}`)
    names.push(...(await unpack(format, file, unpacked, label, options)))
    if (file !== source) await rm(file)
    file = unpacked
  }
  const entry = entryOf()
  if (entry !== null) options.log(`Reading ${labelOf(inputPath, entry)}.`)
  const hasChecksum = await detectChecksum(file, labelOf(inputPath, entry))
  const found = { source: file === source ? source : null, entry, olderFiles, hasChecksum, notAfterMs }
  if (hasChecksum) return { file, ...found }
  if (file === source) file = await copyIfUnused(source, options)
  options.log(`${inputPath} has no checksum, which is normal for a copied database file. Corruption may go undetected.`)
  return { file, ...found }
}

export const labelOf = (inputPath: string, entry: string | null) =>
  entry === null ? inputPath : `${entry} in ${inputPath}`

const unknownFormat = 'If it is encrypted or packed in another way, decrypt or unpack it first'

function unsupportedFile(inputPath: string, why: string): AppError {
  return new AppError('UNSUPPORTED', `${inputPath} ${why}.`, { subject: 'FILE' })
}

async function statOf(path: string): Promise<Stats | null> {
  try {
    return await stat(path)
  } catch (error) {
    const code = error instanceof Error && 'code' in error ? error.code : null
    if (code === 'ENOENT' || code === 'ENOTDIR') return null
    throw unreadable(path, error)
  }
}

function unreadable(path: string, error: unknown): AppError {
  return badFile(`${path} cannot be read: ${errorMessage(error)}`)
}

async function findDatabase(inputPath: string, signal: AbortSignal) {
  const named = await statOf(inputPath)
  if (named === null) throw badFile(`The snapshot ${inputPath} does not exist.`)
  if (named.isFile()) return { source: inputPath, mtimeMs: named.mtimeMs, names: [], others: 0 }
  if (!named.isDirectory()) throw unsupportedFile(inputPath, 'is not a regular file. Save it to a file first')
  try {
    const { name, mtimeMs, others } = await findInFolder(inputPath, signal)
    return { source: join(inputPath, name), mtimeMs, names: [name], others }
  } catch (error) {
    signal.throwIfAborted()
    if (!(error instanceof AppError)) throw unreadable(inputPath, error)
    throw unsupportedFile(inputPath, `is a directory that ${error.message}. Specify a snapshot file`)
  }
}

async function recognise(path: string): Promise<SnapshotFormat | null> {
  const file = await open(path).catch((error: unknown) => {
    throw unreadable(path, error)
  })
  try {
    const { buffer, bytesRead } = await file.read(Buffer.alloc(headBytes), 0, headBytes, 0)
    // A database whose first page is damaged is still recognized by its second.
    const second = formatOf((await file.read(Buffer.alloc(32), 0, 32, 4096)).buffer)
    return formatOf(buffer.subarray(0, bytesRead)) ?? (second?.kind === 'database' ? second : null)
  } finally {
    await file.close()
  }
}

/** Whether the file ends with a SHA-256 checksum. If so, it is 32 bytes longer than a whole number of bbolt pages. */
async function detectChecksum(file: string, inputPath: string): Promise<boolean> {
  const trailingBytes = (await stat(file)).size % 512
  if (trailingBytes === 0 || trailingBytes === 32) return trailingBytes === 32
  throw new DamagedFile(
    `${inputPath} is truncated or has extra bytes: its size is not valid for a snapshot. Copy it again.`,
  )
}

/** Copies a database unless etcd is using it, in which case the copy would be inconsistent. */
async function copyIfUnused(source: string, options: OpenOptions): Promise<string> {
  const inUseError = unsupportedFile(
    source,
    'is in use by a running etcd. Save a snapshot with `etcdctl snapshot save FILE` and use that file',
  )
  const before = await stat(source, { bigint: true })
  if (await isLocked(before.ino)) throw inUseError
  await requireDiskSpace(Number(before.size), source, options)
  const copy = join(options.folder, 'copied')
  await copyFile(source, copy, constants.COPYFILE_FICLONE)
  const after = await stat(source, { bigint: true })
  if (after.mtimeNs !== before.mtimeNs || after.size !== before.size) throw inUseError
  return copy
}

/** Detects the exclusive lock of a running etcd. Only Linux lists locks, so this returns false on other systems. */
async function isLocked(inode: bigint): Promise<boolean> {
  const locks = await readFile('/proc/locks', 'utf8').catch(() => '')
  return locks.split('\n').some((line) => / WRITE /.test(line) && line.includes(`:${inode} `))
}

/** The size limit for unpacking is half of the free space, because a nested archive needs as much again. */
async function maxUnpackedBytes({ folder, roomBytes }: OpenOptions): Promise<number> {
  if (roomBytes !== undefined) return roomBytes
  const { bavail, bsize } = await statfs(folder)
  return Math.min(maxDatabaseBytes, Math.floor((bavail * bsize) / 2))
}

async function requireDiskSpace(bytes: number, inputPath: string, options: OpenOptions): Promise<void> {
  if (bytes > (await maxUnpackedBytes(options))) throw tooLarge(inputPath, options)
}

function tooLarge(inputPath: string, { folder }: OpenOptions): AppError {
  return unsupportedFile(
    inputPath,
    `needs more space than is available in ${join(folder, '..')}: set TMPDIR to a directory with free space of three times its unpacked size`,
  )
}

type Packed = Extract<SnapshotFormat, { kind: 'compressed' | 'archive' }>

/** Returns the name of the file that it took from an archive. */
async function unpack(
  format: Packed,
  from: string,
  to: string,
  inputPath: string,
  options: OpenOptions,
): Promise<string[]> {
  const { signal, env } = options
  try {
    const entry = format.kind === 'archive' ? onlySnapshot(await archiveEntries(from, format.form, signal)) : null
    const packed = entry?.open() ?? createReadStream(from)
    const decoder = format.kind === 'compressed' ? decoderOf(format.program, env) : pass
    const checked = validateUnpacked(await maxUnpackedBytes(options), () => tooLarge(inputPath, options))
    await pipeline(packed, decoder, checked, createWriteStream(to), { signal })
    return entry === null ? [] : [entry.name]
  } catch (error) {
    signal.throwIfAborted()
    const why = error instanceof AppError ? error.message : `cannot be unpacked: ${errorMessage(error)}`
    const isDamage = error instanceof DamagedFile || systemErrorCode(error).startsWith('Z_')
    if (isDamage) throw new DamagedArchive(`${inputPath} ${why}.`)
    throw error instanceof AppError && error.subject === 'FILE' ? error : unsupportedFile(inputPath, why)
  }
}

export type Decoder = (source: AsyncIterable<Buffer>) => AsyncIterable<Buffer>

const pass: Decoder = (source) => source

export function decoderOf(program: Unpacker, env: OpenOptions['env']): Transform | Decoder {
  if (program === 'gzip') return createUnzip()
  const path = findProgram(program, env.PATH)
  if (path === null) {
    throw new AppError(
      'UNSUPPORTED',
      `is compressed with ${program}, which is not installed. Install it, or unpack the file first`,
    )
  }
  return async function* (source) {
    const child = spawn(path, ['-dc'], { stdio: ['pipe', 'pipe', 'ignore'] })
    const ended = new Promise<number | null>((resolve) => {
      child.once('close', resolve)
      child.once('error', () => resolve(null))
    })
    // If the program exits early, its exit code is more informative than the broken pipe.
    const fed = pipeline(source, child.stdin).catch(() => undefined)
    try {
      yield* child.stdout
      await fed
      if ((await ended) !== 0) throw new DamagedFile(`is corrupt: ${program} failed to decompress it`)
    } finally {
      child.kill()
    }
  }
}

/**
 * The most that a database with this header can plausibly have. Its first meta page counts its pages. That page can be one
 * transaction old, and the file grows ahead of its pages.
 */
function plausibleBytes(head: Buffer): number {
  if (formatOf(head)?.kind !== 'database' || head.length < 64) return Number.POSITIVE_INFINITY
  const isLittle = head[16] === 0xed && head[17] === 0xda
  const pageBytes = isLittle ? head.readUInt32LE(24) : head.readUInt32BE(24)
  const pages = Number(isLittle ? head.readBigUInt64LE(56) : head.readBigUInt64BE(56))
  return 2 * pages * pageBytes + 256 * 1024 ** 2
}

/** Fails the stream if it exceeds the size limit or what its header states, or if its first bytes match no known file format. */
function validateUnpacked(roomBytes: number, tooMuch: () => AppError): Transform {
  let head: Buffer | null = Buffer.alloc(0)
  let [bytes, statedBytes] = [0, Number.POSITIVE_INFINITY]
  const check = (enough: boolean) => {
    if (head === null || (!enough && head.length < headBytes)) return null
    const [known, isEmpty] = [formatOf(head) !== null, head.length === 0]
    statedBytes = plausibleBytes(head)
    head = null
    // A job that pipes a failed `snapshot save` into gzip leaves an empty file.
    if (isEmpty) return new DamagedFile('is empty, so it contains no etcd snapshot')
    return known ? null : new AppError('UNSUPPORTED', `contains no etcd snapshot. ${unknownFormat}`)
  }
  return new Transform({
    transform(chunk: Buffer, _, done) {
      bytes += chunk.length
      if (head !== null) head = Buffer.concat([head, chunk.subarray(0, headBytes)])
      if (bytes > statedBytes) return done(new DamagedFile('is far longer than its database header states'))
      done(bytes > roomBytes ? tooMuch() : check(false), chunk)
    },
    flush(done) {
      done(check(true))
    },
  })
}

function onlySnapshot(entries: readonly ArchiveEntry[]): ArchiveEntry {
  const found = likelySnapshots(entries)
  if (found.length === 1) return found[0]
  const names = found.slice(0, 3).map(({ name }) => name)
  const rest = found.length > 3 ? ` and ${found.length - 3} more` : ''
  const message = `contains several snapshots (${names.join(', ')}${rest}). Unpack it and use one at a time, oldest first`
  throw new AppError('UNSUPPORTED', message)
}
