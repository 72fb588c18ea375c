import { OP_DELETE, significanceCodes } from '../codes'
import { opOf, significanceOf } from './kinds'
import type { Postings } from './words'

/**
 * A Bloom filter of the sequences of three and four bytes in a block's words, by which a search skips the block. Each
 * type of change has its own bits, so that a word of heartbeats opens no block for a search among edits.
 */

const maxBytes = 128 * 1024
const minBytes = 16
/** A filter is halved while at most this share of its bits is set afterwards. */
const maxDensity = 0.3
/** A longer word is tested by this many of its sequences. */
export const testedGrams = 10

/** Deletions are a type of their own here, because those of Events have the same significance as heartbeats. */
export const gramTypeOf = (code: number): number =>
  opOf(code) === OP_DELETE ? significanceCodes.length : significanceOf(code)
export const gramTypes = [...significanceCodes.keys(), significanceCodes.length]

const bitOf = (gram: number, type: number): number => {
  const mixed = Math.imul(gram ^ (gram >>> 15), 0x85ebca6b) + type
  return Math.imul(mixed ^ (mixed >>> 13), 0x9e3779b1) >>> 12
}
/** A sequence of three has a newline in front, which no word has. */
const shortGram = (gram: number): number => (gram & 0xffffff) | 0x0a000000

/** `typesOf` returns a bit for each type of change that has a text. */
export function gramFilterOf(postings: Postings, typesOf: (text: number) => number): Uint8Array {
  const wordsOfTypes = new Map<number, string[]>()
  for (const [word, texts] of postings) {
    let types = 0
    for (const text of texts) types |= typesOf(text)
    wordsOfTypes.getOrInsert(types, []).push(word)
  }
  const filter = new Uint8Array(maxBytes)
  for (const [types, words] of wordsOfTypes) {
    const bytes = Buffer.from(words.join('\n'))
    for (let type = 0; types >> type > 0; type++) if ((types >> type) & 1) addGrams(filter, bytes, type)
  }
  return shrunk(filter)
}

function addGrams(filter: Uint8Array, words: Uint8Array, type: number): void {
  const set = (bit: number) => {
    filter[bit >> 3] = (filter[bit >> 3] ?? 0) | (1 << (bit & 7))
  }
  for (let at = 0, gram = 0, length = 0; at < words.length; at++) {
    const byte = words[at] ?? 0
    gram = (gram << 8) | byte
    length = byte === 0x0a ? 0 : length + 1
    if (length >= 3) set(bitOf(shortGram(gram), type))
    if (length >= 4) set(bitOf(gram, type))
  }
}

/** A bit's byte is its number modulo the size, so a filter stays valid when its halves are joined. */
function shrunk(filter: Uint8Array): Uint8Array {
  const words = new Uint32Array(filter.buffer)
  let setBits = 0
  for (let at = 0; at < words.length; at++) for (let rest = words[at] ?? 0; rest !== 0; rest &= rest - 1) setBits++
  let size = words.length
  while (size * 4 > minBytes && 1 - Math.exp(-setBits / (size * 16)) <= maxDensity) {
    size /= 2
    for (let at = 0; at < size; at++) words[at] = (words[at] ?? 0) | (words[size + at] ?? 0)
  }
  return filter.slice(0, size * 4)
}

/** The bits that a filter has if a word of this type contains the part. Null if the part is too short to have any. */
export function bitsOfPart(part: Buffer, type: number): number[] | null {
  if (part.length < 3) return null
  const grams = [shortGram(part.readUIntBE(part.length - 3, 3)), shortGram(part.readUIntBE(0, 3))]
  const spread = testedGrams - grams.length
  for (let at = 0; at < spread; at++) {
    const start = Math.round((at * (part.length - 4)) / (spread - 1))
    grams.push(part.length < 4 ? (grams[0] ?? 0) : part.readInt32BE(start))
  }
  return grams.map((gram) => bitOf(gram, type))
}
