'use client'

import { type ReactNode, useDeferredValue } from 'react'

/**
 * Renders secondary content, such as what is below the fold, after the first paint, so that it does not delay the rest.
 */
export function Deferred({ children }: { children: ReactNode }) {
  return useDeferredValue(true, false) ? children : null
}
