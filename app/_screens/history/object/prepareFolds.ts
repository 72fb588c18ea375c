import type { DiffResponse } from '@/lib/contract'
import { type LineRow, sectionsOfSides } from './prepareLines'

/** An item of a displayed diff: one row, or a fold that hides a run of equal lines or server-managed fields. */
export type DiffItem =
  | { readonly kind: 'row'; readonly id: string; readonly row: LineRow }
  | { readonly kind: 'fold'; readonly id: string; readonly fold: Fold }

export interface Fold {
  /** The range of folded rows. `to` is exclusive. */
  readonly from: number
  readonly to: number
  /** The names of the folded fields, such as "annotations" and "labels". */
  readonly names: readonly string[]
  readonly moreNames: number
  /** True if the rows are folded because they are server-managed, not because they are equal. */
  readonly unimportant: boolean
  readonly changedLines: number
  /** True for the fold before the first edit, which has both equal and server-managed rows. */
  readonly isStart?: boolean
}

export interface FoldOptions {
  readonly language: DiffResponse['language']
  readonly foldUnimportant: boolean
  /** Joins everything before the first edit into one fold, so that the diff begins with the edit. */
  readonly foldStart?: boolean
  /** IDs of the folds that the user has expanded. */
  readonly opened: ReadonlySet<string>
}

/** The number of equal lines that stay visible around a change. */
const CONTEXT_LINES = 3
/** Shorter runs of equal lines are not folded. */
const MIN_FOLDED_LINES = 4
const MAX_NAMES = 5

export function prepareDiffItems(rows: readonly LineRow[], options: FoldOptions): readonly DiffItem[] {
  const sections = options.foldUnimportant && options.language === 'yaml' ? serverManagedSections(rows) : null
  const kept = keptRows(rows, sections)
  const items: DiffItem[] = []
  let at = 0
  const start = Math.max(0, kept.indexOf(true))
  if (options.foldStart && !options.opened.has('start') && sections?.slice(0, start).some(Boolean)) {
    items.push({ kind: 'fold', id: 'start', fold: { ...foldOf(rows, 0, start, null), isStart: true } })
    at = start
  }
  while (at < rows.length) {
    const end = foldEnd(rows, kept, sections, at)
    const section = sections?.[at] ?? null
    const id = `fold-${at}`
    const isFoldable = section !== null || end - at >= MIN_FOLDED_LINES
    if (end > at && isFoldable && !options.opened.has(id)) {
      items.push({ kind: 'fold', id, fold: foldOf(rows, at, end, section) })
      at = end
      continue
    }
    for (const upTo = Math.max(end, at + 1); at < upTo; at++) {
      const row = rows[at]
      if (row !== undefined) items.push({ kind: 'row', id: `row-${at}`, row })
    }
  }
  return items
}

/** Returns the exclusive end of the fold that starts at `at`, or `at` if no fold starts there. */
function foldEnd(
  rows: readonly LineRow[],
  kept: readonly boolean[],
  sections: readonly (string | null)[] | null,
  at: number,
): number {
  const section = sections?.[at] ?? null
  let end = at
  while (end < rows.length && kept[end] === false && (sections?.[end] ?? null) === section) end += 1
  return end
}

const isChanged = ({ left, right }: LineRow) => left?.changed === true || right?.changed === true

/** Marks changed rows and their context as visible. Server-managed sections are never visible, even as context. */
function keptRows(rows: readonly LineRow[], sections: readonly (string | null)[] | null): readonly boolean[] {
  const kept = rows.map(() => false)
  rows.forEach((row, index) => {
    if (!isChanged(row) || (sections?.[index] ?? null) !== null) return
    for (let i = Math.max(0, index - CONTEXT_LINES); i <= Math.min(rows.length - 1, index + CONTEXT_LINES); i++) {
      if ((sections?.[i] ?? null) === null) kept[i] = true
    }
  })
  return kept
}

function foldOf(rows: readonly LineRow[], from: number, to: number, section: string | null): Fold {
  const inside = rows.slice(from, to)
  const names = section === null ? namesOf(inside) : [section]
  return {
    from,
    to,
    names: names.slice(0, MAX_NAMES),
    moreNames: Math.max(0, names.length - MAX_NAMES),
    unimportant: section !== null,
    changedLines: inside.filter(isChanged).length,
  }
}

/** Returns the field names at the lowest indentation in the rows. */
function namesOf(rows: readonly LineRow[]): readonly string[] {
  let lowest = Number.POSITIVE_INFINITY
  let names: string[] = []
  for (const { left, right } of rows) {
    const match = /^(\s*)(?:- )?"?([A-Za-z_$][\w.$/-]*)"?\s*:/.exec(right?.text ?? left?.text ?? '')
    const indent = match?.[1]?.length
    const name = match?.[2]
    if (indent === undefined || name === undefined || indent > lowest) continue
    if (indent < lowest) {
      lowest = indent
      names = []
    }
    if (!names.includes(name)) names.push(name)
  }
  return names
}

/** Returns the name of the server-managed field that each row belongs to, or null for any other row. */
export function serverManagedSections(rows: readonly LineRow[]): readonly (string | null)[] {
  const [left, right] = sectionsOfSides(rows)
  return rows.map((row, index) => {
    const [a, b] = [left[index] ?? null, right[index] ?? null]
    // If a row has two lines, both must be in the same server-managed field. Otherwise the row gets null, so that it is
    // not folded.
    return row.left === null ? b : row.right === null || a === b ? a : null
  })
}

/** Formats "14 lines, equal" or "214 lines, server-managed: 6 changed". */
export function foldLabel({ from, to, unimportant, changedLines, isStart }: Fold): string {
  const lines = `${(to - from).toLocaleString('en-US')} ${to - from === 1 ? 'line' : 'lines'}`
  if (isStart) return `${lines}, equal or server-managed`
  if (!unimportant) return `${lines}, equal`
  return `${lines}, server-managed: ${changedLines === 0 ? 'unchanged' : `${changedLines.toLocaleString('en-US')} changed`}`
}

export type InlineLine =
  | { readonly kind: 'line'; readonly id: string; readonly side: 'equal' | 'removed' | 'added'; readonly row: LineRow }
  | { readonly kind: 'fold'; readonly id: string; readonly fold: Fold }

/** Converts side-by-side items to one column, with removed lines above the lines that replace them. */
export function inlineItems(items: readonly DiffItem[]): readonly InlineLine[] {
  const lines: InlineLine[] = []
  let added: InlineLine[] = []
  const flush = () => {
    lines.push(...added)
    added = []
  }
  for (const item of items) {
    if (item.kind === 'fold' || !isChanged(item.row)) {
      flush()
      lines.push(item.kind === 'fold' ? item : { kind: 'line', id: item.id, side: 'equal', row: item.row })
      continue
    }
    if (item.row.left !== null) lines.push({ kind: 'line', id: `${item.id}-`, side: 'removed', row: item.row })
    if (item.row.right !== null) added.push({ kind: 'line', id: `${item.id}+`, side: 'added', row: item.row })
  }
  flush()
  return lines
}
