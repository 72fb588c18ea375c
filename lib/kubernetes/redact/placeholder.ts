import { stringifyExactJson } from '../../core/json/exactJson'
import { lengthBeforeRedaction, placeholderPattern, secondHandTag } from '../../core/text/placeholderText'
import { fingerprintOfEntry, type ParsedFingerprint } from './fingerprint'
import { tagOfKey } from './fingerprintKey'

/** The text that replaces a redacted part of a value. Equal parts get equal texts, so a rotation stays visible. */

const [exactMatch, substringMatch] = [new RegExp(`^${placeholderPattern}$`), new RegExp(placeholderPattern)]

const bytesOf = (part: unknown) => Buffer.from(typeof part === 'string' ? part : stringifyExactJson(part))

export function placeholderOf(part: unknown, fingerprintKey: Uint8Array): string {
  const bytes = bytesOf(part)
  return placeholderText(bytes.length, fingerprintOfEntry(fingerprintKey, bytes), tagOfKey(fingerprintKey))
}

/** For a part that already has placeholders in it. They state the lengths of what they have replaced. */
export function secondHandPlaceholder(part: unknown, fingerprintKey: Uint8Array): string {
  const bytes = bytesOf(part)
  // A value in etcd can imitate a placeholder, with any number.
  const length = Math.min(lengthBeforeRedaction(bytes.toString('latin1')), Number.MAX_SAFE_INTEGER)
  return placeholderText(length, fingerprintOfEntry(fingerprintKey, bytes), secondHandTag)
}

export function placeholderText(length: number, fingerprint: Uint8Array, tag: string): string {
  const hex = Buffer.from(fingerprint).toString('hex')
  return `redacted, ${length} B, fingerprint ${`${tag && `${tag}-`}${hex}`.slice(0, hex.length)}`
}

/** Replaces the data of a Secret, so that two versions can be compared like other objects. */
export const entryPlaceholders = ({ entries, keyTag }: ParsedFingerprint): Record<string, string> | null =>
  entries &&
  Object.fromEntries(entries.map((one) => [one.name, placeholderText(one.valueBytes, one.fingerprint, keyTag)]))

/** For a part of a longer text. */
export const inlinePlaceholder = (part: string, key: Uint8Array) => `[${placeholderOf(part, key)}]`

export const isPlaceholder = (part: unknown): boolean => typeof part === 'string' && exactMatch.test(part)
export const hasPlaceholder = (text: string): boolean => substringMatch.test(text)

/** Returns the number of bytes that a placeholder has replaced, or null if `part` is not a placeholder. */
export function redactedLength(part: unknown): number | null {
  const match = typeof part === 'string' ? exactMatch.exec(part) : null
  return match === null ? null : Number(match[1])
}
