import type { KeyName } from '@/lib/contract'

/**
 * The display form of a key. Keys are bytes, so invalid UTF-8, invisible characters and direction overrides are
 * escaped. Two different keys therefore never look the same.
 */

export interface EscapedText {
  readonly text: string
  /** True if the text contains escapes. Copying such a text does not give the real key. */
  readonly escaped: boolean
}

/** Controls, invisible and direction-changing characters, line separators, lone surrogates. */
const invisibleCharacters =
  /[\p{Cc}\p{Zl}\p{Zp}\u00ad\u061c\u180e\u200b-\u200f\u202a-\u202e\u2060-\u2069\ufeff\ufff9-\ufffb]|\p{Surrogate}/gu
const short: Readonly<Record<string, string>> = { '\n': '\\n', '\r': '\\r', '\t': '\\t' }

const hex = (value: number, digits: number) => value.toString(16).padStart(digits, '0')

function escapeOf(char: string): string {
  const code = char.codePointAt(0) ?? 0
  return short[char] ?? (code < 0x80 ? `\\x${hex(code, 2)}` : `\\u{${hex(code, 4)}}`)
}

/** Escapes invisible characters. If the text has any, its literal backslashes are doubled to avoid ambiguity. */
export function showText(text: string): EscapedText {
  if (text.search(invisibleCharacters) === -1) return { text, escaped: false }
  return { text: text.replaceAll('\\', '\\\\').replace(invisibleCharacters, escapeOf), escaped: true }
}

/** Escapes the invisible characters in one line of a value. Tabs and backslashes stay as they are. */
export function showLine(text: string): string {
  return text.replace(invisibleCharacters, (char) => (char === '\t' ? char : escapeOf(char)))
}

/** Decodes valid UTF-8 and escapes every other byte as `\xNN`. */
export function showBytes(bytes: Uint8Array): EscapedText {
  let text = ''
  let escaped = false
  for (let at = 0; at < bytes.length; ) {
    const length = sequenceAt(bytes, at)
    if (length === 0) {
      text += `\\x${hex(bytes[at] ?? 0, 2)}`
      escaped = true
      at += 1
      continue
    }
    text += strict.decode(bytes.subarray(at, at + length)).replaceAll('\\', '\\\\')
    at += length
  }
  if (!escaped) return showText(text.replaceAll('\\\\', '\\'))
  return { text: text.replace(invisibleCharacters, escapeOf), escaped: true }
}

const strict = new TextDecoder('utf-8', { fatal: true, ignoreBOM: true })

/** Returns the length of the valid UTF-8 sequence at this offset, or 0. */
function sequenceAt(bytes: Uint8Array, at: number): number {
  const first = bytes[at] ?? 0
  const length = first < 0x80 ? 1 : first < 0xc2 ? 0 : first < 0xe0 ? 2 : first < 0xf0 ? 3 : first < 0xf5 ? 4 : 0
  if (length <= 1) return length
  try {
    strict.decode(bytes.subarray(at, at + length))
    return length
  } catch {
    return 0 // The bytes are not valid UTF-8.
  }
}

export function bytesOfBase64(base64: string): Uint8Array {
  const binary = atob(base64.replaceAll('-', '+').replaceAll('_', '/'))
  return Uint8Array.from(binary, (char) => char.charCodeAt(0))
}

/** Returns the part of a key after its prefix, escaped for display. */
export function showName(name: KeyName, prefixBytes: number, prefix: string): EscapedText {
  if (name.keyBase64 !== undefined) return showBytes(bytesOfBase64(name.keyBase64).subarray(prefixBytes))
  return showText((name.key ?? '').slice(prefix.length))
}

export const showKey = (name: KeyName): EscapedText => showName(name, 0, '')

/** Returns the key's text, or its base64 form if the key is not valid UTF-8. */
export const keyText = (name: KeyName): string => name.key ?? name.keyBase64 ?? ''

/** Formats a lease ID like `etcdctl lease list`, as 16 hex digits. */
export function leaseHex(leaseId: string): string {
  return BigInt(leaseId).toString(16).padStart(16, '0')
}

/** Returns all directory prefixes of a key, outermost first. For `/a/b`, they are `/` and `/a/`. */
export function branchesOf(key: string): readonly string[] {
  const found: string[] = []
  for (let at = key.indexOf('/'); at !== -1 && at < key.length; at = key.indexOf('/', at + 1)) {
    found.push(key.slice(0, at + 1))
  }
  return found
}

/** Returns the innermost directory prefix of a key, or an empty string. */
export const branchOf = (key: string): string => key.slice(0, key.lastIndexOf('/') + 1)
