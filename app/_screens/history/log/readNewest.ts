import { type ChangeLog, countAwaitingAuthors, mergeNewestPage } from './mergePages'

/** Most live updates add only a few changes. */
const FEW_CHANGES = 10

export interface PageSizes {
  readonly head: number
  readonly older: number
  readonly everyMs?: number
  /** Replaces `head` for the first request, and while that many changes take at least `spanMs`. */
  readonly quiet?: { readonly head: number; readonly spanMs: number }
}

function headSizeOf({ head, quiet }: PageSizes, items: ChangeLog['items'] = []): number {
  if (quiet === undefined) return head
  const first = items[0]
  const last = items[quiet.head - 1]
  return first && last && Date.parse(first.at) - Date.parse(last.at) < quiet.spanMs ? head : quiet.head
}

interface Refresh {
  /** Returns the log as it is now. An older page can arrive during a read. */
  readonly loaded: () => ChangeLog | undefined
  readonly read: (limit: number) => Promise<ChangeLog>
  readonly sizes: PageSizes
  /** `few` asks for a few changes first. `authors` also rereads the changes that wait for their author. */
  readonly depth: 'few' | 'head' | 'authors'
}

/** Adds the newest changes to a log. A short read can miss a change that was stored late, so a deeper one must follow. */
export async function readNewest({ loaded, read, sizes, depth }: Refresh): Promise<ChangeLog> {
  const before = loaded()
  if (before !== undefined && depth === 'few') {
    const few = await read(FEW_CHANGES)
    const countBefore = loaded()?.items.length ?? 0
    const merged = mergeNewestPage(loaded(), few)
    if (few.nextCursor === null) return few
    const uncheckedCount = (before.uncheckedCount ?? 0) + merged.items.length - countBefore
    if (merged !== few) return { ...merged, replacements: 0, uncheckedCount }
  }
  const awaitingCount = before !== undefined && depth === 'authors' ? countAwaitingAuthors(before) : 0
  const extraCount = Math.max(awaitingCount, before?.uncheckedCount ?? 0)
  const head = await read(Math.min(sizes.older, headSizeOf(sizes, before?.items) + extraCount))
  const merged = mergeNewestPage(loaded(), head)
  const isReplaced = before !== undefined && merged === head && head.nextCursor !== null
  return { ...merged, replacements: isReplaced ? (before.replacements ?? 0) + 1 : 0, uncheckedCount: undefined }
}
