'use client'

import { useCallback, useEffect, useMemo, useRef } from 'react'
import { formatCount } from '../_client/format'
import { useUrlParam, writeParams } from '../_client/useUrlState'
import { Icon } from './Icon'
import { TableActions, useHiddenColumns } from './TableActions'
import { type ListProps, TableGrid } from './TableGrid'
import { type Column, compareValues, parseSort, type Sort, sortText } from './table'
import { useDeferredRows, useFrozenOrder } from './useStableRows'

export type { Column } from './table'

export interface DataTableProps<T> extends ListProps<T> {
  /** A stable name. It is the storage key of the column selection, and the sort is in the URL parameter `sort-<id>`. */
  readonly id: string
  readonly defaultSort?: Sort
  /** Set this if more rows match than were loaded. The copy menu then says that the copy is partial. */
  readonly hasMore?: boolean
  /** For live tables: new rows at the top are not shown while the pointer or the focus is in the table. */
  readonly deferNewRows?: boolean
  /**
   * Set this for a live table that reorders. Its rows then stay in place while the pointer or the focus is in the
   * table. The value identifies the list, and changing it resets the order.
   */
  readonly frozenOrderKey?: string
  /** Combines rows for display. It runs after new rows are held back, and a copy of the table has the original rows. */
  readonly fold?: (rows: readonly T[]) => readonly T[]
  /** Rows with a lower rank come first, regardless of the sort. */
  readonly rank?: (row: T) => number
}

/**
 * A virtualized, sortable table with column selection and export. Below 640 px, each row becomes a block of labels and
 * values. The table is one tab stop: Up and Down select a row, Left and Right select its controls, and Enter opens it.
 */
export function DataTable<T>(props: DataTableProps<T>) {
  const { id, rows, columns, rowKey, fold, deferNewRows = false } = props
  const rank = props.rank ?? equalRank
  const [hidden, setHidden] = useHiddenColumns(id, columns)
  const visible = useMemo(() => columns.filter((column) => !hidden.includes(column.id)), [columns, hidden])
  const [sortParam] = useUrlParam(`sort-${id}`)
  const sort =
    parseSort(
      sortParam,
      columns.map((c) => c.id),
    ) ??
    props.defaultSort ??
    null
  const sorted = useMemo(
    () => sortRows(rows, columns, rank, sort?.column, sort?.descending),
    [rows, columns, rank, sort?.column, sort?.descending],
  )
  const deferred = useDeferredRows(sorted, rowKey, deferNewRows)
  const orderKey = props.frozenOrderKey === undefined ? null : `${props.frozenOrderKey} ${sortParam ?? ''}`
  const frozen = useFrozenOrder(sorted, rowKey, rank, orderKey)
  const stable = orderKey === null ? deferred : frozen
  const { shown } = stable
  const folded = useMemo(() => fold?.(shown) ?? shown, [fold, shown])
  const latest = useRef(shown)
  useEffect(() => {
    latest.current = shown
  })
  const latestRows = useCallback(() => latest.current, [])

  const sortBy = (column: Column<T>) => {
    const descending = sort?.column === column.id ? !sort.descending : column.align === 'end'
    writeParams({ [`sort-${id}`]: sortText({ column: column.id, descending }), [`page-${id}`]: null }, 'replace')
  }
  return (
    <div className="dt-wrap">
      <div className="dt-tools">
        {stable.waiting > 0 && (
          <button type="button" className="new-rows" onClick={stable.release}>
            {formatCount(stable.waiting)} {orderKey === null ? 'new' : stable.waiting === 1 ? 'change' : 'changes'},
            show
          </button>
        )}
        <TableActions
          id={id}
          rows={latestRows}
          hasMore={props.hasMore ?? false}
          columns={columns}
          hidden={hidden}
          onHidden={setHidden}
        />
      </div>
      <TableGrid
        {...props}
        rows={folded}
        columns={visible}
        watch={stable.watch}
        heads={visible.map((column) => (
          <HeadCell key={column.id} column={column} sort={sort} onSort={() => sortBy(column)} />
        ))}
      />
    </div>
  )
}

function sortRows<T>(
  rows: readonly T[],
  columns: readonly Column<T>[],
  rankOf: (row: T) => number,
  id: string | undefined,
  descending = false,
): readonly T[] {
  const sortValue = columns.find((column) => column.id === id)?.sort
  if (sortValue === undefined) return rows
  return [...rows].sort((a, b) => rankOf(a) - rankOf(b) || compareValues(sortValue(a), sortValue(b), descending))
}

const equalRank = () => 0

function HeadCell<T>({ column, sort, onSort }: { column: Column<T>; sort: Sort | null; onSort: () => void }) {
  const chosen = sort?.column === column.id
  const direction = chosen ? (sort.descending ? 'descending' : 'ascending') : undefined
  return (
    // biome-ignore lint/a11y/useSemanticElements: rows are virtual, see DataTable
    // biome-ignore lint/a11y/useFocusableInteractive: the button inside takes the focus
    <div
      role="columnheader"
      aria-sort={direction}
      title={column.hint}
      data-align={column.align}
      data-narrow={column.narrow}
    >
      {column.sort === undefined ? (
        column.head
      ) : (
        <button type="button" className="sort" data-direction={direction} onClick={onSort}>
          {column.head}
          {chosen && <Icon name="down" size={12} />}
        </button>
      )}
    </div>
  )
}
