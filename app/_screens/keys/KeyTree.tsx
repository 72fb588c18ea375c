'use client'

import { useVirtualizer } from '@tanstack/react-virtual'
import { type KeyboardEvent, useEffect, useMemo, useRef, useState } from 'react'
import type { Sort } from '@/app/_ui/table'
import type { KeyName } from '@/lib/contract'
import { keyNodeId, type TreeRow } from './prepareTree'
import { TreeHeader } from './TreeHeader'
import { TreeRowView } from './TreeRowView'
import { findTyped, treeActionForKey } from './treeKeyboard'

export interface KeyTreeProps {
  readonly rows: readonly TreeRow[]
  readonly stale: boolean
  readonly sort: Sort
  readonly selected: KeyName | null
  readonly onSelect: (name: KeyName) => void
  readonly onOpen: (branch: string, open: boolean) => void
  readonly onMore: (branch: string) => void
  readonly onRetry: (branch: string) => void
  readonly onActive: (row: TreeRow | null) => void
}

const ROW_PX = 28
const OVERSCAN = 16
/** Letters typed within this interval form one type-ahead search. */
const TYPING_MS = 700

/** The tree is a single focusable element that uses `aria-activedescendant`, so focus survives live row updates. */
export function KeyTree(props: KeyTreeProps) {
  const { rows, selected } = props
  const scroller = useRef<HTMLDivElement>(null)
  const [activeId, setActiveId] = useState<string | null>(null)
  const typed = useRef({ text: '', atMs: 0 })
  const selectedId = selected === null ? null : keyNodeId(selected)
  const focusId = activeId ?? selectedId
  const activeIndex = useActiveIndex(rows, focusId)
  const active = rows[activeIndex] ?? null
  const { onActive } = props
  // If the user has not focused a row, or it has disappeared, the footer actions apply to the whole tree.
  const chosen = active?.id === focusId ? active : null
  useEffect(() => onActive(chosen), [chosen, onActive])
  const virtual = useVirtualizer({
    count: rows.length,
    getScrollElement: () => scroller.current,
    estimateSize: () => ROW_PX,
    overscan: OVERSCAN,
    initialRect: { width: 1000, height: 800 },
    // The index is only a fallback for a row that no longer exists.
    getItemKey: (index) => rows[index]?.id ?? index,
  })
  useRevealOnce(rows, selectedId, (index) => virtual.scrollToIndex(index, { align: 'center' }))

  const items = virtual.getVirtualItems()
  // A row that is scrolled out of view has no element to reference. The next key press scrolls it back.
  const isRendered = active !== null && items.some((item) => item.index === activeIndex)
  const focusRow = (index: number) => {
    setActiveId(rows[index]?.id ?? null)
    virtual.scrollToIndex(index, { align: 'auto' })
  }
  const choose = (row: TreeRow) => {
    if (row.kind === 'key') props.onSelect(row.node.name)
    else if (row.kind === 'branch') props.onOpen(row.node.id.slice(2), !row.open)
    else if (row.kind === 'more') props.onMore(row.branch)
    else if (row.kind === 'failed') props.onRetry(row.branch)
  }
  const onKeyDown = (event: KeyboardEvent) => {
    if (event.ctrlKey || event.metaKey || event.altKey) return
    const action = treeActionForKey(rows, activeIndex, event.key)
    if (action !== null) {
      event.preventDefault()
      focusRow(action.kind === 'move' ? action.index : activeIndex)
      if (action.kind === 'choose') choose(action.row)
      else if (action.kind !== 'move') props.onOpen(action.row.node.id.slice(2), action.kind === 'open')
      return
    }
    if (event.key.length !== 1 || event.key === ' ') return
    const fresh = event.timeStamp - typed.current.atMs > TYPING_MS
    typed.current = { text: (fresh ? '' : typed.current.text) + event.key, atMs: event.timeStamp }
    const found = findTyped(rows, activeIndex, typed.current.text)
    if (found !== null) focusRow(found)
  }
  return (
    <div className="key-tree" data-stale={props.stale}>
      <TreeHeader sort={props.sort} />
      <div
        ref={scroller}
        className="key-tree-scroll"
        role="tree"
        aria-label="Keys"
        tabIndex={0}
        aria-busy={props.stale}
        aria-activedescendant={isRendered ? rowDomId(activeIndex) : undefined}
        onKeyDown={onKeyDown}
      >
        <div role="none" className="key-tree-body" style={{ height: virtual.getTotalSize() }}>
          {items.map((item) => {
            const row = rows[item.index]
            if (row === undefined) return null
            return (
              <TreeRowView
                key={item.key}
                domId={rowDomId(item.index)}
                row={row}
                active={item.index === activeIndex}
                selected={row.id === selectedId}
                topPx={item.start}
                onChoose={() => {
                  setActiveId(row.id)
                  choose(row)
                }}
              />
            )
          })}
        </div>
      </div>
    </div>
  )
}

const rowDomId = (index: number) => `key-row-${index}`

/** Returns the index of the focused row, or 0 if it no longer exists. */
function useActiveIndex(rows: readonly TreeRow[], id: string | null): number {
  return useMemo(() => Math.max(0, id === null ? 0 : rows.findIndex((row) => row.id === id)), [rows, id])
}

/** Scrolls once to the key that is selected in the URL, when its row first appears. */
function useRevealOnce(rows: readonly TreeRow[], id: string | null, reveal: (index: number) => void) {
  const done = useRef(id === null)
  const show = useRef(reveal)
  show.current = reveal
  useEffect(() => {
    if (done.current || id === null) return
    const index = rows.findIndex((row) => row.id === id)
    if (index === -1) return
    done.current = true
    show.current(index)
  }, [rows, id])
}
