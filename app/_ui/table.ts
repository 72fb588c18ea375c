import type { ReactNode } from 'react'
import { compareValues, type SortValue } from '@/lib/core/text/compareValues'
import { csvLine } from '@/lib/core/text/csv'

/** The pure logic of DataTable: sorting, stable rows during live updates, and CSV export. */

export { compareValues, type SortValue }

export interface Column<T> {
  readonly id: string
  readonly head: string
  /** Explains a head that is not plain language. */
  readonly hint?: string
  readonly cell: (row: T) => ReactNode
  /** The plain text for exports. It defaults to the sort value. */
  readonly text?: (row: T) => string
  /** Makes the column sortable. */
  readonly sort?: (row: T) => SortValue
  readonly align?: 'start' | 'end'
  /** A CSS grid track, such as `minmax(120px, 2fr)` or `90px`. */
  readonly width?: string
  /** Hidden until the user selects it. */
  readonly optional?: boolean
  /**
   * Where the cell appears below 640 px, where rows have no columns. It can be the row's title, appear next to the
   * title, get its own line or be hidden. By default, it comes last as a small labelled value.
   */
  readonly narrow?: 'title' | 'side' | 'line' | 'off'
}

export interface Sort {
  readonly column: string
  readonly descending: boolean
}

/** Parses a column ID, with a leading `-` for descending order. Returns null if it is invalid. */
export function parseSort(text: string | null, columns: readonly string[]): Sort | null {
  if (text === null) return null
  const column = text.replace(/^-/, '')
  return columns.includes(column) ? { column, descending: text.startsWith('-') } : null
}

export const sortText = (sort: Sort): string => `${sort.descending ? '-' : ''}${sort.column}`

export interface StableRows<T> {
  readonly shown: readonly T[]
  readonly waiting: number
}

/**
 * Hides new rows above the row with the key `firstKey`. The visible rows keep their latest content. If no row has that
 * key any more, all rows are shown.
 */
export function hideNewRows<T>(rows: readonly T[], keyOf: (row: T) => string, firstKey: string | null): StableRows<T> {
  if (firstKey === null) return { shown: rows, waiting: 0 }
  const index = rows.findIndex((row) => keyOf(row) === firstKey)
  return index <= 0 ? { shown: rows, waiting: 0 } : { shown: rows.slice(index), waiting: index }
}

/**
 * Keeps the rows of `frozenRows` in their order, with their latest content. A removed row keeps its last content.
 * `waiting` counts the rows that were added, removed or changed rank.
 */
export function freezeOrder<T>(
  rows: readonly T[],
  keyOf: (row: T) => string,
  rankOf: (row: T) => number,
  frozenRows: readonly T[] | null,
): StableRows<T> {
  if (frozenRows === null) return { shown: rows, waiting: 0 }
  const newest = new Map(rows.map((row) => [keyOf(row), row]))
  let removed = 0
  let reranked = 0
  const shown = frozenRows.map((row) => {
    const now = newest.get(keyOf(row))
    if (now === undefined) removed++
    else if (rankOf(now) !== rankOf(row)) reranked++
    return now ?? row
  })
  return { shown, waiting: rows.length - (frozenRows.length - removed) + removed + reranked }
}

export interface CopyColumn<T> {
  readonly head: string
  readonly text: (row: T) => string
}

export function toCsv<T>(rows: readonly T[], columns: readonly CopyColumn<T>[]): string {
  return [columns.map((c) => c.head), ...rows.map((row) => columns.map((c) => c.text(row)))].map(csvLine).join('\r\n')
}
