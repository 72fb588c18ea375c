import type { ResyncPage } from '../ingest/storePage'
import type { SessionItem } from './recorder'
import type { RecordSource } from './recordSource'

/** Drops keys that are excluded from recording, before they are decoded. The cursor still advances past them. */
export function scopedSource(source: RecordSource, isRecorded: (key: Uint8Array) => boolean): RecordSource {
  const keep = ({ key }: { readonly key: Uint8Array }) => isRecorded(key)
  async function* pagesOf(pages: AsyncIterable<ResyncPage>): AsyncGenerator<ResyncPage> {
    for await (const page of pages) yield { ...page, kvs: page.kvs.filter(keep) }
  }
  return {
    async contact(signal) {
      const contact = await source.contact(signal)
      const { keysAt } = contact
      return {
        ...contact,
        ...(keysAt && { keysAt: (cursor) => pagesOf(keysAt(cursor)) }),
        async missed(cursor) {
          const state = await contact.missed(cursor)
          return state && { ...state, pages: pagesOf(state.pages) }
        },
        async *watch(cursor, until): AsyncGenerator<SessionItem> {
          for await (const item of contact.watch(cursor, until)) {
            yield 'events' in item ? { ...item, events: item.events.filter(keep) } : item
          }
        },
      }
    },
  }
}
