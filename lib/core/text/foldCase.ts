import { groupBy } from '../groupBy'

/**
 * Converts a text to the form in which searches compare it. Unlike with `toLowerCase`, the result for a letter does not
 * depend on its position. The Kelvin sign is kept, so that an ASCII letter has only ASCII spellings.
 */
export function foldCase(text: string): string {
  return text.replace(/[^\u212a]+/g, (part) => part.toLowerCase()).replaceAll('ς', 'σ')
}

/** Unicode has letters with case only in its first two planes. */
const casedEnd = 0x20000
let lettersByFolded: ReadonlyMap<string, string[]> | undefined

function otherCasesOf(folded: string): string[] {
  if (lettersByFolded === undefined) {
    const letters = ['ς']
    for (let code = 0x80; code < casedEnd; code++) {
      const letter = String.fromCodePoint(code)
      if (letter.toLowerCase() !== letter) letters.push(letter)
    }
    lettersByFolded = groupBy(letters, foldCase)
  }
  return lettersByFolded.get(folded) ?? []
}

export interface FoldedPart {
  readonly folded: string
  /** The other letters that fold to this one. It is empty for ASCII, whose case every database can ignore. */
  readonly otherCases: readonly string[]
}

/** Splits a folded text into runs of ASCII and other single letters. A folded `İ` is one letter of two characters. */
export function foldedParts(text: string): FoldedPart[] {
  return text
    .split(/(i\u0307|\P{ASCII})/u)
    .map((folded, at) => ({ folded, otherCases: at % 2 === 0 ? [] : otherCasesOf(folded) }))
    .filter(({ folded }) => folded !== '')
}
