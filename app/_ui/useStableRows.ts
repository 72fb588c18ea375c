'use client'

import { useMemo, useRef, useState } from 'react'
import { freezeOrder, hideNewRows } from './table'

/** These hooks keep a live table still while the user points at it. The logic is in table.ts. */

/** Hides new rows while the table is hovered or focused. */
export function useDeferredRows<T>(rows: readonly T[], keyOf: (row: T) => string, enabled: boolean) {
  const [firstKey, setFirstKey] = useState<string | null>(null)
  const hovered = useRef(false)
  const focused = useRef(false)
  const stable = useMemo(
    () => (enabled ? hideNewRows(rows, keyOf, firstKey) : { shown: rows, waiting: 0 }),
    [enabled, rows, keyOf, firstKey],
  )
  const first = stable.shown[0]
  const hold = () => setFirstKey((key) => key ?? (first === undefined ? null : keyOf(first)))
  const releaseIfIdle = () => {
    if (!hovered.current && !focused.current) setFirstKey(null)
  }
  const watch = enabled
    ? {
        onPointerEnter: () => {
          hovered.current = true
          hold()
        },
        onPointerLeave: () => {
          hovered.current = false
          releaseIfIdle()
        },
        onFocus: () => {
          focused.current = true
          hold()
        },
        onBlur: () => {
          focused.current = false
          releaseIfIdle()
        },
      }
    : {}
  const release = () => {
    const newest = rows[0]
    setFirstKey(hovered.current && newest !== undefined ? keyOf(newest) : null)
  }
  return { ...stable, release, watch }
}

/** Freezes the row order while the table is hovered or focused. Changing `list` resets it, and null disables it. */
export function useFrozenOrder<T>(
  rows: readonly T[],
  keyOf: (row: T) => string,
  rankOf: (row: T) => number,
  list: string | null,
) {
  const [kept, setKept] = useState<{ readonly list: string; readonly rows: readonly T[] } | null>(null)
  const hovered = useRef(false)
  const focused = useRef(false)
  const frozenRows = kept !== null && kept.list === list ? kept.rows : null
  const stable = useMemo(() => freezeOrder(rows, keyOf, rankOf, frozenRows), [rows, keyOf, rankOf, frozenRows])
  if (list === null) return { ...stable, release: () => {}, watch: {} }
  const hold = () => {
    if (frozenRows === null) setKept({ list, rows })
  }
  const releaseIfIdle = () => {
    if (!hovered.current && !focused.current) setKept(null)
  }
  const watch = {
    onPointerMove: () => {
      hovered.current = true
      hold()
    },
    onPointerLeave: () => {
      hovered.current = false
      releaseIfIdle()
    },
    onFocus: () => {
      focused.current = true
      hold()
    },
    onBlur: () => {
      focused.current = false
      releaseIfIdle()
    },
  }
  return { ...stable, release: () => setKept(null), watch }
}
