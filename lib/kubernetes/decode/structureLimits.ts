import { measureJson } from '../../core/measureJson'

/** Printing, comparing and blaming a value are recursive, and need memory for each field and line. */

const maxDepth = 200
const maxValues = 150_000
const maxLines = 300_000
const maxIndentation = 4_000_000

/** Why JSON is not treated as a structure, as the end of a sentence that begins with "The value". Null if it is. */
export function exceededLimit(json: string): string | null {
  const { depth, values, lines, indentation } = measureJson(json)
  if (depth > maxDepth) return `is nested more than ${maxDepth} levels deep`
  return values > maxValues || lines > maxLines || indentation > maxIndentation ? 'has too many fields or lines' : null
}
