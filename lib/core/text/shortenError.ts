const gap = ' … '

/**
 * Shortens an error to `maxLength` by leaving out its middle, because Go puts the reason at the end. It cuts between
 * words where it can, so that a report can still recognize and mask an address. Redact the whole text first.
 */
export function shortenError(text: string, maxLength = 240): string {
  if (text.length <= maxLength) return text
  const half = Math.floor((maxLength - gap.length) / 2)
  const start = text.slice(0, half + 1).replace(/\s+\S*$|[\ud800-\udbff]?.$/s, '')
  return `${start}${gap}${endOf(text, half)}`
}

export const piecesOfShortened = (text: string): string[] => text.split(gap)

/** Redacts a text that was shortened too early. Its end can be a URL whose scheme was left out. */
export function redactShortened(text: string, redact: (text: string) => string): string {
  const scheme = 'https://'
  return text
    .split(gap)
    .map((part, index) => (index === 0 ? redact(part) : redact(scheme + part).slice(scheme.length)))
    .join(gap)
}

/** Returns the last words of a text that fit into `length`, or its last characters if no word does. */
export const endOf = (text: string, length: number): string =>
  text.slice(-length - 1).replace(/^\S*\s+(?=\S)|^.[\udc00-\udfff]?/s, '')
