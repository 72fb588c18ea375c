import { visibleJson } from '../terminal/visibleText'

/** Keeps a tool's result within about 12,000 tokens, because it takes space in the assistant's context. */

const maxBytes = 40_000
const maxDepth = 40
/** When lists are cut to N items, strings are cut to N times this many characters. */
const charactersPerItem = 100

export const fits = (value: unknown): boolean => Buffer.byteLength(visibleJson(value)) <= maxBytes

/** Shortens the longest strings, lists and maps until the result fits. Every omission is marked in the output. */
export function boundedJson(result: object): string {
  if (fits(result)) return visibleJson(result)
  const truncated = `The result exceeded ${maxBytes} bytes, so parts are omitted. Ask a narrower question to see them.`
  for (let maxItems = maxBytes / charactersPerItem; maxItems >= 1; maxItems = Math.floor(maxItems * 0.75)) {
    const fields = Object.entries(result).map(([name, value]) => [name, shortened(value, maxItems, maxDepth)])
    const candidate = { ...Object.fromEntries(fields), truncated }
    if (fits(candidate)) return visibleJson(candidate)
  }
  return visibleJson({ truncated })
}

function shortened(value: unknown, maxItems: number, depth: number): unknown {
  const omitted = (count: number, what: string) => `[${count} more ${what} omitted]`
  if (typeof value === 'string') {
    const length = maxItems * charactersPerItem
    return value.length > length ? `${value.slice(0, length)}${omitted(value.length - length, 'characters')}` : value
  }
  if (typeof value !== 'object' || value === null) return value
  if (depth === 0) return '[nested value omitted]'
  const inner = (item: unknown) => shortened(item, maxItems, depth - 1)
  if (Array.isArray(value)) {
    const kept = value.slice(0, maxItems).map(inner)
    return kept.length < value.length ? [...kept, omitted(value.length - kept.length, 'items')] : kept
  }
  // At least 60 fields are kept, so that only large maps are cut. The API's response objects all have fewer.
  const fields = Object.entries(value)
  const kept = fields.slice(0, Math.max(maxItems, 60)).map(([name, item]) => [name, inner(item)])
  if (kept.length < fields.length) kept.push(['…', omitted(fields.length - kept.length, 'fields')])
  return Object.fromEntries(kept)
}
