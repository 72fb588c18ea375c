'use client'

import { createContext, type ReactNode, useContext, useState, useSyncExternalStore } from 'react'

/**
 * Holds the time of the crosshair that all charts of a screen share. It lives outside React's state, so that moving the
 * pointer re-renders only the cursor lines and legends, never a whole chart.
 */
export class CursorStore {
  #ms: number | null = null
  #owner: object | null = null
  readonly #listeners = new Set<() => void>()

  readonly get = (): number | null => this.#ms

  /** `owner` identifies the chart that the pointer or the keyboard is in. */
  readonly set = (ms: number | null, owner: object | null = null): void => {
    this.#owner = owner
    if (ms === this.#ms) return
    this.#ms = ms
    for (const listener of this.#listeners) listener()
  }

  /** Removes the crosshair, unless another chart has taken it over. */
  readonly release = (owner: object): void => {
    if (owner === this.#owner) this.set(null)
  }

  readonly subscribe = (listener: () => void): (() => void) => {
    this.#listeners.add(listener)
    return () => this.#listeners.delete(listener)
  }
}

const CursorContext = createContext(new CursorStore())

export function CursorProvider({ children }: { children: ReactNode }) {
  const [store] = useState(() => new CursorStore())
  return <CursorContext value={store}>{children}</CursorContext>
}

export function useCursorStore(): CursorStore {
  return useContext(CursorContext)
}

const serverSnapshot = () => null

/** Returns the time under the pointer, or null. The caller re-renders on every pointer move. */
export function useCursor(): number | null {
  const store = useCursorStore()
  return useSyncExternalStore(store.subscribe, store.get, serverSnapshot)
}
