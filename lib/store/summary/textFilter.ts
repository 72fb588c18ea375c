import { foldedParts } from '../../core/text/foldCase'
import { needleOf } from './page'

/**
 * A Bloom filter that rules out texts that appear in neither the summaries nor the keys of a page of changes.
 *
 * Format: a bit array of any length. Each bigram and trigram of the page, case-folded like `needleOf`, sets the bit at
 * its hash modulo the number of bits. A text is not in the page if one of its n-grams has an unset bit.
 */

/** With this density, a five-letter word has a false positive rate of about 1 in 300. */
const bitsPerEntry = 6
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
      if (at >= 1) add(bigramHash(last))
      if (at >= 2) add(trigramHash(last))
    }
  }
  const filter = Buffer.alloc(1 + ((entries.length * bitsPerEntry) >> 3))
  for (const entry of entries) {
    const at = entry % (filter.length * 8)
    filter[at >> 3] = (filter[at >> 3] ?? 0) | (1 << (at & 7))
  }
  return filter
}

/** A bit that is set in the filter of every page that contains the needle. */
export interface FilterBit {
  /** The byte index, to be taken modulo the filter's length. */
  readonly byte: number
  /** All byte values that have the bit set. */
  readonly among: Uint8Array
}

/**
 * The bits to test for a text from `needleOf`.
 * The bits for the end of the text come first, because generated names differ most at the end.
 */
export function filterBits(needle: string): FilterBit[] {
  const entries = new Set<number>()
  let last = 0
  for (let at = 0; at < needle.length; at++) {
    last = (last << 8) | needle.charCodeAt(at)
    if (at === 1 && needle.length === 2) entries.add(bigramHash(last))
    if (at >= 2) entries.add(trigramHash(last))
  }
  return [...entries]
    .reverse()
    .map((entry) => ({ byte: entry >> 3, among: everyByte.filter((byte) => (byte & (1 << (entry & 7))) !== 0) }))
}

/** The bits to test for a text from `foldCase`. A page that has the text in any case has one bit of each group. */
export function searchBits(searched: string): FilterBit[][] {
  return foldedParts(searched)
    .reverse()
    .flatMap(({ folded, otherCases }) =>
      otherCases.length === 0
        ? filterBits(needleOf(folded)).map((bit) => [bit])
        : [[folded, ...otherCases].flatMap((letter) => filterBits(needleOf(letter)).slice(0, 1))],
    )
}

/** These hash the last two or three bytes of a rolling four-byte window. */
const bigramHash = (last: number) => Math.imul((last & 0xffff) | 0x1000000, 0x9e3779b1) >>> 15
const trigramHash = (last: number) => Math.imul((last & 0xffffff) | 0x2000000, 0x9e3779b1) >>> 15

const everyByte = Uint8Array.from({ length: 256 }, (_, byte) => byte)
/** Maps each byte to its case-folded form, as `needleOf` does. */
const folded = everyByte.map((byte) => String.fromCharCode(byte).toLowerCase().charCodeAt(0))
