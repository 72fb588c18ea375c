'use client'

import { useEffect } from 'react'
import { probeServer } from './api'
import { problemMessage } from './apiProblem'
import { useConnectivity } from './live/connectivity'
import { useIsOutdated } from './live/upgrade'

interface PageFailure {
  readonly title: string
  readonly detail?: string
  /** The label of the button that reloads the page. */
  readonly action: string
}

/** Explains why a page failed to load or render. */
export function usePageFailure(error: unknown): PageFailure {
  const { asOfMs, needsSignIn } = useConnectivity()
  const isOutdated = useIsOutdated()
  // A script that fails to load gives no cause, and a paused page sends no request that would reveal one.
  useEffect(() => void probeServer(), [])
  if (needsSignIn) return { title: 'Sign in to open this page', action: 'Sign in' }
  if (asOfMs !== null) return { title: 'This page cannot open until etcdscope responds again', action: 'Try again' }
  if (isOutdated) return { title: 'Reload to open this page in the updated etcdscope', action: 'Reload' }
  return { title: 'This page failed', detail: problemMessage(error), action: 'Try again' }
}
