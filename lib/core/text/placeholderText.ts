/**
 * Reads the placeholders that replace redacted parts. A fingerprint has a tag unless it was computed with the first
 * fingerprint key of its database, and only fingerprints with the same tag can be compared.
 */

export const placeholderPattern = String.raw`redacted, (\d+) B, fingerprint (?:([0-9a-f]{4})-[0-9a-f]{11}|[0-9a-f]{16})`
const placeholders = new RegExp(placeholderPattern, 'g')

const withBrackets = new RegExp(String.raw`\[?${placeholderPattern}\]?`, 'g')
export const withoutPlaceholders = (text: string): string => text.replace(withBrackets, '…')

/** The tag of a part that already had a placeholder in it. Its fingerprint is not the original's, and its length can lack escapes. */
export const secondHandTag = '0000'

/** Whether two different texts differ only in placeholders that cannot be compared. */
export function mayBeEqual(before: string, after: string): boolean {
  if (!before.includes(' fingerprint ') || before.replace(placeholders, '\0') !== after.replace(placeholders, '\0'))
    return false
  const others = [...after.matchAll(placeholders)]
  return [...before.matchAll(placeholders)].every(([text, length, tag], at) => {
    const [otherText, otherLength, otherTag] = others[at] ?? []
    if (tag === otherTag) return text === otherText
    return length === otherLength || tag === secondHandTag || otherTag === secondHandTag
  })
}

const textOf = (value: Uint8Array) => Buffer.from(value.buffer, value.byteOffset, value.length).toString('latin1')
const tagsIn = (value: Uint8Array) => new Set(Array.from(textOf(value).matchAll(placeholders), ([, , tag]) => tag))

/** False if both values have placeholders, but with different tags. */
export function areComparable(before: Uint8Array, after: Uint8Array): boolean {
  const old = tagsIn(before)
  const now = tagsIn(after)
  return old.size === 0 || now.size === 0 || (old.size === now.size && [...old].every((tag) => now.has(tag)))
}

/** It is as long as a fingerprint, because a value in protobuf must keep its length. */
export const notComparable = '(not comparable)'

/** Replaces the fingerprints in two such values, so that only known differences remain. */
export function withoutFingerprints(before: Uint8Array, after: Uint8Array): [Uint8Array, Uint8Array] {
  // Only a rule gives that tag, and it stores a value as JSON.
  const length = [before, after].some((value) => tagsIn(value).has(secondHandTag)) ? '?' : '$1'
  const without = (value: Uint8Array) =>
    Buffer.from(textOf(value).replace(placeholders, `redacted, ${length} B, fingerprint ${notComparable}`), 'latin1')
  return [without(before), without(after)]
}

/** The length that a Latin-1 text had before its parts were replaced. */
export function lengthBeforeRedaction(text: string): number {
  const inline = new RegExp(String.raw`\[${placeholderPattern}\]|${placeholderPattern}`, 'g')
  const replaced = Array.from(text.matchAll(inline), ([match, length, , bare]) => Number(length ?? bare) - match.length)
  return replaced.reduce((sum, bytes) => sum + bytes, text.length)
}
