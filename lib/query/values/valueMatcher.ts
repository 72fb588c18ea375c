import { foldCase } from '../../core/text/foldCase'
import { listLines, matchingLine, patternOf } from '../../history/changes/searchedLines'
import { isJsonObject } from '../../kubernetes/decode/decodeObject'

/** Returns a function that finds the line of a decoded value in which the history's search would find the text. */
export function valueMatcher(text: string): (value: unknown) => string | null {
  const pattern = patternOf(text)
  const mayMatch = screeningOf(text)
  return (value) => {
    if (!mayMatch(value)) return null
    const lines = listLines('', undefined, value)
    if (!pattern.test(foldCase(lines.join('\n')))) return null
    // If the text is in a field's name, the line with its value says more than the bare path.
    return (
      matchingLine(
        lines.filter((line) => /: \S/.test(line)),
        pattern,
      ) ?? matchingLine(lines, pattern)
    )
  }
}

const endOfName = '\0'

/**
 * Listing the lines of a value takes twice as long as reading and decoding it, so this rules out most values first.
 * Each word of a match is inside one name or scalar, unless a name ends at one of its dots, as in a path.
 */
function screeningOf(text: string): (value: unknown) => boolean {
  const words = foldCase(text)
    .split(/[^\p{L}\p{N}.+-]+/u)
    // A number can be stored in another notation.
    .filter((word) => !/[.e]/.test(word) || Number.isNaN(Number(word)))
    .map((word) => ({ word, starts: Array.from(word.matchAll(/\./g), ({ index }) => word.slice(0, index)) }))
  return (value) => {
    const content = foldCase(contentText(value))
    // A text of several lines has paths of its own.
    const end = content.includes('\n') ? '' : endOfName
    return words.every(
      ({ word, starts }) => content.includes(word) || starts.some((one) => content.includes(one + end)),
    )
  }
}

function contentText(value: unknown): string {
  if (Array.isArray(value)) return value.map(contentText).join(' ')
  if (!isJsonObject(value)) return `${value}`
  let text = ''
  for (const name of Object.keys(value)) text += `${name}${endOfName}${contentText(value[name])} `
  return text
}
