import { errorMessage } from '../../core/errors'

const cacheMs = 500

interface Reloaded<T> {
  /** The last contents that were valid. */
  readonly value: T
  /** Why the current contents cannot be used. */
  readonly error?: string
}

/**
 * Reads credential files now, and again on use, at most once per `cacheMs`. Only the first read throws. If a file is
 * later missing or half-written, the last valid value stays in place. Reading by path needs no file watcher, so symlink
 * swaps and network file systems work too.
 */
export function reloading<T>(read: () => T): () => Reloaded<T> {
  let current: Reloaded<T> = { value: read() }
  let isCached = false
  return () => {
    if (isCached) return current
    try {
      current = { value: read() }
    } catch (error) {
      current = { value: current.value, error: errorMessage(error) }
    }
    // The cache expires by timer, because a timer cannot fire between two synchronous calls. A caller that reads a
    // certificate and then its key therefore gets both from the same load.
    isCached = true
    setTimeout(() => {
      isCached = false
    }, cacheMs).unref()
    return current
  }
}
