'use client'

import { useEffect, useRef, useState } from 'react'
import { request } from '@/app/_client/api'
import type { VerifyResponse } from '@/lib/contract'

type State =
  | { readonly state: 'idle' }
  | { readonly state: 'running'; readonly elapsedMs: number }
  | { readonly state: 'failed'; readonly error: unknown }
  | { readonly state: 'done'; readonly result: VerifyResponse; readonly head: string }

interface VerifyParams {
  readonly head: string
  readonly from: string
}

export type Verification = State & {
  /** `head` is a previously saved head hash, or empty. `from` is the start of the range to check for gaps. */
  readonly start: (params: VerifyParams) => void
  readonly cancel: () => void
}

const TICK_MS = 500

/** Runs one verification at a time. Leaving the page cancels it, on the server too. */
export function useVerification(cluster: string): Verification {
  const [state, setState] = useState<State>({ state: 'idle' })
  const running = useRef<AbortController | null>(null)
  useEffect(() => () => running.current?.abort(), [])
  const isRunning = state.state === 'running'
  useEffect(() => {
    if (!isRunning) return
    const startedMs = performance.now()
    const timer = setInterval(
      () =>
        setState((now) =>
          now.state === 'running' ? { state: 'running', elapsedMs: performance.now() - startedMs } : now,
        ),
      TICK_MS,
    )
    return () => clearInterval(timer)
  }, [isRunning])

  const cancel = () => {
    running.current?.abort()
    setState({ state: 'idle' })
  }
  const start = ({ head, from }: VerifyParams) => {
    running.current?.abort()
    const controller = new AbortController()
    running.current = controller
    setState({ state: 'running', elapsedMs: 0 })
    const settle = (next: State) => {
      if (!controller.signal.aborted) setState(next)
    }
    request('verify', { cluster, head, from }, controller.signal).then(
      (result) => settle({ state: 'done', result, head }),
      (error: unknown) => settle({ state: 'failed', error }),
    )
  }
  return { ...state, start, cancel }
}
