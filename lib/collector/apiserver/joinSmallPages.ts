import type { Clock } from '../../core/clock'
import type { KeyEvent } from '../../etcd'
import type { KeySpan } from '../../store'
import type { ResyncPage } from '../ingest/storePage'
import type { ResourcePage } from './apiPages'

/** A page that reaches one of these limits is passed on. The backfill is throttled only between pages. */
const joinLimits = { objects: 200, bytes: 512 * 1024, spans: 32, waitMs: 1_000 }

/**
 * Most resources have few objects or none, and storing a page takes about ten round trips to PostgreSQL. A joined page
 * lists the spans of its parts, because the keys between them were not read and must not count as deleted.
 */
export async function* joinSmallPages(
  pages: AsyncIterable<ResourcePage>,
  isUrgent: () => boolean,
  clock: Pick<Clock, 'nowMs'>,
): AsyncGenerator<ResyncPage> {
  const parts: ResourcePage[] = []
  let startedMs = clock.nowMs()
  for await (const page of pages) {
    parts.push(page)
    if (!isUrgent() && !isFull(parts) && clock.nowMs() - startedMs < joinLimits.waitMs) continue
    yield* joined(parts.splice(0))
    startedMs = clock.nowMs()
  }
  yield* joined(parts)
}

const objectsOf = (parts: readonly ResourcePage[]): KeyEvent[] => parts.flatMap(({ kvs }) => kvs)

function isFull(parts: readonly ResourcePage[]): boolean {
  const objects = objectsOf(parts)
  const bytes = objects.reduce((sum, { value }) => sum + value.length, 0)
  return parts.length >= joinLimits.spans || objects.length >= joinLimits.objects || bytes >= joinLimits.bytes
}

function joined(parts: readonly ResourcePage[]): ResyncPage[] {
  const last = parts.at(-1)
  if (last === undefined) return []
  const earlierSpans = parts.slice(0, -1).map(({ fromKey, nextKey }): KeySpan => ({ fromKey, toKey: nextKey }))
  return [{ kvs: objectsOf(parts), fromKey: last.fromKey, nextKey: last.nextKey, earlierSpans }]
}
