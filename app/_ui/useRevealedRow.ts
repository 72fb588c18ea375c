'use client'

import { type RefObject, useEffect } from 'react'

/**
 * Brings a table's selected row into the window. `renderRow` scrolls the virtual list to it. The row's scroll margin
 * can keep room for what opens below it.
 */
export function useRevealedRow(table: RefObject<HTMLElement | null>, key: string | null, renderRow: () => void): void {
  // It runs once per selection, because new rows must not move the page.
  useEffect(() => {
    if (key === null) return
    const selected = () => table.current?.querySelector('[aria-selected="true"]')
    if (!selected()) renderRow()
    // The list renders the row in the next frame.
    let frame = requestAnimationFrame(() => {
      frame = requestAnimationFrame(() => selected()?.scrollIntoView({ block: 'nearest' }))
    })
    return () => cancelAnimationFrame(frame)
  }, [table, key])
}
