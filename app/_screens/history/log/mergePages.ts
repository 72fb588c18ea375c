import type { Change } from '@/lib/contract'
import { rowIdOf } from '../changeId'

/** `cluster` is set in lists that span several clusters. */
export type LoggedChange = Change & { readonly cluster?: string }

/**
 * The loaded part of the change log, newest first. Recorded changes are immutable, so only the newest page is
 * refetched, and older pages are loaded once.
 */
export interface ChangeLog {
  readonly items: readonly LoggedChange[]
  /** The cursor for the next older page, or null if there is none. */
  readonly nextCursor: string | null
  readonly valuesSearchedUntil?: string | undefined
}

/** A log with more items than this is reset to its newest page, which bounds memory in a tab left open for days. */
export const MAX_ITEMS = 150_000

/** Merges a refetched newest page into the log. If they do not overlap, the page replaces the log to avoid a hole. */
export function mergeNewestPage(loaded: ChangeLog | undefined, head: ChangeLog): ChangeLog {
  const last = head.items[head.items.length - 1]
  if (loaded === undefined || last === undefined || head.nextCursor === null) return head
  const overlap = loaded.items.findIndex((item) => rowIdOf(item) === rowIdOf(last))
  if (overlap === -1 || loaded.items.length > MAX_ITEMS) return head
  const byId = new Map(loaded.items.slice(0, overlap + 1).map((item) => [rowIdOf(item), item]))
  const items = [...head.items.map((item) => byId.get(rowIdOf(item)) ?? item), ...loaded.items.slice(overlap + 1)]
  return { ...loaded, ...head, items, nextCursor: loaded.nextCursor }
}

/** Appends an older page that was fetched with the cursor `after`. Ignores it if the log's cursor has changed since. */
export function appendOlderPage(loaded: ChangeLog, after: string, page: ChangeLog): ChangeLog {
  if (loaded.nextCursor !== after) return loaded
  return { ...page, ...loaded, items: [...loaded.items, ...page.items], nextCursor: page.nextCursor }
}
