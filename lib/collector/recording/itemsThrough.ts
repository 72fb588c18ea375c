import type { SessionItem } from './recorder'

/**
 * Ends a watch session at revision `last`. An etcd that runs on a restored snapshot goes on to expire leases and delete
 * their keys. Those deletions must not be recorded, because they may never have happened in the original cluster.
 */
export async function* itemsThrough(items: AsyncIterable<SessionItem>, last: bigint): AsyncGenerator<SessionItem> {
  for await (const item of items) {
    if ((item.kind !== 'events' && item.kind !== 'progress') || item.through < last) {
      yield item
      continue
    }
    if (item.kind === 'progress') yield { ...item, through: last }
    else yield { ...item, events: item.events.filter((event) => event.modRevision <= last), through: last }
    return
  }
}
