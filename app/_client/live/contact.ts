'use client'

import { useSyncExternalStore } from 'react'

/**
 * Whether the server is reachable, according to requests and the stream. While it is not, the UI marks its data as
 * stale.
 */
export interface Contact {
  /** The time of the last response, or null while the server is reachable. */
  readonly asOfMs: number | null
  readonly nextTryAtMs: number | null
}

const there: Contact = { asOfMs: null, nextTryAtMs: null }
let now: Contact = there
let heardAtMs = 0
let nextTryAtMs: number | null = null
const watchers = new Set<() => void>()

function change(next: Contact): void {
  if (next.asOfMs === now.asOfMs && next.nextTryAtMs === now.nextTryAtMs) return
  now = next
  for (const tell of watchers) tell()
}

export const contact = {
  heard(): void {
    heardAtMs = Date.now()
    nextTryAtMs = null
    change(there)
  },
  lost(): void {
    change({ asOfMs: now.asOfMs ?? heardAtMs, nextTryAtMs })
  },
  trying(atMs: number): void {
    nextTryAtMs = atMs
    if (now.asOfMs !== null) change({ ...now, nextTryAtMs })
  },
} as const

export function useContact(): Contact {
  return useSyncExternalStore(
    (tell) => {
      watchers.add(tell)
      return () => watchers.delete(tell)
    },
    () => now,
    () => there,
  )
}
