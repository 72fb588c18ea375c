import { createReadStream } from 'node:fs'
import { createGunzip } from 'node:zlib'
import { extract } from 'tar-stream'
import { openPromise } from 'yauzl'
import { AppError } from '../core/errors'
import { DamagedFile } from './badFile'
import { headBytes } from './snapshotFormats'

/** A file in a tar or zip archive. Its name is only shown, and never used as a path. */
export interface ArchiveEntry {
  readonly name: string
  /** The first bytes, which identify the format. */
  readonly head: Buffer
  readonly refusal?: string | undefined
  open(): AsyncIterable<Buffer>
}

type ArchiveFormat = 'tar' | 'zip'

/** An archive with more files is rejected. A backup has a few files, and a data directory has a few dozen. */
const maxEntries = 10_000

export async function archiveEntries(path: string, form: ArchiveFormat, signal: AbortSignal): Promise<ArchiveEntry[]> {
  const entries: ArchiveEntry[] = []
  try {
    for await (const { name, read, refusal } of archiveReaders[form](path, signal)) {
      const index = entries.length
      if (index === maxEntries) {
        throw new AppError('UNSUPPORTED', `contains more than ${maxEntries} files. Unpack it first`)
      }
      // tar-stream reaches the next file only after this one has been read to its end.
      const head = await headOf(await read(), { drain: form === 'tar' })
      entries.push({
        name,
        head: refusal ? Buffer.alloc(0) : head,
        refusal,
        open: () => contentOf(path, form, index, signal),
      })
    }
  } catch (error) {
    throw toUnpackError(error)
  }
  return entries
}

async function* contentOf(
  path: string,
  form: ArchiveFormat,
  index: number,
  signal: AbortSignal,
): AsyncIterable<Buffer> {
  let position = 0
  try {
    for await (const { read, skip } of archiveReaders[form](path, signal)) {
      if (position++ === index) return yield* await read()
      skip?.()
    }
  } catch (error) {
    throw toUnpackError(error)
  }
}

async function headOf(content: AsyncIterable<Buffer>, { drain }: { readonly drain: boolean }): Promise<Buffer> {
  let head = Buffer.alloc(0)
  for await (const chunk of content) {
    if (head.length < headBytes) head = Buffer.concat([head, chunk.subarray(0, headBytes - head.length)])
    if (head.length === headBytes && !drain) break
  }
  return head
}

/** Replaces the tar and zip libraries' errors, which are too technical for users. File system errors are kept. */
function toUnpackError(error: unknown): unknown {
  if (error instanceof AppError || (error instanceof Error && 'syscall' in error)) return error
  return new DamagedFile('cannot be unpacked: it is truncated or corrupt')
}

/** A file within an archive that is being read. It is valid only until the next file is requested. */
interface OpenFile {
  readonly name: string
  /** Why the content is not that of the file. */
  readonly refusal?: string | undefined
  read(): Promise<AsyncIterable<Buffer>>
  skip?(): void
}

export const archiveReaders = { tar: tarFiles, zip: zipFiles }

interface Gzipped {
  /** Receives the size of each entry before it is inflated, which happens even if it is skipped. */
  onEntry(bytes: number): void
}

async function* tarFiles(path: string, signal: AbortSignal, gzipped?: Gzipped): AsyncIterable<OpenFile> {
  const archive = extract()
  const source = createReadStream(path, { signal, highWaterMark: 1024 * 1024 })
  const fail = (error: Error) => archive.destroy(error)
  source.once('error', fail)
  const bytes = gzipped ? source.pipe(createGunzip()).once('error', fail) : source
  bytes.pipe(archive)
  try {
    for await (const entry of archive) {
      // tar-stream's types do not say that an entry yields Buffers.
      const content = entry as AsyncIterable<Buffer>
      const { name, type, size = 0 } = entry.header
      gzipped?.onEntry(size)
      // tar-stream has no name for the type of GNU's sparse files. The POSIX format gives them a special directory.
      const isSparse = !type || name.includes('GNUSparseFile.')
      const refusal = isSparse ? 'is stored as a sparse file: unpack the archive first with tar x' : undefined
      if (type !== 'file' && !isSparse) entry.resume()
      else yield { name, refusal, read: async () => content, skip: () => entry.resume() }
    }
  } finally {
    source.destroy()
  }
}

async function* zipFiles(path: string, signal: AbortSignal): AsyncIterable<OpenFile> {
  // Names are not decoded, because yauzl would then reject any archive that contains an absolute path.
  const archive = await openPromise(path, { decodeStrings: false })
  for await (const entry of archive.eachEntry()) {
    signal.throwIfAborted()
    const name = entry.fileNameRaw.toString()
    if (name.endsWith('/')) continue
    if (!entry.canDecodeFileData()) {
      const reason = entry.isEncrypted() ? 'is protected by a password' : 'uses an unsupported compression method'
      throw new AppError('UNSUPPORTED', `contains ${name}, which ${reason}. Unpack it first`)
    }
    yield { name, read: () => archive.openReadStreamPromise(entry) }
  }
}
