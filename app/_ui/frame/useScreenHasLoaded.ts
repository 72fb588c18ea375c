'use client'

import { useIsFetching } from '@tanstack/react-query'
import { useEffect, useState } from 'react'

const QUIET_MS = 300
/** A live screen of a busy cluster is never quiet. */
const MAX_WAIT_MS = 2000

/** True once the first screen has its data. Less important requests wait for that, so that they do not delay it. */
export function useScreenHasLoaded(): boolean {
  const [hasLoaded, setLoaded] = useState(false)
  // Afterwards, the count stays at zero and causes no renders.
  const isQuiet = useIsFetching({ predicate: () => !hasLoaded }) === 0
  useEffect(() => {
    const timer = setTimeout(() => setLoaded(true), MAX_WAIT_MS)
    return () => clearTimeout(timer)
  }, [])
  useEffect(() => {
    if (!isQuiet) return
    const timer = setTimeout(() => setLoaded(true), QUIET_MS)
    return () => clearTimeout(timer)
  }, [isQuiet])
  return hasLoaded
}
