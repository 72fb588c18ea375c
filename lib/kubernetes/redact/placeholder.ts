import { stringifyExactJson } from '../../core/json/exactJson'
import { fingerprintOfEntry } from './fingerprint'

/** The text that replaces a redacted part of a value. Equal parts get equal texts, so a rotation stays visible. */

const pattern = String.raw`redacted, (\d+) B, fingerprint [0-9a-f]{16}`
const [exactMatch, substringMatch] = [new RegExp(`^${pattern}$`), new RegExp(pattern)]

export function placeholderOf(part: unknown, fingerprintKey: Uint8Array): string {
  const bytes = Buffer.from(typeof part === 'string' ? part : stringifyExactJson(part))
  return `redacted, ${bytes.length} B, fingerprint ${fingerprintOfEntry(fingerprintKey, bytes).toString('hex')}`
}

export const isPlaceholder = (part: unknown): boolean => typeof part === 'string' && exactMatch.test(part)
export const hasPlaceholder = (text: string): boolean => substringMatch.test(text)

/** Returns the number of bytes that a placeholder has replaced, or null if `part` is not a placeholder. */
export function redactedLength(part: unknown): number | null {
  const match = typeof part === 'string' ? exactMatch.exec(part) : null
  return match === null ? null : Number(match[1])
}
