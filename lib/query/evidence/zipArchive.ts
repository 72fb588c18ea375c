import { promisify } from 'node:util'
import { constants, crc32, deflateRaw } from 'node:zlib'

/**
 * Streams a ZIP archive of text files whose sizes are not known in advance, and can exceed 4 GiB. The ZIP API of Node.js
 * is experimental, and would print a warning in every command that uses it.
 */

export interface ZipFile {
  readonly name: string
  /** They are read only after the previous file has ended. */
  readonly pieces: AsyncIterable<string>
}

/** Every archive begins with the signature, version, flags and compression method of its first file. */
export const zipStart = 'PK\x03\x04\x14\x00\x08\x08\x08\x00'

/** Each block is compressed by itself, so that no stream has to pass on errors and cancellation. */
const blockLength = 256 * 1024
const lastBlock = Buffer.of(3, 0)
const deflate = promisify(deflateRaw)
/** In a field of 32 bits, this value says that a ZIP64 record has the real one. */
const max32 = 0xffff_ffff
const zip64Version = 45
/** A regular file that only its owner can read, made on Unix. */
const [unix, privateFile] = [3 << 8, 0o100600 * 2 ** 16]

/** Writes each value with this many bytes, in little-endian order. */
function fields(bytes: 2 | 4 | 8, ...values: number[]): Buffer {
  const buffer = Buffer.alloc(bytes * values.length)
  // Six bytes hold any size, and are the most that this method writes.
  for (const [at, value] of values.entries()) buffer.writeUIntLE(value, at * bytes, Math.min(bytes, 6))
  return buffer
}

/** ZIP has no time zones, so this is UTC. */
function dosTime(at: Date): Buffer {
  const time = (at.getUTCHours() << 11) | (at.getUTCMinutes() << 5) | (at.getUTCSeconds() >> 1)
  return fields(2, time, ((at.getUTCFullYear() - 1980) << 9) | ((at.getUTCMonth() + 1) << 5) | at.getUTCDate())
}

async function* blocksOf(pieces: AsyncIterable<string>): AsyncGenerator<Buffer> {
  // The first piece is sent at once, which gives a slow download bytes to stay alive with.
  let [text, dueLength] = ['', 0]
  for await (const piece of pieces) {
    text += piece
    if (text.length < dueLength) continue
    yield Buffer.from(text)
    text = ''
    dueLength = blockLength
  }
  yield Buffer.from(text)
}

/** Yields one file, and returns its length in the archive and its entry of the directory. */
async function* fileParts(file: ZipFile, atMs: number, offset: number) {
  const name = Buffer.from(file.name)
  const start = Buffer.concat([Buffer.from(zipStart), dosTime(new Date(atMs))])
  const header = Buffer.concat([start, fields(4, 0, 0, 0), fields(2, name.length, 0), name])
  yield header
  let [crc, size, packedSize] = [0, 0, lastBlock.length]
  for await (const block of blocksOf(file.pieces)) {
    if (block.length === 0) continue
    const packed = await deflate(block, { finishFlush: constants.Z_SYNC_FLUSH })
    crc = crc32(block, crc)
    size += block.length
    packedSize += packed.length
    yield packed
  }
  const isLarge = Math.max(size, packedSize) >= max32
  const descriptor = Buffer.concat([fields(4, 0x08074b50, crc), fields(isLarge ? 8 : 4, packedSize, size)])
  yield Buffer.concat([lastBlock, descriptor])

  const isZip64 = isLarge || offset >= max32
  const extra = isZip64 ? Buffer.concat([fields(2, 1, 24), fields(8, size, packedSize, offset)]) : Buffer.alloc(0)
  const narrow = (value: number) => (isZip64 ? max32 : value)
  const entry = Buffer.concat([
    fields(4, 0x02014b50),
    fields(2, unix | zip64Version, isZip64 ? zip64Version : 20),
    start.subarray(6),
    fields(4, crc, narrow(packedSize), narrow(size)),
    fields(2, name.length, extra.length, 0, 0, 0),
    fields(4, privateFile, narrow(offset)),
    name,
    extra,
  ])
  return { length: header.length + packedSize + descriptor.length, entry }
}

export async function* zipArchive(files: readonly ZipFile[], atMs: number): AsyncGenerator<Uint8Array> {
  const entries: Buffer[] = []
  let offset = 0
  for (const file of files) {
    const { length, entry } = yield* fileParts(file, atMs, offset)
    entries.push(entry)
    offset += length
  }
  const [directory, count] = [Buffer.concat(entries), entries.length]
  const zip64End = [
    ...[fields(4, 0x06064b50), fields(8, 44), fields(2, zip64Version, zip64Version), fields(4, 0, 0)],
    fields(8, count, count, directory.length, offset),
    ...[fields(4, 0x07064b50, 0), fields(8, offset + directory.length), fields(4, 1)],
  ]
  yield Buffer.concat([
    directory,
    ...(offset >= max32 ? zip64End : []),
    ...[fields(4, 0x06054b50), fields(2, 0, 0, count, count)],
    ...[fields(4, directory.length, Math.min(offset, max32)), fields(2, 0)],
  ])
}
