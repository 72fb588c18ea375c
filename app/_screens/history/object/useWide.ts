'use client'

import { useSyncExternalStore } from 'react'

const query = '(min-width: 1100px)'

function subscribe(listener: () => void): () => void {
  const media = window.matchMedia(query)
  media.addEventListener('change', listener)
  return () => media.removeEventListener('change', listener)
}

/** Whether the viewport fits two columns of code. Server rendering assumes that it does, as is true for most users. */
export function useWide(): boolean {
  return useSyncExternalStore(
    subscribe,
    () => window.matchMedia(query).matches,
    () => true,
  )
}
