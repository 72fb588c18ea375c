import { stringifyExactJson } from '../../core/json/exactJson'

/**
 * Keys and values are untrusted. On a terminal, control characters can move the cursor, rename the window or hide text.
 * They are therefore escaped, along with the characters that change the writing direction.
 */
const controlCharacters = /[\p{Cc}\p{Bidi_Control}\u2028\u2029]/gu
const controlsExceptLayout = /(?![\n\t])[\p{Cc}\p{Bidi_Control}\u2028\u2029]/gu

/** Escapes text for a single line or table cell. */
export function visibleText(text: string): string {
  return text.replace(controlCharacters, escapeOf)
}

/** Escapes multi-line text. It keeps line breaks and tabs. */
export function visibleLines(text: string): string {
  return text.replaceAll('\r\n', '\n').replace(controlsExceptLayout, escapeOf)
}

/** Returns valid JSON that is safe to print. `JSON.stringify` leaves many control characters unescaped. */
export function visibleJson(value: unknown, indent?: number): string {
  return stringifyExactJson(value, indent).replace(controlsExceptLayout, (character) => unicodeEscape(character))
}

const short: Readonly<Record<string, string>> = { '\n': '\\n', '\r': '\\r', '\t': '\\t' }

function escapeOf(character: string): string {
  const code = character.charCodeAt(0)
  return short[character] ?? (code < 0x100 ? `\\x${code.toString(16).padStart(2, '0')}` : unicodeEscape(character))
}

function unicodeEscape(character: string): string {
  return `\\u${character.charCodeAt(0).toString(16).padStart(4, '0')}`
}
