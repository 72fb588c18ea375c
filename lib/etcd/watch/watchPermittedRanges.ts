import { AppError } from '../../core/errors'
import { linkedAbort } from '../../core/time/linkedAbort'
import { withMember } from '../connection/memberConnection'
import { rangesOf, wholeKeyspace } from '../reads/keyRanges'
import { mergeWatches } from './mergeWatches'
import type { WatchItem } from './watchItem'
import { type WatchKeyspaceOptions, watchKeyspace } from './watchSession'

/**
 * Watches the whole keyspace if the etcd user may read it. Such a watch sees every revision, so it can detect a lost
 * event. Otherwise watches each included prefix separately.
 */
export async function* watchPermittedRanges(options: WatchKeyspaceOptions): AsyncGenerator<WatchItem> {
  const ranges = rangesOf(options.settings)
  if (ranges[0] === wholeKeyspace || (await mayReadAll(options))) return yield* watchKeyspace(options)
  const ended = linkedAbort(options.signal)
  const { signal } = ended
  const watches = ranges.map((range) => watchKeyspace({ ...options, range, signal }))
  try {
    yield* mergeWatches(watches, options.afterRevision)
  } finally {
    ended.abort()
    await Promise.allSettled(watches.map((watch) => watch.return()))
  }
}

async function mayReadAll({ settings, endpoints, clock, signal }: WatchKeyspaceOptions): Promise<boolean> {
  const [endpoint = ''] = endpoints?.() ?? settings.endpoints
  const request = { ...wholeKeyspace, limit: 1n, keysOnly: true }
  try {
    await withMember(endpoint, settings, clock, (connection) => connection.range(request, { signal }))
    return true
  } catch (error) {
    if (error instanceof AppError && error.code === 'PERMISSION_DENIED') return false
    throw error
  }
}
