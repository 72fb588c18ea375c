import type { DiffResponse } from '@/lib/contract'
import { splitLines } from '@/lib/core/text/splitLines'
import { serverManagedLines } from './serverManagedLines'

/**
 * Converts two values to side-by-side rows. Changed lines come from the server's unified diff, which runs in bounded
 * time. Everything between its hunks is equal.
 */

export interface Line {
  /** Starts at 1. */
  readonly number: number
  readonly text: string
  readonly changed: boolean
}

/** One side is null for an added or removed line. */
export interface LineRow {
  readonly left: Line | null
  readonly right: Line | null
}

type Texts = Pick<DiffResponse, 'before' | 'after' | 'unified'> & Partial<Pick<DiffResponse, 'language'>>

/** Larger blocks are paired by position, because matching by field name is quadratic. */
const MAX_MATCHED_LINES = 300

export function parseUnified({ before, after, unified, language }: Texts): readonly LineRow[] {
  const old = splitLines(before)
  const now = splitLines(after)
  const rows: LineRow[] = []
  let left = 0
  let right = 0
  const equalUpTo = (end: number) => {
    while (left < end) {
      rows.push({
        left: { number: left + 1, text: old[left] ?? '', changed: false },
        right: { number: right + 1, text: now[right] ?? '', changed: false },
      })
      left += 1
      right += 1
    }
  }
  let removed: Line[] = []
  let added: Line[] = []
  const flush = () => {
    for (const row of pairLines(removed, added)) rows.push(row)
    removed = []
    added = []
  }
  for (const line of hunkLines(unified)) {
    if (line.startsWith('@@')) {
      flush()
      const match = /^@@ -(\d+)(?:,(\d+))? /.exec(line)
      const start = Number(match?.[1] ?? 0)
      // In a unified diff, a hunk with no old lines gives the number of the line before it as its start.
      equalUpTo(match?.[2] === '0' ? start : Math.max(0, start - 1))
    } else if (line.startsWith('-')) {
      removed.push({ number: left + 1, text: line.slice(1), changed: true })
      left += 1
    } else if (line.startsWith('+')) {
      added.push({ number: right + 1, text: line.slice(1), changed: true })
      right += 1
    } else if (!line.startsWith('\\')) {
      flush()
      equalUpTo(left + 1)
    }
  }
  flush()
  equalUpTo(old.length)
  return language === 'yaml' ? splitAcrossSections(rows) : rows
}

/** Returns the server-managed field of each row, for the left and for the right side. */
export function sectionsOfSides(rows: readonly LineRow[]) {
  const of = (side: 'left' | 'right') => serverManagedLines(rows.map((row) => row[side]?.text ?? null))
  return [of('left'), of('right')] as const
}

/**
 * Splits a row into a removal and an addition unless both lines are in the same server-managed field, or in none. For
 * example, a line diff can match `replicas: 3` under `spec` with the same text under `status`, and hide a change.
 */
function splitAcrossSections(rows: readonly LineRow[]): readonly LineRow[] {
  const [leftSections, rightSections] = sectionsOfSides(rows)
  return rows.flatMap((row, index) => {
    const { left, right } = row
    if (left === null || right === null || leftSections[index] === rightSections[index]) return row
    return [
      { left: { ...left, changed: true }, right: null },
      { left: null, right: { ...right, changed: true } },
    ]
  })
}

/** Skips the file header by searching for the first hunk, because a value's own lines can look like a header. */
function hunkLines(unified: string): readonly string[] {
  const lines = splitLines(unified)
  const first = lines.findIndex((line) => line.startsWith('@@'))
  return first === -1 ? [] : lines.slice(first)
}

/** Pairs removed lines with their replacements, first by field name and then by position. */
function pairLines(removed: readonly Line[], added: readonly Line[]): readonly LineRow[] {
  if (removed.length === 0) return added.map((right) => ({ left: null, right }))
  if (added.length === 0) return removed.map((left) => ({ left, right: null }))
  const rows: LineRow[] = []
  let left = 0
  let right = 0
  const pairByPosition = (toLeft: number, toRight: number) => {
    while (left < toLeft || right < toRight) {
      rows.push({
        left: left < toLeft ? (removed[left++] ?? null) : null,
        right: right < toRight ? (added[right++] ?? null) : null,
      })
    }
  }
  if (removed.length * added.length <= MAX_MATCHED_LINES * MAX_MATCHED_LINES) {
    for (const [i, j] of commonFields(removed.map(fieldOf), added.map(fieldOf))) {
      pairByPosition(i, j)
      pairByPosition(i + 1, j + 1)
    }
  }
  pairByPosition(removed.length, added.length)
  return rows
}

/** Returns `  replicas` for `  replicas: 4`, or the whole text for a line without a field. */
function fieldOf({ text }: Line): string {
  return /^(\s*(?:- )?[^\s:][^:]*):/.exec(text)?.[1] ?? text
}

/** Returns the longest common subsequence as index pairs. */
function commonFields(a: readonly string[], b: readonly string[]): readonly (readonly [number, number])[] {
  const width = b.length + 1
  const best = new Uint32Array((a.length + 1) * width)
  const at = (i: number, j: number) => best[i * width + j] ?? 0
  for (let i = a.length - 1; i >= 0; i--) {
    for (let j = b.length - 1; j >= 0; j--) {
      best[i * width + j] = a[i] === b[j] ? at(i + 1, j + 1) + 1 : Math.max(at(i + 1, j), at(i, j + 1))
    }
  }
  const pairs: [number, number][] = []
  let i = 0
  let j = 0
  while (i < a.length && j < b.length) {
    if (a[i] === b[j]) pairs.push([i++, j++])
    else if (at(i + 1, j) >= at(i, j + 1)) i += 1
    else j += 1
  }
  return pairs
}

export interface DiffCounts {
  readonly added: number
  readonly removed: number
  /** The number of runs of changed lines. */
  readonly places: number
  /** The number of changed lines in server-managed fields. */
  readonly unimportant: number
}

/** Counts changed lines. Rows that `sections` marks as server-managed are counted separately. */
export function countLines(rows: readonly LineRow[], sections: readonly (string | null)[] = []): DiffCounts {
  let added = 0
  let removed = 0
  let places = 0
  let unimportant = 0
  let inHunk = false
  for (const [index, { left, right }] of rows.entries()) {
    const isServerManaged = (sections[index] ?? null) !== null
    if (isServerManaged && (left?.changed === true || right?.changed === true)) unimportant += 1
    if (isServerManaged) {
      inHunk = false
      continue
    }
    const changed = left?.changed === true || right?.changed === true
    if (left?.changed === true) removed += 1
    if (right?.changed === true) added += 1
    if (changed && !inHunk) places += 1
    inHunk = changed
  }
  return { added, removed, places, unimportant }
}
