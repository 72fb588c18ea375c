'use client'

import { type FocusEvent, type KeyboardEvent, type RefObject, useLayoutEffect, useRef, useState } from 'react'

/** The index of the header row, which has the sort buttons. */
export const HEAD_ROW = -1
const PAGE_ROWS = 10
const controls = 'a[href], button, input'
const inTabOrder = `:is(${controls}):not([tabindex='-1'])`

interface GridKeysOptions {
  readonly scroller: RefObject<HTMLDivElement | null>
  readonly count: number
  readonly scrollTo: (index: number) => void
  readonly onOpen: (index: number) => void
}

/**
 * Makes a grid a single tab stop with one active row. Up, Down, Page Up, Page Down, Home and End change the active row,
 * and Enter opens it. Right moves the focus to the row's links and buttons, and Escape moves it back to the grid.
 */
export function useGridKeys({ scroller, count, scrollTo, onOpen }: GridKeysOptions) {
  const [active, setActive] = useState<number | null>(null)
  // The focus returns to this row, for example after a panel was closed.
  const lastActive = useRef(0)
  useLayoutEffect(() => {
    // Remove the controls of newly mounted rows from the tab order. The user reaches them with the arrow keys.
    for (const one of scroller.current?.querySelectorAll<HTMLElement>(inTabOrder) ?? []) one.tabIndex = -1
  })

  const moveTo = (index: number) => {
    const next = Math.max(HEAD_ROW, Math.min(count - 1, index))
    setActive(next)
    scroller.current?.focus({ preventScroll: true })
    if (next >= 0) scrollTo(next)
  }
  const moveWithin = (from: HTMLElement, by: 1 | -1) => {
    const row = scroller.current?.querySelector<HTMLElement>('[role=row][data-active=true]')
    const inside = [...(row?.querySelectorAll<HTMLElement>(controls) ?? [])]
    const at = inside.indexOf(from)
    const next = inside[at + by]
    if (next !== undefined && (at !== -1 || by === 1)) next.focus()
    else if (by === -1) scroller.current?.focus({ preventScroll: true })
  }
  const onKeyDown = (event: KeyboardEvent<HTMLDivElement>) => {
    const isGrid = event.target === event.currentTarget
    const isField = event.target instanceof HTMLInputElement
    const now = active ?? HEAD_ROW
    const moves: Readonly<Record<string, () => void>> = {
      ArrowDown: () => moveTo(now + 1),
      ArrowUp: () => moveTo(now - 1),
      PageDown: () => moveTo(now + PAGE_ROWS),
      PageUp: () => moveTo(Math.max(0, now - PAGE_ROWS)),
      Home: () => moveTo(0),
      End: () => moveTo(count - 1),
      ArrowRight: () => moveWithin(event.target as HTMLElement, 1),
      ArrowLeft: () => moveWithin(event.target as HTMLElement, -1),
      ...(isGrid && active !== null && active >= 0 && { Enter: () => onOpen(active) }),
      ...(!isGrid && { Escape: () => scroller.current?.focus({ preventScroll: true }) }),
    }
    const move = moves[event.key]
    if (move === undefined || isField || event.altKey || event.ctrlKey || event.metaKey) return
    event.preventDefault()
    move()
  }
  const onFocus = () => setActive((index) => index ?? Math.min(lastActive.current, count - 1))
  const onBlur = (event: FocusEvent<HTMLDivElement>) => {
    if (event.currentTarget.contains(event.relatedTarget)) return
    lastActive.current = Math.max(0, active ?? 0)
    setActive(null)
  }
  return { active, handlers: { onKeyDown, onFocus, onBlur } }
}

type Handlers = Readonly<Record<string, ((event: never) => void) | undefined>>

/** Combines two sets of event handlers, so that both receive a shared event. */
export function joinHandlers(first: Handlers, second: Handlers): Handlers {
  const names = new Set([...Object.keys(first), ...Object.keys(second)])
  return Object.fromEntries(
    [...names].map((name) => [
      name,
      (event: never) => {
        first[name]?.(event)
        second[name]?.(event)
      },
    ]),
  )
}
