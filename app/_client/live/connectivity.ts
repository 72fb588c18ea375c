'use client'

import { useSyncExternalStore } from 'react'

/**
 * Whether the server is reachable, according to requests and the live update stream. While the server is unreachable,
 * the UI marks its data as stale.
 */
export interface Connectivity {
  /** The time of the last response, or null while the server is reachable. */
  readonly asOfMs: number | null
  readonly nextTryAtMs: number | null
}

const connected: Connectivity = { asOfMs: null, nextTryAtMs: null }
let current: Connectivity = connected
let lastResponseMs = 0
let nextTryAtMs: number | null = null
const listeners = new Set<() => void>()

function change(next: Connectivity): void {
  if (next.asOfMs === current.asOfMs && next.nextTryAtMs === current.nextTryAtMs) return
  current = next
  for (const listener of listeners) listener()
}

export const connectivity = {
  markConnected(): void {
    lastResponseMs = Date.now()
    nextTryAtMs = null
    change(connected)
  },
  markLost(): void {
    change({ asOfMs: current.asOfMs ?? lastResponseMs, nextTryAtMs })
  },
  markLostIfSilent(forMs: number): void {
    if (lastResponseMs > 0 && Date.now() - lastResponseMs >= forMs) connectivity.markLost()
  },
  setNextAttempt(atMs: number): void {
    nextTryAtMs = atMs
    if (current.asOfMs !== null) change({ ...current, nextTryAtMs })
  },
} as const

export function useConnectivity(): Connectivity {
  return useSyncExternalStore(
    (listener) => {
      listeners.add(listener)
      return () => listeners.delete(listener)
    },
    () => current,
    () => connected,
  )
}
