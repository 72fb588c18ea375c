/** Limits the time that one value takes. Text beyond the limit stays joined, which can only redact more. */
const maxSearchedChars = 100_000_000

function* textsIn(value: unknown): Generator<string> {
  if (typeof value === 'string') yield value
  else if (typeof value === 'object' && value !== null) for (const inner of Object.values(value)) yield* textsIn(inner)
}

const lengthPrefix = (length: number): string =>
  length < 128 ? String.fromCharCode(length) : String.fromCharCode(128 + (length % 128)) + lengthPrefix(length >> 7)

/**
 * Puts spaces around the fields of raw protobuf that can be part of an address. `raw` is in Latin-1, and `object` is
 * its decoded form. No byte is removed, so patterns still see what the decoder has left out.
 */
export function withSeparateFields(raw: string, object: unknown): string {
  const texts = [...new Set(textsIn(object))].filter((text) => /[/@]/.test(text))
  return texts.slice(0, maxSearchedChars / raw.length).reduce((separated, text) => {
    const bytes = Buffer.from(text).toString('latin1')
    const prefix = lengthPrefix(bytes.length)
    return separated.replaceAll(prefix + bytes, () => `${prefix} ${bytes} `)
  }, raw)
}
