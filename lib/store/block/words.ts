import { foldCase } from '../../core/text/foldCase'
import { readVarint, readVarints, varintsOf } from '../value/varint'

/**
 * An index of the words in some numbered texts. Words end only at white space, so a text that contains a phrase has a
 * word that contains each word of that phrase.
 *
 * Format: varint size of the words ‖ (word ‖ newline) … ‖ for each word: (varint distance to the next text) … ‖ 0
 */

/** Maps each word to the numbers of its texts, in ascending order. */
export type Postings = Map<string, number[]>

const newline = 0x0a

export const wordsOf = (text: string): string[] => foldCase(text.toWellFormed()).match(/\S+/g) ?? []

/** Texts must be added in the order of their numbers. */
export function addWords(postings: Postings, words: Iterable<string>, text: number): void {
  for (const word of words) {
    const texts = postings.get(word)
    if (texts === undefined) postings.set(word, [text])
    else if (texts.at(-1) !== text) texts.push(text)
  }
}

export function encodeWords(postings: Postings): Buffer {
  // Sorted words compress much better.
  const sorted = [...postings.keys()].sort()
  const words = Buffer.from(sorted.map((word) => `${word}\n`).join(''))
  const distances: number[] = []
  for (const word of sorted) {
    let previous = -1
    for (const text of postings.get(word) ?? []) {
      distances.push(text - previous)
      previous = text
    }
    distances.push(0)
  }
  return Buffer.concat([varintsOf([words.length]), words, varintsOf(distances)])
}

function split(index: Uint8Array) {
  const { value: size, end } = readVarint(index, 0)
  return { words: Buffer.from(index.buffer, index.byteOffset + end, size), lists: index.subarray(end + size) }
}

/** Adds the content of an index to `postings`, with `shift` added to the number of each text. */
export function decodeWords(index: Uint8Array, postings: Postings, shift: number): void {
  const { words, lists } = split(index)
  const distances = readVarints(lists)
  let at = 0
  for (const word of words.toString().split('\n').slice(0, -1)) {
    const texts = postings.getOrInsert(word, [])
    for (let text = shift - 1, distance = distances[at++]; distance; distance = distances[at++]) {
      text += distance
      texts.push(text)
    }
  }
}

/** Sets the flag of each text that has a word with this part. Returns whether there is any. */
export function markTextsWith(index: Uint8Array, part: Buffer, flags: Uint8Array): boolean {
  const { words, lists } = split(index)
  let wordStart = 0
  let listStart = 0
  for (let hit = words.indexOf(part); hit >= 0; hit = words.indexOf(part, wordStart)) {
    let skipped = 0
    for (; wordStart < hit; wordStart++) if (words[wordStart] === newline) skipped++
    // No varint of a distance has a zero byte.
    while (skipped > 0 && listStart < lists.length) if (lists[listStart++] === 0) skipped--
    for (let text = -1; lists[listStart];) {
      const { value, end } = readVarint(lists, listStart)
      text += value
      flags[text] = 1
      listStart = end
    }
    listStart++
    wordStart = words.indexOf(newline, hit) + 1
  }
  return wordStart > 0
}
