import { diffArrays } from 'diff'

/** Finds the words that differ between two texts. The work is bounded, because it runs during scrolling. */

export interface WordPart {
  readonly text: string
  readonly changed: boolean
}

export interface WordDiff {
  readonly before: readonly WordPart[]
  readonly after: readonly WordPart[]
}

/** Above this combined length, two texts are compared only by common prefix and suffix, which takes linear time. */
const MAX_CHARS = 4000
const MAX_EDITS = 200
/** Texts that share less than this fraction are treated as entirely different. */
const MIN_COMMON_SHARE = 0.15
const LONG_WORD = 40

/** A single line can be a megabyte long, so only this many characters around the first difference are rendered. */
const MAX_RENDERED_CHARS = 2000
const LEADING_CONTEXT_CHARS = 120

/** Diffs the words of a replaced line. A long line is truncated to a window around the first difference. */
export function lineWordDiff(before: string, after: string): WordDiff {
  if (Math.max(before.length, after.length) <= MAX_RENDERED_CHARS) return wordDiff(before, after)
  const start = Math.max(0, commonPrefixLength(before, after) - LEADING_CONTEXT_CHARS)
  const lead = start === 0 ? [] : unchanged(`… ${start.toLocaleString('en-US')} equal characters … `)
  const tail = (text: string) => {
    const left = text.length - start - MAX_RENDERED_CHARS
    return left > 0 ? unchanged(` … ${left.toLocaleString('en-US')} more characters`) : []
  }
  const cut = (text: string) => text.slice(start, start + MAX_RENDERED_CHARS)
  const words = wordDiff(cut(before), cut(after))
  return { before: [...lead, ...words.before, ...tail(before)], after: [...lead, ...words.after, ...tail(after)] }
}

export function commonPrefixLength(a: string, b: string): number {
  const shorter = Math.min(a.length, b.length)
  let head = 0
  while (head < shorter && a[head] === b[head]) head += 1
  return head
}

/** Splits at whitespace and punctuation, but keeps versions and quantities such as `1.9.3` and `400m` whole. */
const tokens = (text: string): string[] => text.match(/[\s"'=,:;/[\]{}()<>]|[^\s"'=,:;/[\]{}()<>]+/g) ?? []

export function wordDiff(before: string, after: string): WordDiff {
  if (before === after) return { before: unchanged(before), after: unchanged(after) }
  if (before.length + after.length > MAX_CHARS) return prefixSuffixDiff(before, after)
  const steps = diffArrays(tokens(before), tokens(after), { maxEditLength: MAX_EDITS })
  if (steps === undefined) return prefixSuffixDiff(before, after)
  const common = steps.reduce((sum, step) => (step.added || step.removed ? sum : sum + contentLength(step.value)), 0)
  if (common < MIN_COMMON_SHARE * Math.max(contentLength([before]), contentLength([after]))) {
    // The texts share few words. They may still be one long token with a small edit, such as base64, so check whether
    // they share a long prefix or suffix.
    const longest = Math.max(before.length, after.length)
    const ends = commonPrefixLength(before, after) + commonSuffixLength(before, after)
    return longest > LONG_WORD && ends > longest / 2
      ? prefixSuffixDiff(before, after)
      : { before: allChanged(before), after: allChanged(after) }
  }
  const side = (leaveOut: 'added' | 'removed') =>
    mergeParts(
      steps.filter((step) => !step[leaveOut]).map((s) => ({ text: s.value.join(''), changed: s.added || s.removed })),
    )
  return { before: side('added'), after: side('removed') }
}

/** Ignores whitespace and punctuation, because sharing them does not make two lines similar. */
const contentLength = (parts: readonly string[]) => parts.join('').replace(/[\s"'=,:;/[\]{}()<>]/g, '').length

const unchanged = (text: string): readonly WordPart[] => (text === '' ? [] : [{ text, changed: false }])
const allChanged = (text: string): readonly WordPart[] => (text === '' ? [] : [{ text, changed: true }])

function commonSuffixLength(a: string, b: string): number {
  const shorter = Math.min(a.length, b.length)
  let tail = 0
  while (tail < shorter && a[a.length - 1 - tail] === b[b.length - 1 - tail]) tail += 1
  return tail
}

function prefixSuffixDiff(before: string, after: string): WordDiff {
  const head = commonPrefixLength(before, after)
  // The prefix and suffix must not overlap in the shorter text, as they would for `aa` and `aaa`.
  const tail = Math.min(commonSuffixLength(before, after), Math.min(before.length, after.length) - head)
  const cut = (text: string) => [
    ...unchanged(text.slice(0, head)),
    ...allChanged(text.slice(head, text.length - tail)),
    ...unchanged(text.slice(text.length - tail)),
  ]
  return { before: cut(before), after: cut(after) }
}

/** Merges adjacent parts that are both changed or both unchanged. A space between changed words counts as changed. */
function mergeParts(parts: readonly WordPart[]): readonly WordPart[] {
  const out: { text: string; changed: boolean }[] = []
  parts.forEach((part, index) => {
    const changed =
      part.changed || (part.text === ' ' && parts[index - 1]?.changed === true && parts[index + 1]?.changed === true)
    const last = out[out.length - 1]
    if (last !== undefined && last.changed === changed) last.text += part.text
    else out.push({ text: part.text, changed })
  })
  return out
}
