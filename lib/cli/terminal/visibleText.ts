import { stringifyExactJson } from '../../core/exactJson'

/**
 * Keys and values are anybody's text. On a terminal a control character is a command: it moves the cursor, renames the
 * window, hides what follows. So all of them are shown as escapes, together with the characters that turn the
 * direction of writing round.
 */
const unseen = /[\p{Cc}\p{Bidi_Control}\u2028\u2029]/gu
const unseenInLines = /(?![\n\t])[\p{Cc}\p{Bidi_Control}\u2028\u2029]/gu

/** For one line or one cell. */
export function visibleText(text: string): string {
  return text.replace(unseen, escapeOf)
}

/** For text of several lines: line breaks and tabs stay. */
export function visibleLines(text: string): string {
  return text.replaceAll('\r\n', '\n').replace(unseenInLines, escapeOf)
}

/** JSON that any program reads and that a terminal may show: `JSON.stringify` leaves half of them as they are. */
export function visibleJson(value: unknown, indent?: number): string {
  return stringifyExactJson(value, indent).replace(unseenInLines, (character) => unicodeEscape(character))
}

const short: Readonly<Record<string, string>> = { '\n': '\\n', '\r': '\\r', '\t': '\\t' }

function escapeOf(character: string): string {
  const code = character.charCodeAt(0)
  return short[character] ?? (code < 0x100 ? `\\x${code.toString(16).padStart(2, '0')}` : unicodeEscape(character))
}

function unicodeEscape(character: string): string {
  return `\\u${character.charCodeAt(0).toString(16).padStart(4, '0')}`
}
