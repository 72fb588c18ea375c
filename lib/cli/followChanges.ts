import type { Change, ResponseOf } from '../contract'
import { systemClock } from '../core/clock'
import { isTransient } from '../core/errors'
import { createBackoff } from '../core/time/backoff'
import type { Parameters, Source } from './source/source'

type Filter = Omit<Parameters<'changes'>, 'order' | 'epoch' | 'to' | 'fromRevision' | 'toRevision'> & {
  readonly cluster: string
}

const authorPollMs = 500

export const requestFeed = (source: Source, { cluster, ...body }: Filter) =>
  source.request('changeFeed', { cluster, body: JSON.stringify(body) })

/**
 * Yields the changes of the feed's `first` page and of all later ones exactly once, even across disconnections and
 * restarts. A notification only triggers the next request.
 */
export async function* followChanges(
  source: Source,
  filter: Filter,
  first: ResponseOf<'changeFeed'>,
  signal: AbortSignal,
): AsyncGenerator<readonly Change[]> {
  let page = first
  if (page.items.length > 0) yield page.items
  for await (const notification of source.notifications(filter.cluster, signal)) {
    if (notification !== null && notification.topic !== 'changes') continue
    do {
      // No notification announces an author.
      if (!page.more && page.waiting > 0) await systemClock.sleep(authorPollMs, signal)
      const next = await withRetries(() => requestFeed(source, { ...filter, cursor: page.cursor }), signal)
      if (next === null) return
      page = next
      if (page.items.length > 0) yield page.items
    } while (page.more || page.waiting > 0)
  }
}

/** Retries transient errors, such as during a server restart. Returns null if the signal aborts. */
async function withRetries<T>(request: () => Promise<T>, signal: AbortSignal): Promise<T | null> {
  const backoff = createBackoff({ firstMs: 250, limitMs: 5_000 })
  while (!signal.aborted) {
    try {
      return await request()
    } catch (error) {
      if (!signal.aborted && !isTransient(error)) throw error
      await systemClock.sleep(backoff.next(), signal)
    }
  }
  return null
}
