import { showLine } from '@/app/_client/keyName'

/** Longer lines are truncated for display only. Copying uses the whole value. */
const MAX_LINE_CHARS = 2000

export function truncateLine(text: string): string {
  return text.length > MAX_LINE_CHARS
    ? `${showLine(text.slice(0, MAX_LINE_CHARS))} … ${(text.length - MAX_LINE_CHARS).toLocaleString('en-US')} more`
    : showLine(text)
}

/** The length at which the server truncates a printed value. */
const MAX_PRINTED_CHARS = 2 * 1024 * 1024

export const isTruncatedValue = (printed: string): boolean => printed.length >= MAX_PRINTED_CHARS
