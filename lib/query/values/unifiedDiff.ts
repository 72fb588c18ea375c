import { createTwoFilesPatch, FILE_HEADERS_ONLY } from 'diff'
import { splitLines } from '../../core/text/splitLines'

/** A line diff can take quadratic time and blocks the event loop. Beyond these limits, `plainDiff` is used. */
const diffTimeoutMs = 150
const diffInputLimit = 512 * 1024
const contextLines = 3

/** One of the two header lines. `version` follows a tab, where other tools write a timestamp. */
export interface DiffSide {
  readonly name: string
  readonly version?: string
}
type Sides = { readonly before: DiffSide; readonly after: DiffSide }

/** A unified diff with three lines of context; empty when the texts are equal. */
export function unifiedDiff(before: string, after: string, sides: Sides): string {
  if (before === after) return ''
  if (before.length + after.length <= diffInputLimit) {
    const options = { context: contextLines, timeout: diffTimeoutMs, headerOptions: FILE_HEADERS_ONLY }
    const [old, now] = [sides.before, sides.after]
    const patch = createTwoFilesPatch(old.name, now.name, before, after, old.version, now.version, options)
    if (patch !== undefined) return patch
  }
  return plainDiff(before, after, sides)
}

/** Produces one hunk between the common prefix and suffix, in linear time. It is correct but not minimal. */
export function plainDiff(before: string, after: string, sides: Sides): string {
  const old = splitLines(before)
  const now = splitLines(after)
  const shorter = Math.min(old.length, now.length)
  let head = 0
  while (head < shorter && old[head] === now[head]) head += 1
  let tail = 0
  while (tail < shorter - head && old[old.length - 1 - tail] === now[now.length - 1 - tail]) tail += 1
  const start = Math.max(0, head - contextLines)
  const keep = Math.min(tail, contextLines)
  const oldCount = old.length - tail + keep - start
  const newCount = now.length - tail + keep - start
  return [
    `--- ${headerOf(sides.before)}`,
    `+++ ${headerOf(sides.after)}`,
    `@@ -${hunkStart(start, oldCount)},${oldCount} +${hunkStart(start, newCount)},${newCount} @@`,
    ...marked(' ', old.slice(start, head)),
    ...marked('-', old.slice(head, old.length - tail)),
    ...marked('+', now.slice(head, now.length - tail)),
    ...marked(' ', old.slice(old.length - tail, old.length - tail + keep)),
    '',
  ].join('\n')
}

/** Prefixes each line with `mark`. The result is one string, because a value can have a million lines. */
const marked = (mark: string, lines: readonly string[]) => (lines.length === 0 ? [] : [mark + lines.join(`\n${mark}`)])

function headerOf({ name, version }: DiffSide): string {
  return version === undefined ? name : `${name}\t${version}`
}

/** The format requires an empty side to start at line 0. */
function hunkStart(start: number, count: number): number {
  return count === 0 ? start : start + 1
}
