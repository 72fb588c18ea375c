import { parse, stringify } from 'lossless-json'
import { writeJson } from './writeJson'

/** JSON in which an integer above 2^53 keeps its digits, as a bigint. All other values are what `JSON.parse` returns. */

const longInteger = /[:,[]\s*-?\d{16}/

export function parseExactJson(text: string): unknown {
  const rounded: unknown = JSON.parse(text)
  // The library would treat `__proto__` as the prototype.
  if (!longInteger.test(text) || text.includes('__proto__')) return rounded
  try {
    return parse(text, null, (digits) => {
      const value = Number(digits)
      return Number.isSafeInteger(value) || !/^-?\d{1,20}$/.test(digits) ? value : BigInt(digits)
    })
  } catch {
    // Unlike JSON.parse, it rejects duplicate keys and very deep nesting.
    return rounded
  }
}

/** A value that is too deep for the stack is written without indentation. */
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
    // A bigint is rare, and the built-in function is much faster.
    if (!(error instanceof TypeError)) throw error
    return stringify(value, null, indent) ?? 'null'
  }
}
