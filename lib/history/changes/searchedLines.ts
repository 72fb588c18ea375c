import { changedLines } from '../../core/text/changedLines'
import { escapeRegExp } from '../../core/text/escapeRegExp'
import { foldCase } from '../../core/text/foldCase'
import { isJsonObject } from '../../kubernetes/decode/decodeObject'
import type { SearchTerm } from '../../store'
import { orderSuffix } from '../values/structuralDiff'

/** Marks a parsed number, whose notation is lost. `1.50` must find the number 1.5, but not the version `1.5`. */
const endOfNumber = '\0'

/**
 * Lists the changed lines of one field, each with its path. An object stands for all of its fields. `only` selects the
 * lines of one version.
 */
export function listLines(path: string, before: unknown, after: unknown, only?: 'added' | 'removed'): string[] {
  // `base64` holds a binary value. kubectl's annotation repeats the whole object, including what did not change.
  if (path === 'base64' || path.includes('last-applied-configuration')) return []
  // A new order lists elements that were not edited.
  if (path.endsWith(orderSuffix)) return [path]
  if (typeof before === 'string' && typeof after === 'string') {
    const changed = changedLines(before, after)
    return [
      path,
      ...(only ? changed[only] : [...changed.removed, ...changed.added]).flatMap((line) => [
        line.path,
        `${path}: ${line.text}`,
      ]),
    ]
  }
  return (only ? [only === 'added' ? after : before] : [before, after]).flatMap((value) => {
    if (typeof value === 'string') return listLines(path, '', value)
    if (Array.isArray(value)) return [path, ...value.flatMap((item) => listLines(path, undefined, item))]
    if (typeof value === 'number') return [`${path}: ${value}${endOfNumber}`]
    if (!isJsonObject(value)) return value === undefined ? [] : [`${path}: ${value}`]
    const prefix = path ? `${path}.` : ''
    return [path, ...Object.entries(value).flatMap(([name, item]) => listLines(prefix + name, undefined, item))]
  })
}

const unpunctuated = /[^\s"':=,[\]{}\\]+/g
const numberIn = (part: string) => (/^-?\d+[.e][\de+-]+$/i.test(part) ? `${Number(part)}` : null)

/** Matches text in lower case. Formats differ in punctuation, so `"a": 1`, `a = 1` and `a: 1` match each other. */
export function patternOf(text: string): RegExp {
  const patterns = (text.match(unpunctuated) ?? [text]).map((part) => {
    const number = numberIn(part)
    return `(?:${escapeRegExp(foldCase(part))}${number === null ? '' : `|(?<= )${escapeRegExp(number)}${endOfNumber}`})`
  })
  return new RegExp(patterns.join(/[ \t"':=,[\]{}\\]+/.source))
}

/** What the words of every line that matches `patternOf(text)` contain. */
export const termsOf = (text: string): SearchTerm[] =>
  (text.replaceAll(endOfNumber, ' ').match(unpunctuated) ?? []).map((part) => ({
    anyOf: [...new Set([part, numberIn(part) ?? part])],
  }))

/** The words to index. One that begins another is left out, because a search finds it in the longer one. */
export function wordsOfLines(lines: Iterable<string>): string {
  const words = new Set([...lines].join(' ').replaceAll(endOfNumber, ' ').match(unpunctuated))
  return [...words]
    .sort()
    .filter((word, at, sorted) => !sorted[at + 1]?.startsWith(word))
    .join(' ')
}

const maxShownLength = 160

/** Returns the first line that matches, in its original case and cut around the match, or null. */
export function matchingLine(lines: Iterable<string>, pattern: RegExp): string | null {
  for (const line of lines) {
    const match = pattern.exec(foldCase(line))
    if (match === null) continue
    const margin = Math.max(0, Math.floor((maxShownLength - match[0].length) / 2))
    const start = Math.max(0, Math.min(unfoldedIndex(line, match.index) - margin, line.length - maxShownLength))
    const end = start + maxShownLength
    const shown = line
      .slice(start, end)
      // The cut can split a character.
      .replace(/^\p{Surrogate}|\p{Surrogate}$/gu, '')
      .replaceAll(endOfNumber, '')
    // A value that is plain text has no path.
    return `${start > 0 ? `…${shown}` : shown.replace(/^: /, '')}${end < line.length ? '…' : ''}`
  }
  return null
}

/** `İ` is the only letter that folds to two characters. */
function unfoldedIndex(line: string, foldedIndex: number): number {
  let index = 0
  for (let folded = 0; folded < foldedIndex; index++) folded += line[index] === 'İ' ? 2 : 1
  return index
}
