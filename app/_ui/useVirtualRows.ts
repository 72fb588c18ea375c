'use client'

import { useVirtualizer, useWindowVirtualizer, type VirtualItem, type Virtualizer } from '@tanstack/react-virtual'
import { type RefObject, useLayoutEffect, useState, useSyncExternalStore } from 'react'

export const OVERSCAN = 12

interface VirtualRowsOptions {
  readonly scroller: RefObject<HTMLDivElement | null>
  readonly count: number
  readonly rowPx: number
  readonly keyOf: (index: number) => string | number
}

interface VirtualRows {
  /** The visible rows and a few around them. */
  readonly items: readonly VirtualItem[]
  readonly heightPx: number
  /** Where the first row begins, in the coordinates of `items`. */
  readonly startPx: number
  readonly measure: (row: Element | null) => void
  readonly scrollTo: (index: number) => void
}

/** The media query is created once and shared by all lists, because it is read on every scroll event. */
let narrow: MediaQueryList | undefined
const narrowMedia = () => {
  narrow ??= window.matchMedia('(max-width: 639px)')
  return narrow
}

function watchWidth(onChange: () => void): () => void {
  narrowMedia().addEventListener('change', onChange)
  return () => narrowMedia().removeEventListener('change', onChange)
}

/**
 * Renders only the visible rows. A list has its own scroll area, except on narrow screens. There it scrolls with the
 * page, because nested scrolling is awkward on phones.
 */
export function useVirtualRows({ scroller, count, rowPx, keyOf }: VirtualRowsOptions): VirtualRows {
  const isNarrow = useSyncExternalStore(
    watchWidth,
    () => narrowMedia().matches,
    () => false,
  )
  const topPx = useTop(scroller, isNarrow)
  const shared = { count, estimateSize: () => rowPx, overscan: OVERSCAN, getItemKey: keyOf }
  const own = useVirtualizer<HTMLDivElement, Element>({
    ...shared,
    enabled: !isNarrow,
    getScrollElement: () => scroller.current,
    initialRect: { width: 1000, height: 800 },
    measureElement: heightOf,
  })
  const page = useWindowVirtualizer({ ...shared, enabled: isNarrow, scrollMargin: topPx })
  const used = isNarrow ? page : own
  return {
    items: used.getVirtualItems(),
    heightPx: used.getTotalSize(),
    startPx: isNarrow ? topPx : 0,
    measure: used.measureElement,
    scrollTo: (index) => used.scrollToIndex(index, { align: 'auto' }),
  }
}

/**
 * Returns a row's height from the ResizeObserver, or else its cached or estimated height. Measuring each new row
 * directly would force a layout during scrolling. On wide screens, the estimate is nearly always right.
 */
function heightOf(row: Element, entry: ResizeObserverEntry | undefined, list: Virtualizer<HTMLDivElement, Element>) {
  const height = entry?.borderBoxSize[0]?.blockSize
  if (height !== undefined) return Math.round(height)
  const index = list.indexFromElement(row)
  return list.itemSizeCache.get(list.options.getItemKey(index)) ?? list.options.estimateSize(index)
}

/** Tracks the list's offset on the page, which changes when the content above it grows. */
function useTop(scroller: RefObject<HTMLDivElement | null>, enabled: boolean): number {
  const [topPx, setTopPx] = useState(0)
  useLayoutEffect(() => {
    const element = scroller.current
    if (!enabled || element === null) return
    const measure = () => setTopPx(Math.round(element.getBoundingClientRect().top + window.scrollY))
    measure()
    const watcher = new ResizeObserver(measure)
    watcher.observe(document.body)
    return () => watcher.disconnect()
  }, [scroller, enabled])
  return topPx
}
