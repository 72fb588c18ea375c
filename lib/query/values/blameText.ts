import { diffArrays } from 'diff'

/** Above this edit distance, all lines between the common prefix and suffix are treated as changed. */
const editLimit = 1_000
const timeoutMs = 50

/** Blame shows this many lines of a value. Each takes a few hundred bytes in the response. */
export const lineLimit = 50_000

export function firstLines(text: string): string {
  let end = 0
  for (let line = 0; line < lineLimit; line++) {
    end = text.indexOf('\n', end) + 1
    if (end === 0) return text
  }
  return text.slice(0, end)
}

/** Returns the index in `older` of each line of `newer`, or -1. Uses a diff with a time and size limit. */
export function matchLines(older: readonly string[], newer: readonly string[]): Int32Array {
  const olderIndexes = new Int32Array(newer.length).fill(-1)
  const shorter = Math.min(older.length, newer.length)
  let head = 0
  while (head < shorter && older[head] === newer[head]) olderIndexes[head] = head++
  let tail = 0
  while (tail < shorter - head && older[older.length - 1 - tail] === newer[newer.length - 1 - tail]) {
    tail += 1
    olderIndexes[newer.length - tail] = older.length - tail
  }
  matchMiddle(older.slice(head, older.length - tail), newer.slice(head, newer.length - tail), olderIndexes, head)
  return olderIndexes
}

function matchMiddle(older: string[], newer: string[], olderIndexes: Int32Array, offset: number): void {
  if (older.length === 0 || newer.length === 0) return
  const steps = diffArrays(older, newer, { maxEditLength: editLimit, timeout: timeoutMs })
  let [old, now] = [0, 0]
  for (const { count, added, removed } of steps ?? []) {
    if (!added && !removed) for (let i = 0; i < count; i++) olderIndexes[offset + now + i] = offset + old + i
    if (!added) old += count
    if (!removed) now += count
  }
}
