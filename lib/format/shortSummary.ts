/**
 * Shortens what two values share, so that a narrow column still shows what differs. This happens only for display, after
 * redaction. A stored summary keeps whole values, because a later rule could not find a fragment of one.
 */

const maxWholeLength = 32
const minOmittedLength = 8
/** The dots of a version or an IP address do not separate. */
const separator = /([/:@?&=]|(?<!\d)\.|\.(?!\d))/

const withShortDigests = (text: string) => text.replace(/(?<=sha\d+:[\da-f]{12})[\da-f]{8,}/g, '…')

/** Example: `…/samples/…:v1` and `…/release/…:v2`. Values that differ stay different. */
export function shortPair(before: string, after: string): readonly [string, string] {
  if (before === after || Math.max(before.length, after.length) <= maxWholeLength) return [before, after]
  const old = before.split(separator)
  const fresh = after.split(separator)
  const start = old.findIndex((part, at) => part !== fresh[at])
  const sharedStart = start === -1 ? old.length : start
  // After the first difference, the parts are aligned at their end, where an image has its name and tag.
  const shorten = (own: readonly string[], other: readonly string[]) =>
    withoutShared(own, (at) => {
      const there = at + other.length - own.length
      return at < sharedStart || (at > sharedStart && there >= sharedStart && own[at] === other[there])
    })
  const from = shorten(old, fresh)
  const to = shorten(fresh, old)
  if (from === to) return [before, after]
  return withShortDigests(from) === withShortDigests(to) ? [from, to] : [withShortDigests(from), withShortDigests(to)]
}

/** `parts` alternates between words and separators. A run of shared words becomes `…`. */
function withoutShared(parts: readonly string[], isShared: (at: number) => boolean): string {
  let text = ''
  for (let at = 0; at < parts.length; at += 2) {
    const first = at
    while (isShared(at) && isShared(at + 1) && at + 2 < parts.length && isShared(at + 2)) at += 2
    const run = parts.slice(first, at + 1).join('')
    text += (isShared(first) && run.length >= minOmittedLength ? '…' : run) + (parts[at + 1] ?? '')
  }
  return text
}

const changedValue = /(?<!\S)(\S+) → (\S+?)(?=,? |$)/g
const longImageOfNewObject = /(?<=^created, (?:.*, )?image \S+: )(?=\S{48})\S+(?=\/[^/\s]+(?: |$))/

/** Example: `image web: …/samples/…:v1 → …/release/…:v2`. */
export const shortSummary = (summary: string): string =>
  summary
    .replace(changedValue, (_, before: string, after: string) => shortPair(before, after).join(' → '))
    .replace(longImageOfNewObject, '…')
