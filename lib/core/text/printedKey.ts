import { escapeInvalidBytes, escapeOf, shortEscapes } from './escapeText'
import { bytesOfBase64, bytesOfText, textOfBytes } from './keyBytes'

/** The form in which people see a key. No two keys share it, and `parsePrintedKey` reverses it. */

/** A space is visible only if it is alone between two characters of a segment. */
const invisible = /(?! )[\p{Cc}\p{Cf}\p{Z}\p{Default_Ignorable_Code_Point}\u2800]|(?<=^|[ /]) | (?=$|[ /])/gu
/** Accents and Korean letters that can join the character before them. */
const combining = /[\p{M}\u1100-\u11ff]/u
const escapes = /(\\(?:[\\nrt]|x[\da-fA-F]{2}|u\{(?:10|[\da-fA-F])?[\da-fA-F]{4}\}))/
const base64Form = /^base64:((?:[\w+/-]{4})*(?:[\w+/-]{2}(?:==)?|[\w+/-]{3}=?)?)$/

function escapeInvisible(text: string): string {
  const visible = text.replace(invisible, escapeOf)
  if (text === text.normalize()) return visible
  // `O` followed by a combining diaeresis looks like `Ö`.
  return visible.replace(/\P{ASCII}/gu, (char) =>
    combining.test(char) || char !== char.normalize() ? escapeOf(char) : char,
  )
}

/** Prints a key or a part of one. Backslashes are doubled only if the result has something that looks like an escape. */
export function printKey(key: string | Uint8Array): string {
  if (typeof key !== 'string') {
    const text = textOfBytes(key)
    return text === null ? escapeInvisible(escapeInvalidBytes(key)) : printKey(text)
  }
  return escapes.test(escapeInvisible(key)) ? escapeInvisible(key.replaceAll('\\', '\\\\')) : key
}

/** Prints the key of an API response or a URL. Invalid base64 is returned as it is. */
export function printKeyName(name: {
  readonly key?: string | undefined
  readonly keyBase64?: string | undefined
}): string {
  return printKey(name.key ?? parsePrintedKey(`base64:${name.keyBase64 ?? ''}`) ?? name.keyBase64 ?? '')
}

/** Reads a key with escapes, or `base64:…` as exports write it. Returns null if the text can only stand for itself. */
export function parsePrintedKey(text: string): Uint8Array | null {
  const base64 = base64Form.exec(text)?.[1]
  if (base64) return bytesOfBase64(base64)
  const parts = text.split(escapes)
  if (parts.length === 1) return null
  return Uint8Array.from(parts.flatMap((part, at) => [...(at % 2 === 0 ? bytesOfText(part) : bytesOfEscape(part))]))
}

function bytesOfEscape(text: string): Uint8Array {
  if (text[1] === 'x') return Uint8Array.of(Number.parseInt(text.slice(2), 16))
  if (text[1] === 'u') return bytesOfText(String.fromCodePoint(Number.parseInt(text.slice(3, -1), 16)))
  return bytesOfText(Object.keys(shortEscapes).find((char) => shortEscapes[char] === text) ?? '\\')
}
