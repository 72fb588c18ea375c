'use client'

import { useState } from 'react'

/**
 * Returns the previous object while the value is deeply equal, so that a refetch does not redraw every chart. It
 * compares JSON, so use it only for small plain data.
 */
export function useStableValue<T>(value: T): T {
  const text = JSON.stringify(value)
  const [kept, keep] = useState({ text, value })
  if (kept.text === text) return kept.value
  keep({ text, value })
  return value
}
