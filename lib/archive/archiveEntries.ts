import { createReadStream } from 'node:fs'
import { type FileHandle, open } from 'node:fs/promises'
import { Readable } from 'node:stream'
import { createInflateRaw } from 'node:zlib'
import { ScopeError } from '../core/errors'

/** The files inside a tar or zip archive, read where they lie: nothing is unpacked that is not asked for. */
export interface ArchiveEntry {
  readonly name: string
  readonly bytes: number
  /** Its content, from the beginning. */
  open(): Readable
}

/** An archive with a snapshot has few entries, a data folder some dozens. */
const maxEntries = 10_000
const maxDirectoryBytes = 16 * 1024 * 1024

export async function archiveEntries(path: string, form: 'tar' | 'zip'): Promise<ArchiveEntry[]> {
  const file = await open(path)
  try {
    return await (form === 'tar' ? tarEntries(file, path) : zipEntries(file, path))
  } finally {
    await file.close()
  }
}

async function readAt(file: FileHandle, offset: number, length: number): Promise<Buffer> {
  const { buffer, bytesRead } = await file.read(Buffer.alloc(length), 0, length, offset)
  return buffer.subarray(0, bytesRead)
}

function stretchOf(path: string, start: number, bytes: number): Readable {
  return bytes === 0 ? Readable.from([]) : createReadStream(path, { start, end: start + bytes - 1 })
}

function broken(): ScopeError {
  return new ScopeError('UNSUPPORTED', 'cannot be unpacked: it is truncated or corrupt')
}

const tarBlock = 512

async function tarEntries(file: FileHandle, path: string): Promise<ArchiveEntry[]> {
  const entries: ArchiveEntry[] = []
  let long: { readonly name?: string | undefined; readonly bytes?: number | undefined } = {}
  for (let offset = 0, seen = 0; seen < maxEntries; seen++) {
    const header = await readAt(file, offset, tarBlock)
    if (header.length < tarBlock || header.every((byte) => byte === 0)) break
    const start = offset + tarBlock
    const type = String.fromCharCode(header[156] ?? 0)
    const isExtension = type === 'L' || type === 'x'
    const bytes = (isExtension ? undefined : long.bytes) ?? tarSize(header)
    if (!Number.isSafeInteger(bytes) || bytes < 0) throw broken()
    offset = start + Math.ceil(bytes / tarBlock) * tarBlock
    if (isExtension) {
      const text = (await readAt(file, start, Math.min(bytes, 64 * 1024))).toString('utf8')
      long = type === 'L' ? { ...long, name: text.replace(/\0.*$/s, '') } : { ...long, ...paxOf(text) }
      continue
    }
    const name = long.name ?? [textAt(header, 345, 155), textAt(header, 0, 100)].filter((part) => part !== '').join('/')
    if (type === '0' || type === '\0') entries.push({ name, bytes, open: () => stretchOf(path, start, bytes) })
    long = {}
  }
  return entries
}

/** Lines such as `30 size=8589934592`, for what does not fit into the header of the entry behind. */
function paxOf(text: string): { name?: string; bytes?: number } {
  const name = /^\d+ path=(.*)$/m.exec(text)?.[1]
  const bytes = /^\d+ size=(\d+)$/m.exec(text)?.[1]
  return { ...(name === undefined ? {} : { name }), ...(bytes === undefined ? {} : { bytes: Number(bytes) }) }
}

function textAt(header: Buffer, offset: number, length: number): string {
  return header.toString('utf8', offset, offset + length).replace(/\0.*$/s, '')
}

/** Octal digits, or from 8 GiB on a binary number. */
function tarSize(header: Buffer): number {
  if (((header[124] ?? 0) & 0x80) !== 0) return Number(header.readBigUInt64BE(128))
  return Number.parseInt(textAt(header, 124, 12).trim() || '0', 8)
}

/** The end record may have a comment of 64 KiB behind it. */
const zipEndBytes = 22 + 0xffff
const inLongField = 0xffffffff
const [stored, deflated] = [0, 8]

async function zipEntries(file: FileHandle, path: string): Promise<ArchiveEntry[]> {
  const { size } = await file.stat()
  const tail = await readAt(file, Math.max(0, size - zipEndBytes), zipEndBytes)
  const end = tail.lastIndexOf(Buffer.from('504b0506', 'hex'))
  if (end === -1 || tail.length < end + 22) throw broken()
  let [bytes, offset] = [tail.readUInt32LE(end + 12), tail.readUInt32LE(end + 16)]
  if (offset === inLongField && end >= 20) {
    // Above 4 GiB the true numbers stand in a record of their own, and its place right before this one.
    const record = await readAt(file, Number(tail.readBigUInt64LE(end - 12)), 56)
    if (record.length < 56) throw broken()
    bytes = Number(record.readBigUInt64LE(40))
    offset = Number(record.readBigUInt64LE(48))
  }
  if (bytes > maxDirectoryBytes) throw broken()
  const directory = await readAt(file, offset, bytes)
  const entries: ArchiveEntry[] = []
  for (let at = 0; at + 46 <= directory.length && entries.length < maxEntries; ) {
    const nameEnd = at + 46 + directory.readUInt16LE(at + 28)
    const extraEnd = nameEnd + directory.readUInt16LE(at + 30)
    const name = directory.toString('utf8', at + 46, nameEnd)
    const place = zipPlace(directory, at, directory.subarray(nameEnd, extraEnd))
    const header = await readAt(file, place.offset, 30)
    if (header.toString('hex', 0, 4) !== '504b0304' || header.length < 30) throw broken()
    const start = place.offset + 30 + header.readUInt16LE(26) + header.readUInt16LE(28)
    const isLocked = (directory.readUInt16LE(at + 8) & 1) === 1
    const method = directory.readUInt16LE(at + 10)
    const content = () => {
      if (isLocked) throw refused(name, 'is protected by a password')
      if (method === stored) return stretchOf(path, start, place.packedBytes)
      if (method !== deflated) throw refused(name, 'uses an unsupported compression method')
      const packed = stretchOf(path, start, place.packedBytes)
      const inflated = createInflateRaw()
      packed.once('error', (error) => inflated.destroy(error))
      inflated.once('close', () => packed.destroy())
      return packed.pipe(inflated)
    }
    if (!name.endsWith('/')) entries.push({ name, bytes: place.bytes, open: content })
    at = extraEnd + directory.readUInt16LE(at + 32)
  }
  return entries
}

function refused(name: string, why: string): ScopeError {
  return new ScopeError('UNSUPPORTED', `contains ${name}, which ${why}. Unpack it first`)
}

/** Numbers that do not fit into 32 bits stand in the entry's extra field, in this order. */
function zipPlace(directory: Buffer, at: number, extra: Buffer) {
  let long: Buffer = Buffer.alloc(0)
  for (let i = 0; i + 4 <= extra.length; i += 4 + extra.readUInt16LE(i + 2)) {
    if (extra.readUInt16LE(i) === 1) long = extra.subarray(i + 4, i + 4 + extra.readUInt16LE(i + 2))
  }
  const numberAt = (offset: number) => {
    const short = directory.readUInt32LE(at + offset)
    if (short !== inLongField || long.length < 8) return short
    const number = Number(long.readBigUInt64LE(0))
    long = long.subarray(8)
    return number
  }
  const bytes = numberAt(24)
  const packedBytes = numberAt(20)
  return { bytes, packedBytes, offset: numberAt(42) }
}
