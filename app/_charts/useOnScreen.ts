'use client'

import { type RefObject, useEffect, useRef, useState } from 'react'

/** Whether an element is in or near the viewport. */
export function useOnScreen<T extends HTMLElement>(): readonly [RefObject<T | null>, boolean] {
  const ref = useRef<T>(null)
  const [isOnScreen, setOnScreen] = useState(false)
  useEffect(() => {
    if (ref.current === null) return
    const observer = new IntersectionObserver((entries) => setOnScreen(entries.at(-1)?.isIntersecting === true), {
      rootMargin: '100px',
    })
    observer.observe(ref.current)
    return () => observer.disconnect()
  }, [])
  return [ref, isOnScreen]
}
