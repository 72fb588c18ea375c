import { parse, stringify } from 'lossless-json'
import { writeJson } from './writeJson'

/** Detects integers that may exceed 2^53. They are parsed as bigints, because `JSON.parse` would round them. */
const longInteger = /[:,[]\s*-?\d{16}/

export function parseExactJson(text: string): unknown {
  const rounded: unknown = JSON.parse(text)
  // Skip lossless-json if the text contains `__proto__`. That parser would let such a key set the object's prototype.
  if (!longInteger.test(text) || text.includes('__proto__')) return rounded
  try {
    return parse(text, null, (digits) => {
      const value = Number(digits)
      return Number.isSafeInteger(value) || !/^-?\d{1,20}$/.test(digits) ? value : BigInt(digits)
    })
  } catch {
    // Unlike JSON.parse, lossless-json rejects duplicate keys and very deep nesting.
    return rounded
  }
}

const stringOrNumber = /"[^"\\]*(?:\\.[^"\\]*)*"|-?\d[\d.eE+-]*/g

/** Whether `parsed` has all that `text` says. Parsing drops a repeated key, and the notation of a number such as `1.10`. */
export function isLosslessJson(text: string, parsed: unknown): boolean {
  const tokensOf = (json: string) =>
    (json.match(stringOrNumber) ?? [])
      .map((token) => (token.startsWith('"') ? '"' : token))
      .sort()
      .join()
  return tokensOf(text) === tokensOf(stringifyExactJson(parsed))
}

/** Like `JSON.stringify`, but supports bigints. A value nested too deeply for the stack is not indented. */
export function stringifyExactJson(value: unknown, indent?: number): string {
  try {
    return stringifyRecursively(value, indent)
  } catch (error) {
    if (!(error instanceof RangeError)) throw error
    return writeJson(value, {
      namesOf: (object) => Object.keys(object).filter((name) => object[name] !== undefined),
      scalar: (scalar) => (typeof scalar === 'bigint' ? String(scalar) : (JSON.stringify(scalar) ?? 'null')),
    })
  }
}

function stringifyRecursively(value: unknown, indent?: number): string {
  try {
    return JSON.stringify(value, null, indent) ?? 'null'
  } catch (error) {
    // A bigint causes a TypeError. Bigints are rare, so the much faster JSON.stringify is tried first.
    if (!(error instanceof TypeError)) throw error
    return stringify(value, null, indent) ?? 'null'
  }
}
