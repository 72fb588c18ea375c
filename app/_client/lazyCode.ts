'use client'

import { useEffect, useState, useSyncExternalStore } from 'react'

/** Code that is downloaded when it is first needed. */
export class LazyCode<T> {
  readonly #download: () => Promise<T>
  /** Undefined until the code has loaded. */
  value: T | undefined

  constructor(download: () => Promise<T>) {
    this.#download = download
  }

  async load(): Promise<void> {
    this.value ??= await this.#download()
  }

  /** Returns whether the code has loaded. `useLazyCode` reports a failure if the code is needed. */
  preload(): Promise<boolean> {
    return this.load().then(
      () => true,
      () => false,
    )
  }
}

const subscribeToNothing = () => () => undefined

/**
 * Returns the code once it has loaded, and throws if it cannot be loaded. It avoids Suspense, because Suspense delays
 * content by about 300 ms after a fallback.
 */
export function useLazyCode<T>(code: LazyCode<T>): T | undefined {
  const [, setLoaded] = useState<LazyCode<T> | null>(null)
  const [failure, setFailure] = useState<{ readonly error: unknown } | null>(null)
  // The server renders none of this code. To match its HTML, code that has already loaded is used only after hydration.
  const value = useSyncExternalStore(
    subscribeToNothing,
    () => code.value,
    () => undefined,
  )
  const isMissing = value === undefined
  useEffect(() => {
    if (!isMissing) return
    code.load().then(
      () => setLoaded(code),
      (error: unknown) => setFailure({ error }),
    )
  }, [code, isMissing])
  if (failure !== null) throw failure.error
  return value
}
