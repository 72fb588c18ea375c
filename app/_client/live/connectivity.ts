'use client'

import { useSyncExternalStore } from 'react'
import { serverNowMs } from '../serverClock'

/**
 * Whether the server is reachable, according to requests and the live update stream. While the server is unreachable,
 * the UI marks its data as stale.
 */
export interface Connectivity {
  /** The time of the last response, or null while the server is reachable. */
  readonly asOfMs: number | null
  /** By the browser's clock, which all tabs share. */
  readonly nextTryAtMs: number | null
  /** True if the server is unreachable because a proxy requires a sign-in. */
  readonly needsSignIn: boolean
}

const connected: Connectivity = { asOfMs: null, nextTryAtMs: null, needsSignIn: false }
let current: Connectivity = connected
let lastResponseMs = 0
let nextTryAtMs: number | null = null
const listeners = new Set<() => void>()

function change(next: Connectivity): void {
  if (
    next.asOfMs === current.asOfMs &&
    next.nextTryAtMs === current.nextTryAtMs &&
    next.needsSignIn === current.needsSignIn
  )
    return
  current = next
  for (const listener of listeners) listener()
}

export const connectivity = {
  current: (): Connectivity => current,
  markConnected(): void {
    lastResponseMs = serverNowMs()
    nextTryAtMs = null
    change(connected)
  },
  markLost(): void {
    change({ asOfMs: current.asOfMs ?? lastResponseMs, nextTryAtMs, needsSignIn: false })
  },
  markSignInNeeded(): void {
    change({ asOfMs: current.asOfMs ?? lastResponseMs, nextTryAtMs, needsSignIn: true })
  },
  markLostIfSilent(forMs: number): void {
    if (lastResponseMs > 0 && serverNowMs() - lastResponseMs >= forMs) connectivity.markLost()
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
