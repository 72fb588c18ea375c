'use client'

import { memo, type ReactNode, useCallback, useEffect, useMemo, useState } from 'react'
import { copyText } from '@/app/_client/copyText'
import { plural } from '../_client/format'
import { IconButton } from './Button'
import { Menu, MenuCheck, MenuItem, MenuLabel } from './Menu'
import { type Column, toCsv } from './table'

interface TableActionsProps<T> {
  readonly id: string
  /** Returns the current rows. It is a function, so that new rows do not re-render this component. */
  readonly rows: () => readonly T[]
  readonly columns: readonly Column<T>[]
  readonly hasMore: boolean
  readonly hidden: readonly string[]
  readonly onHidden: (hidden: readonly string[]) => void
}

/** The column and copy menus above a table. They do not re-render when the rows change. */
export const TableActions = memo(function TableActions<T>({
  rows,
  hasMore,
  columns,
  hidden,
  onHidden,
}: TableActionsProps<T>) {
  const shown = columns.filter((column) => !hidden.includes(column.id))
  const copies = shown.map((column) => ({ head: column.head, text: (row: T) => textOf(column, row) }))
  const records = () => rows().map((row) => Object.fromEntries(copies.map((c) => [c.head, c.text(row)])))
  return (
    <>
      <Menu label="Columns" trigger={<IconButton icon="columns" label="Columns" />}>
        <MenuLabel>Columns</MenuLabel>
        {columns.map((column, index) => (
          <MenuCheck
            key={column.id}
            checked={!hidden.includes(column.id)}
            onChange={(on) => {
              // The first column identifies the row and cannot be hidden.
              if (index > 0) onHidden(on ? hidden.filter((one) => one !== column.id) : [...hidden, column.id])
            }}
          >
            {column.head}
          </MenuCheck>
        ))}
      </Menu>
      <Menu label="Copy" trigger={<IconButton icon="copy" label="Copy rows" />}>
        <RowCount rows={rows} hasMore={hasMore} />
        <MenuItem onSelect={() => copyText(toCsv(rows(), copies))}>
          {hasMore ? 'Copy loaded rows as CSV' : 'Copy as CSV'}
        </MenuItem>
        <MenuItem onSelect={() => copyText(JSON.stringify(records(), null, 2))}>
          {hasMore ? 'Copy loaded rows as JSON' : 'Copy as JSON'}
        </MenuItem>
      </Menu>
    </>
  )
}) as <T>(props: TableActionsProps<T>) => ReactNode

/** Rendered when the menu opens, so the count is current. */
function RowCount<T>({ rows, hasMore }: Pick<TableActionsProps<T>, 'rows' | 'hasMore'>) {
  const count = plural(rows().length, 'row')
  return <MenuLabel>{hasMore ? `Partial: only the ${count} loaded so far` : count}</MenuLabel>
}

function textOf<T>(column: Column<T>, row: T): string {
  if (column.text !== undefined) return column.text(row)
  const value = column.sort?.(row) ?? null
  return value === null ? '' : String(value)
}

/** The column selection is a personal preference, so it is kept in localStorage instead of the URL. */
export function useHiddenColumns<T>(id: string, columns: readonly Column<T>[]) {
  const key = `etcdscope.columns.${id}`
  // The default follows the columns, which can depend on the rows.
  const byDefault = useMemo(() => columns.filter((c) => c.optional === true).map((c) => c.id), [columns])
  const [hidden, setHidden] = useState<readonly string[] | null>(null)
  useEffect(() => {
    const kept = window.localStorage.getItem(key)
    if (kept !== null) setHidden(kept.split(',').filter((one) => one !== ''))
  }, [key])
  const keep = useCallback(
    (next: readonly string[]) => {
      setHidden(next)
      window.localStorage.setItem(key, next.join(','))
    },
    [key],
  )
  return [hidden ?? byDefault, keep] as const
}
