'use client'

import { useEffect } from 'react'
import { useMayUnseal } from './session'
import { useAction } from './write'

export interface Unsealing<Result> {
  readonly isAllowed: boolean
  readonly isPending: boolean
  readonly error: Error | null
  /** Undefined until it is opened. */
  readonly opened: Result | undefined
  open(onOpened?: (opened: Result) => void): void
  close(): void
}

/**
 * Makes a request that opens seals, only on a user's action. Unlike a query, it is never repeated or shared. Its result
 * is forgotten with its component, or as soon as `subject` changes.
 */
export function useUnsealing<Result>(subject: object, load: () => Promise<Result>): Unsealing<Result> {
  const id = JSON.stringify(subject)
  const { data, error, isPending, variables, mutate, reset } = useAction({
    async mutationFn({ onOpened }: { id: string; onOpened: ((opened: Result) => void) | undefined }) {
      const opened = await load()
      onOpened?.(opened)
      return opened
    },
    gcTime: 0,
  })
  const isOutdated = variables !== undefined && variables.id !== id
  useEffect(() => {
    if (isOutdated) reset()
  }, [isOutdated, reset])
  return {
    isAllowed: useMayUnseal(),
    isPending,
    error,
    opened: isOutdated ? undefined : data,
    open: (onOpened) => mutate({ id, onOpened }),
    close: reset,
  }
}
