import { measureJson } from '../../core/json/measureJson'

/** These limits bound the stack and memory used to print a value, diff it or find who changed each line. */

const maxDepth = 200
const maxValues = 150_000
const maxLines = 300_000
const maxIndentation = 4_000_000

/** Returns the exceeded limit as a phrase that follows "The value", or null if the JSON is within all limits. */
export function exceededLimit(json: string): string | null {
  const { depth, values, lines, indentation } = measureJson(json)
  if (depth > maxDepth) return `is nested more than ${maxDepth} levels deep`
  return values > maxValues || lines > maxLines || indentation > maxIndentation ? 'has too many fields or lines' : null
}
