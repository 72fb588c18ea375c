/**
 * Says which texts a page of changes cannot have, neither in their summaries nor in their keys. Pure.
 *
 * Format: bits, any number of them. An entry is every two and every three neighbours in the page, folded as `needleOf`
 * does; the bit at its hash modulo their number is set. A text with an entry whose bit is not set is not in the page.
 */

/** A word of five letters that a page does not have passes one filter in some three hundred. */
const bitsAnEntry = 6
const hashes = 2 ** 17

export function packFilter(texts: readonly Uint8Array[]): Buffer {
  const seen = new Uint8Array(hashes)
  const entries: number[] = []
  const add = (entry: number) => {
    if (seen[entry] === 1) return
    seen[entry] = 1
    entries.push(entry)
  }
  for (const text of texts) {
    let last = 0
    for (let at = 0; at < text.length; at++) {
      last = (last << 8) | (folded[text[at] ?? 0] ?? 0)
      if (at >= 1) add(ofTwo(last))
      if (at >= 2) add(ofThree(last))
    }
  }
  const filter = Buffer.alloc(1 + ((entries.length * bitsAnEntry) >> 3))
  for (const entry of entries) {
    const at = entry % (filter.length * 8)
    filter[at >> 3] = (filter[at >> 3] ?? 0) | (1 << (at & 7))
  }
  return filter
}

/** A bit that the filter of each page with the needle has. */
export interface FilterBit {
  /** Modulo the filter's length. */
  readonly byte: number
  /** All that this byte may be. */
  readonly among: Uint8Array
}

/** Of a needle by `needleOf`, its end first: names that are made differ there. */
export function filterBits(needle: string): FilterBit[] {
  const entries = new Set<number>()
  let last = 0
  for (let at = 0; at < needle.length; at++) {
    last = (last << 8) | needle.charCodeAt(at)
    if (at === 1 && needle.length === 2) entries.add(ofTwo(last))
    if (at >= 2) entries.add(ofThree(last))
  }
  return [...entries].reverse().map((entry) => ({
    byte: entry >> 3,
    among: everyByte.filter((byte) => (byte & (1 << (entry & 7))) !== 0),
  }))
}

/** From the four characters that were read last. */
const ofTwo = (last: number) => Math.imul((last & 0xffff) | 0x1000000, 0x9e3779b1) >>> 15
const ofThree = (last: number) => Math.imul((last & 0xffffff) | 0x2000000, 0x9e3779b1) >>> 15

const everyByte = Uint8Array.from({ length: 256 }, (_, byte) => byte)
/** Each byte as `needleOf` has it. */
const folded = everyByte.map((byte) => String.fromCharCode(byte).toLowerCase().charCodeAt(0))
