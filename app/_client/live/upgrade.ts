'use client'

import { useSyncExternalStore } from 'react'

let isOutdated = false
const listeners = new Set<() => void>()

/** Compares the build of a response with the one that rendered the page. */
export function observeBuild(build: string): void {
  if (isOutdated || build === document.documentElement.dataset.build) return
  isOutdated = true
  for (const listener of listeners) listener()
}

function subscribe(listener: () => void) {
  listeners.add(listener)
  return () => listeners.delete(listener)
}

/** True once the server runs another build. It may no longer have the scripts that this page has yet to load. */
export const useIsOutdated = (): boolean =>
  useSyncExternalStore(
    subscribe,
    () => isOutdated,
    () => false,
  )
