'use client'

import { useMemo, useRef, useState } from 'react'
import { holdBack, holdPlaces } from './table'

/** These hooks keep a live table still while the user points at it. The logic is in table.ts. */

/** Hides new rows while the table is hovered or focused. */
export function useHeld<T>(rows: readonly T[], keyOf: (row: T) => string, on: boolean) {
  const [firstKey, setFirstKey] = useState<string | null>(null)
  const pointed = useRef(false)
  const focused = useRef(false)
  const held = useMemo(
    () => (on ? holdBack(rows, keyOf, firstKey) : { shown: rows, waiting: 0 }),
    [on, rows, keyOf, firstKey],
  )
  const first = held.shown[0]
  const hold = () => setFirstKey((key) => key ?? (first === undefined ? null : keyOf(first)))
  const letGo = () => {
    if (!pointed.current && !focused.current) setFirstKey(null)
  }
  const watch = on
    ? {
        onPointerEnter: () => {
          pointed.current = true
          hold()
        },
        onPointerLeave: () => {
          pointed.current = false
          letGo()
        },
        onFocus: () => {
          focused.current = true
          hold()
        },
        onBlur: () => {
          focused.current = false
          letGo()
        },
      }
    : {}
  const release = () => {
    const newest = rows[0]
    setFirstKey(pointed.current && newest !== undefined ? keyOf(newest) : null)
  }
  return { ...held, release, watch }
}

/**
 * Freezes the row order while the table is hovered or focused. A different `list` releases it, and null disables it.
 */
export function usePlaces<T>(
  rows: readonly T[],
  keyOf: (row: T) => string,
  rankOf: (row: T) => number,
  list: string | null,
) {
  const [kept, setKept] = useState<{ readonly list: string; readonly rows: readonly T[] } | null>(null)
  const pointed = useRef(false)
  const focused = useRef(false)
  const places = kept !== null && kept.list === list ? kept.rows : null
  const held = useMemo(() => holdPlaces(rows, keyOf, rankOf, places), [rows, keyOf, rankOf, places])
  if (list === null) return { ...held, release: () => {}, watch: {} }
  const hold = () => {
    if (places === null) setKept({ list, rows })
  }
  const letGo = () => {
    if (!pointed.current && !focused.current) setKept(null)
  }
  const watch = {
    onPointerMove: () => {
      pointed.current = true
      hold()
    },
    onPointerLeave: () => {
      pointed.current = false
      letGo()
    },
    onFocus: () => {
      focused.current = true
      hold()
    },
    onBlur: () => {
      focused.current = false
      letGo()
    },
  }
  return { ...held, release: () => setKept(null), watch }
}
