import { escapeRegExp } from '../../applications/keyPattern'
import { changedLines } from '../../core/text/changedLines'
import { foldCase } from '../../core/text/foldCase'
import { isJsonObject } from '../../kubernetes/decode/decodeObject'
import { orderSuffix } from '../values/structuralDiff'

/** Marks a parsed number, whose notation is lost. `1.50` must find the number 1.5, but not the version `1.5`. */
const endOfNumber = '\0'

/** Lists the changed lines of one field, each with its path. An object stands for all of its fields. */
export function listLines(path: string, before: unknown, after: unknown): string[] {
  // `base64` holds a binary value. kubectl's annotation repeats the whole object, including what did not change.
  if (path === 'base64' || path.includes('last-applied-configuration')) return []
  // A new order lists elements that were not edited.
  if (path.endsWith(orderSuffix)) return [path]
  if (typeof before === 'string' && typeof after === 'string') {
    const { removed, added } = changedLines(before, after)
    return [path, ...[...removed, ...added].flatMap((line) => [line.path, `${path}: ${line.text}`])]
  }
  return [before, after].flatMap((value) => {
    if (typeof value === 'string') return listLines(path, '', value)
    if (Array.isArray(value)) return [path, ...value.flatMap((item) => listLines(path, undefined, item))]
    if (typeof value === 'number') return [`${path}: ${value}${endOfNumber}`]
    if (!isJsonObject(value)) return value === undefined ? [] : [`${path}: ${value}`]
    const prefix = path ? `${path}.` : ''
    return [path, ...Object.entries(value).flatMap(([name, item]) => listLines(prefix + name, undefined, item))]
  })
}

/** Matches text in lower case. Formats differ in punctuation, so `"a": 1`, `a = 1` and `a: 1` match each other. */
export function patternOf(text: string): RegExp {
  const parts = text.match(/[^\s"':=,[\]{}\\]+/g) ?? [text]
  const asNumber = (part: string) =>
    /^-?\d+[.e][\de+-]+$/i.test(part) ? `|(?<= )${escapeRegExp(`${Number(part)}`)}${endOfNumber}` : ''
  const patterns = parts.map((part) => `(?:${escapeRegExp(foldCase(part))}${asNumber(part)})`)
  return new RegExp(patterns.join(/[ \t"':=,[\]{}\\]+/.source))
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
