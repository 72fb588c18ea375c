import { showLine } from '@/app/_client/keyName'

/** Longer lines are truncated for display only. Copying uses the whole value. */
const MOST_LINE_CHARS = 2000

export function cutLine(text: string): string {
  return text.length > MOST_LINE_CHARS
    ? `${showLine(text.slice(0, MOST_LINE_CHARS))} … ${(text.length - MOST_LINE_CHARS).toLocaleString('en-US')} more`
    : showLine(text)
}

/** The length at which the server truncates a printed value. */
const MOST_PRINTED = 2 * 1024 * 1024

export const isCut = (printed: string): boolean => printed.length >= MOST_PRINTED
