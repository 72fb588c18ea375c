import { stringifyExactJson } from './exactJson'
import { isJsonObject } from './jsonObject'

/** Deeper parts are compared as text, so that no value can overflow the stack. */
export const maxComparedDepth = 64

export const ownField = (fields: unknown, name: string): unknown =>
  isJsonObject(fields) && Object.hasOwn(fields, name) ? fields[name] : undefined

/** Compares two JSON values. The order of fields does not count, and an undefined field is absent. */
export function isEqualJson(a: unknown, b: unknown, depth = 0): boolean {
  if (a === b) return true
  if (typeof a !== 'object' || typeof b !== 'object') return Object.is(a, b)
  if (depth >= maxComparedDepth) return stringifyExactJson(a) === stringifyExactJson(b)
  if (Array.isArray(a) && Array.isArray(b))
    return a.length === b.length && a.every((item, at) => isEqualJson(item, b[at], depth + 1))
  if (!isJsonObject(a) || !isJsonObject(b)) return false
  for (const name in a) if (!isEqualJson(a[name], Object.hasOwn(b, name) ? b[name] : undefined, depth + 1)) return false
  for (const name in b) if (b[name] !== undefined && !Object.hasOwn(a, name)) return false
  return true
}
