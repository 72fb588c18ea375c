'use client'

import { useEffect } from 'react'
import { drawingCode } from '@/app/_charts/drawingCode'
import { connectivity } from '@/app/_client/live/connectivity'
import { useUrlState } from '@/app/_client/useUrlState'
import { firstQueries } from '@/app/_screens/firstQueries'
import { screenCode } from '@/app/_screens/screenCode'
import type { ScreenPath } from '@/app/_screens/screenPaths'
import { useScreenHasLoaded } from './useScreenHasLoaded'

/** Safari has no `requestIdleCallback`. */
const nextIdleTime = () => new Promise((resolve) => (window.requestIdleCallback ?? setTimeout)(resolve))

async function loadMainScreens(signal: AbortSignal): Promise<void> {
  const paths = Object.keys(firstQueries) as ScreenPath[]
  for (const code of [drawingCode, ...paths.map((path) => screenCode[path])]) {
    await nextIdleTime()
    // A script that has failed to load is not requested again before a reload.
    if (signal.aborted || connectivity.current().asOfMs !== null) return
    if (!(await code.preload())) return
  }
}

/** Loads the code of the main screens after the first screen has its data, so that a click waits only for data. */
export function IdleCodeLoader() {
  const hasLoaded = useScreenHasLoaded()
  const [{ pausedAtMs }] = useUrlState()
  const isWanted = hasLoaded && pausedAtMs === null
  useEffect(() => {
    if (!isWanted) return
    const stop = new AbortController()
    void loadMainScreens(stop.signal)
    return () => stop.abort()
  }, [isWanted])
  return null
}
