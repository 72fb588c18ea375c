import type { KeyName } from '@/lib/contract'
import { escapeInvalidBytes, escapeOf } from '@/lib/core/text/escapeText'
import { textOfBytes } from '@/lib/core/text/keyBytes'
import { parsePrintedKey, printKey, printKeyName } from '@/lib/core/text/printedKey'

export interface EscapedText {
  readonly text: string
  /** True if the text contains escapes. Copying such a text does not give the real key. */
  readonly escaped: boolean
}

/** Controls, invisible and direction-changing characters, line separators, lone surrogates. */
const invisibleCharacters =
  /[\p{Cc}\p{Zl}\p{Zp}\u00ad\u061c\u180e\u200b-\u200f\u202a-\u202e\u2060-\u2069\ufeff\ufff9-\ufffb]|\p{Surrogate}/gu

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
  const text = textOfBytes(bytes)
  if (text !== null) return showText(text)
  return { text: escapeInvalidBytes(bytes).replace(invisibleCharacters, escapeOf), escaped: true }
}

export function showKey(name: KeyName): EscapedText {
  const text = printKeyName(name)
  return { text, escaped: text !== name.key }
}

/** Identifies a key, and is what "Copy key" copies: the exact text, or `base64:…` if the key is not valid UTF-8. */
export const keyText = ({ key, keyBase64 }: KeyName): string => key ?? (keyBase64 ? `base64:${keyBase64}` : '')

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

/** Prints a key that is the label of a series. Such a label has the form that `keyText` returns. */
export function showKeyLabel(label: string): string {
  const bytes = label.startsWith('base64:') ? parsePrintedKey(label) : null
  return printKey(bytes !== null && textOfBytes(bytes) === null ? bytes : label)
}
