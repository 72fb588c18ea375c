'use client'

import { type CSSProperties, memo, type ReactNode, useCallback, useEffect, useRef } from 'react'
import type { Column } from './table'
import { HEAD_ROW, joinHandlers, useGridKeys } from './useGridKeys'
import { useRevealedRow } from './useRevealedRow'
import type { useDeferredRows } from './useStableRows'
import { OVERSCAN, useVirtualRows } from './useVirtualRows'

export interface ListProps<T> {
  readonly label: string
  readonly rows: readonly T[]
  readonly columns: readonly Column<T>[]
  readonly rowKey: (row: T) => string
  readonly selectedKey?: string | null
  /** Scrolls to the selected row when the selection changes. */
  readonly revealsSelected?: boolean
  /** Called when a row is clicked or Enter is pressed on it. */
  readonly onOpen?: (row: T) => void
  /** Makes each row tall enough for a second line of text. */
  readonly twoLines?: boolean
  /** Returns content that replaces a row's cells, such as a group header or a leader change. */
  readonly spanning?: (row: T) => ReactNode | null
  readonly maxHeightPx?: number
  /** Called near the end of the list, to fetch the next page. */
  readonly onEnd?: () => void
  readonly empty?: ReactNode
}

interface TableGridProps<T> extends ListProps<T> {
  /** The parent creates the header cells, so that they do not re-render during scrolling. */
  readonly heads: ReactNode
  /** Event handlers that tell the parent when the pointer or focus is in the table, so it can keep live rows still. */
  readonly watch: ReturnType<typeof useDeferredRows>['watch']
}

/** The scrolling part of a table, with its virtualized rows and keyboard navigation. */
export function TableGrid<T>(props: TableGridProps<T>) {
  const { rows, columns, rowKey, selectedKey, onOpen, onEnd, spanning, twoLines = false } = props
  const scroller = useRef<HTMLDivElement>(null)
  // Memoized, because a new key function makes the virtualizer recompute all row positions on every scroll event.
  const keyOf = useCallback(
    (index: number) => {
      const row = rows[index]
      return row === undefined ? index : rowKey(row)
    },
    [rows, rowKey],
  )
  const { items, heightPx, startPx, measure, scrollTo } = useVirtualRows({
    scroller,
    count: rows.length,
    rowPx: twoLines ? 48 : 32,
    keyOf,
  })
  const keys = useGridKeys({
    scroller,
    count: rows.length,
    scrollTo,
    onOpen: (index) => {
      const row = rows[index]
      if (row !== undefined && (spanning?.(row) ?? null) === null) onOpen?.(row)
    },
  })
  // Keep the callback in a ref, because a new function from each parent render would re-render all rows.
  const onOpenRef = useRef(onOpen)
  useEffect(() => {
    onOpenRef.current = onOpen
  })
  const open = useCallback((row: T) => onOpenRef.current?.(row), [])
  const revealed = props.revealsSelected ? rows.findIndex((row) => rowKey(row) === selectedKey) : -1
  useRevealedRow(scroller, revealed < 0 ? null : (selectedKey ?? null), () => scrollTo(revealed))
  const lastShown = items[items.length - 1]?.index ?? -1
  const isNearEnd = lastShown >= rows.length - OVERSCAN
  useEffect(() => {
    // This also runs when a page arrives while the user is still at the end of the list.
    if (isNearEnd && rows.length > 0) onEnd?.()
  }, [isNearEnd, rows.length, onEnd])

  const template = columns.map((column) => column.width ?? 'minmax(90px, 1fr)').join(' ')
  const style = { ['--columns' as string]: template, maxHeight: props.maxHeightPx } as CSSProperties
  return (
    // biome-ignore lint/a11y/useSemanticElements: rows are virtual, a table element cannot be scrolled that way
    <div
      ref={scroller}
      className="dt"
      role="grid"
      aria-label={props.label}
      aria-rowcount={rows.length + 1}
      tabIndex={0}
      style={style}
      {...joinHandlers(props.watch, keys.handlers)}
    >
      {/* biome-ignore lint/a11y/useSemanticElements: see above */}
      {/* biome-ignore lint/a11y/useFocusableInteractive: the grid has the focus, or a control within */}
      <div className="dt-head" role="row" aria-rowindex={1} data-active={keys.active === HEAD_ROW}>
        {props.heads}
      </div>
      {rows.length === 0 ? (
        props.empty
      ) : (
        // biome-ignore lint/a11y/useSemanticElements: see above
        <div className="dt-body" style={{ height: heightPx }} role="rowgroup">
          {items.map((item) => {
            const row = rows[item.index]
            if (row === undefined) return null
            return (
              <TableRow
                key={item.key}
                row={row}
                index={item.index}
                topPx={item.start - startPx}
                columns={columns}
                wide={spanning?.(row) ?? null}
                isTall={twoLines}
                isSelected={selectedKey === undefined ? undefined : selectedKey === rowKey(row)}
                isActive={keys.active === item.index}
                measure={measure}
                onOpen={onOpen === undefined ? undefined : open}
              />
            )
          })}
        </div>
      )}
    </div>
  )
}

interface TableRowProps<T> {
  readonly columns: readonly Column<T>[]
  /** Content that replaces the cells. */
  readonly wide: ReactNode | null
  readonly onOpen: ((row: T) => void) | undefined
  readonly row: T
  readonly index: number
  readonly topPx: number
  readonly isTall: boolean
  readonly isSelected: boolean | undefined
  readonly isActive: boolean
  readonly measure: (row: Element | null) => void
}

/** Memoized, so that scrolling renders only the rows that come into view. */
const TableRow = memo(function TableRow<T>(props: TableRowProps<T>) {
  const { row, index, columns, wide, onOpen } = props
  return (
    // biome-ignore lint/a11y/useSemanticElements: see above
    // biome-ignore lint/a11y/useFocusableInteractive: see above
    // biome-ignore lint/a11y/useKeyWithClickEvents: the grid takes the keys
    <div
      ref={props.measure}
      data-index={index}
      role="row"
      aria-rowindex={index + 2}
      aria-selected={props.isSelected}
      className="dt-row"
      data-lines={props.isTall ? 2 : 1}
      data-spanning={wide !== null}
      data-opens={onOpen !== undefined && wide === null}
      data-active={props.isActive}
      style={{ transform: `translateY(${props.topPx}px)` }}
      onClick={(event) => {
        if (wide === null && !isOwnControl(event.target)) onOpen?.(row)
      }}
    >
      {wide !== null ? (
        // biome-ignore lint/a11y/useSemanticElements: see above
        // biome-ignore lint/a11y/useFocusableInteractive: see above
        <div role="gridcell" className="dt-span">
          {wide}
        </div>
      ) : (
        columns.map((column) => (
          // biome-ignore lint/a11y/useSemanticElements: see above
          // biome-ignore lint/a11y/useFocusableInteractive: see above
          <div
            key={column.id}
            role="gridcell"
            data-label={column.head}
            data-align={column.align}
            data-narrow={column.narrow}
          >
            {column.cell(row)}
          </div>
        ))
      )}
    </div>
  )
}) as <T>(props: TableRowProps<T>) => ReactNode

/** True if the click was on a control in the row, or if text is selected. Such a click does not open the row. */
function isOwnControl(target: EventTarget): boolean {
  const control = target instanceof Element && target.closest('a, button, input') !== null
  return control || (window.getSelection()?.toString() ?? '') !== ''
}
