'use client'

import { type RefObject, useEffect, useRef, useState } from 'react'

/** The measured content width of an element in px; 0 before the first measurement. */
export function useWidth<T extends HTMLElement>(): readonly [RefObject<T | null>, number] {
  const ref = useRef<T>(null)
  const [width, setWidth] = useState(0)
  useEffect(() => {
    const element = ref.current
    if (element === null) return
    // The observer also reports the initial width. Reading it from the element would force a layout, which in WebKit
    // resizes the observed elements again if a stylesheet is loading.
    const observer = new ResizeObserver(([entry]) => setWidth(Math.round(entry?.contentRect.width ?? 0)))
    observer.observe(element)
    return () => observer.disconnect()
  }, [])
  return [ref, width]
}
