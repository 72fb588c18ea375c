import { fstatSync, readSync } from 'node:fs'

/**
 * Reads a bbolt database, the B+tree in which etcd stores its data (ADR 0060). Only the pages on the path to the current
 * entry are in memory. Every number in the file is checked before it is used as a size or a position.
 */

export interface BoltEntry {
  readonly key: Buffer
  readonly value: Buffer
  /** The file offset of the entry's element in its page. `entryAt` takes it. */
  readonly position: number
  readonly isBucket: boolean
}

const [headerBytes, elementBytes, metaBytes] = [16, 16, 80]
const pageTypes = { branch: 1, leaf: 2, freelist: 16 }
const pageSizes = [12, 13, 14, 15, 16].map((bits) => 2 ** bits)
/** A node holds a few values at most, and etcd limits a value to 1.5 MiB by default. */
const maxNodeBytes = 256 * 1024 ** 2
const maxDepth = 64

/** `damaged` builds the error for a fault in the file. */
export function openBolt(descriptor: number, damaged: (fault: string) => Error) {
  const fileBytes = fstatSync(descriptor).size
  function read(offset: number, length: number): Buffer {
    const bytes = Buffer.allocUnsafeSlow(length)
    if (readSync(descriptor, bytes, 0, length, offset) < length) throw damaged('it is truncated')
    return bytes
  }
  // bbolt uses the byte order of the machine that wrote the file.
  const isLittle = read(headerBytes, 4).toString('hex') !== 'ed0cdaed'
  const u16 = (bytes: Buffer, at: number) => (isLittle ? bytes.readUInt16LE(at) : bytes.readUInt16BE(at))
  const u32 = (bytes: Buffer, at: number) => (isLittle ? bytes.readUInt32LE(at) : bytes.readUInt32BE(at))
  const u64 = (bytes: Buffer, at: number) => (isLittle ? bytes.readBigUInt64LE(at) : bytes.readBigUInt64BE(at))

  function metaAt(offset: number) {
    if (offset + metaBytes > fileBytes) return []
    const page = read(offset, metaBytes)
    let hash = 0xcbf29ce484222325n
    for (const byte of page.subarray(16, 72)) hash = BigInt.asUintN(64, (hash ^ BigInt(byte)) * 0x100000001b3n)
    const [root = 0, freelist = 0, pages = 0, transaction = 0] = [32, 48, 56, 64].map((at) => Number(u64(page, at)))
    const pageBytes = u32(page, 24)
    const isValid = hash === u64(page, 72) && u32(page, 20) === 2 && pageSizes.includes(pageBytes)
    const hasHeader = Number(u64(page, 0)) === offset / pageBytes && u16(page, 8) === 4
    return isValid ? [{ pageBytes, root, freelist, pages, transaction, hasHeader }] : []
  }
  const [first] = metaAt(0)
  const metas = [0, ...(first ? [first.pageBytes] : pageSizes)].flatMap(metaAt)
  const [meta] = metas.sort((a, b) => b.transaction - a.transaction)
  if (meta === undefined) throw damaged('it has no valid meta page')
  const { pageBytes, pages, root, freelist } = meta
  if (pages * pageBytes > fileBytes) throw damaged(`it is truncated to ${fileBytes} of ${pages * pageBytes} bytes`)

  /** A page can be claimed only once, which also stops a cycle. */
  function claim(claimed: Uint8Array, id: number): void {
    if (id < 2 || id >= pages) throw damaged(`it refers to page ${id}, which does not exist`)
    if (claimed[id] === 1) throw damaged(`page ${id} is used twice`)
    claimed[id] = 1
  }

  function nodeAt(id: number, claimed: Uint8Array): Buffer {
    claim(claimed, id)
    const page = read(id * pageBytes, pageBytes)
    const length = (u32(page, 12) + 1) * pageBytes
    if (Number(u64(page, 0)) !== id || length > maxNodeBytes) throw damaged(`page ${id} has an invalid header`)
    for (let next = 1; next < length / pageBytes; next++) claim(claimed, id + next)
    return length === pageBytes ? page : read(id * pageBytes, length)
  }

  /** `bounds` holds the last key that was read and the last separator that was passed. */
  function* walk(
    node: Buffer,
    offset: number,
    claimed: Uint8Array,
    bounds: { last?: Buffer; separator?: Buffer },
    depth: number,
  ): Generator<BoltEntry> {
    const fault = (what: string) => damaged(`page ${Math.floor(offset / pageBytes)} ${what}`)
    const type = node.length < headerBytes ? 0 : u16(node, 8)
    const isLeaf = type === pageTypes.leaf
    if ((!isLeaf && type !== pageTypes.branch) || depth > maxDepth) throw fault('is not a valid part of the tree')
    const tableEnd = headerBytes + u16(node, 10) * elementBytes
    if (tableEnd > node.length || (tableEnd === headerBytes && !isLeaf)) throw fault('has an invalid number of entries')
    for (let at = headerBytes, end = tableEnd; at < tableEnd; at += elementBytes) {
      const start = at + u32(node, isLeaf ? at + 4 : at)
      // bbolt writes the entries directly after the table, with nothing between them.
      if (start !== end) throw fault('has an entry in the wrong place')
      const keyEnd = start + u32(node, isLeaf ? at + 8 : at + 4)
      end = keyEnd + (isLeaf ? u32(node, at + 12) : 0)
      if (end > node.length || (isLeaf && u32(node, at) > 1)) throw fault('has an invalid entry')
      const key = node.subarray(start, keyEnd)
      if ((bounds.last && bounds.last.compare(key) >= 0) || (bounds.separator && bounds.separator.compare(key) > 0))
        throw fault('has keys in the wrong order')
      bounds[isLeaf ? 'last' : 'separator'] = key
      if (isLeaf) yield { key, value: node.subarray(keyEnd, end), position: offset + at, isBucket: u32(node, at) === 1 }
      else {
        const child = Number(u64(node, at + 8))
        yield* walk(nodeAt(child, claimed), child * pageBytes, claimed, bounds, depth + 1)
      }
    }
  }

  const treeAt = (id: number, claimed: Uint8Array) => walk(nodeAt(id, claimed), id * pageBytes, claimed, {}, 0)

  function extentOf(position: number) {
    const element = read(position, elementBytes)
    const [keyBytes, valueBytes] = [u32(element, 8), u32(element, 12)]
    return { start: position + u32(element, 4), keyBytes, valueBytes }
  }

  return {
    fileBytes,
    pageBytes,
    pages,
    /** bbolt falls back to the other meta page, which can describe an older state. */
    hasDamagedMeta: metas.filter(({ hasHeader }) => hasHeader).length < 2,
    /** A snapshot has only the pages in use, and both meta pages describe them. A live file has room to grow. */
    isLaidOutAsSnapshot:
      fileBytes === pages * pageBytes &&
      metas.length === 2 &&
      metas.every((one) => one.root === root && one.freelist === freelist && one.pages === pages),
    /** Yields the entries of a bucket in key order, or the top-level buckets for null. It marks pages in `claimed`. */
    entries(bucket: BoltEntry | null, claimed = new Uint8Array(pages)): Generator<BoltEntry> {
      if (bucket === null) return treeAt(root, claimed)
      if (!bucket.isBucket || bucket.value.length < headerBytes) throw damaged('a bucket has an invalid header')
      const id = Number(u64(bucket.value, 0))
      if (id !== 0) return treeAt(id, claimed)
      // The only page of a small bucket is stored within its entry.
      const { start, keyBytes } = extentOf(bucket.position)
      return walk(bucket.value.subarray(headerBytes), start + keyBytes + headerBytes, claimed, {}, 0)
    },
    entryAt(position: number): Pick<BoltEntry, 'key' | 'value'> {
      const { start, keyBytes, valueBytes } = extentOf(position)
      const bytes = read(start, Math.min(keyBytes + valueBytes, maxNodeBytes))
      return { key: bytes.subarray(0, keyBytes), value: bytes.subarray(keyBytes) }
    },
    /** Checks that exactly the unclaimed pages are listed as free. On Linux, etcd does not store that list. */
    checkFreelist(claimed: Uint8Array): void {
      if (freelist === 2 ** 64) return
      const node = nodeAt(freelist, claimed)
      // A count that does not fit into the header precedes the list.
      const [start, count] = u16(node, 10) === 0xffff ? [24, Number(u64(node, 16))] : [16, u16(node, 10)]
      if (u16(node, 8) !== pageTypes.freelist || start + count * 8 > node.length)
        throw damaged('the list of free pages is invalid')
      for (let at = 0; at < count; at++) claim(claimed, Number(u64(node, start + at * 8)))
      if (claimed.includes(0, 2)) throw damaged(`page ${claimed.indexOf(0, 2)} is neither used nor free`)
    },
  }
}
