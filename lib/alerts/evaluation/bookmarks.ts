import { z } from 'zod'
import { type FeedCursor, feedCursor } from '../../query/changes/feed/feedCursor'

const bookmark = z.object({
  /** Changes from before this time were made before the rule came into use. */
  sinceMs: z.number(),
  cursor: feedCursor,
})
export type Bookmark = z.infer<typeof bookmark>
const storedBookmarks = z.record(z.string(), bookmark).catch({})

/**
 * How far each tally that counts late changes has read. A bookmark moves only with a counted change, so an idle cluster
 * causes no writes. After a restart, the changes after it are those that were never reported.
 */
export class Bookmarks {
  #stored: Readonly<Record<string, Bookmark>> = {}
  #current = this.#stored

  restore(document: unknown): void {
    this.#stored = storedBookmarks.parse(document)
    this.#current = this.#stored
  }

  of(id: string): Bookmark | undefined {
    return this.#current[id]
  }

  move(id: string, cursor: FeedCursor, sinceMs: number): void {
    this.#current = { ...this.#current, [id]: { sinceMs: this.of(id)?.sinceMs ?? sinceMs, cursor } }
  }

  /** A rule that is switched on again must not report what happened while it was off. */
  keepOnly(ids: readonly string[]): void {
    const kept = Object.entries(this.#current).filter(([id]) => ids.includes(id))
    if (kept.length < Object.keys(this.#current).length) this.#current = Object.fromEntries(kept)
  }

  /** Returns the document to store with the alerts, or null if it is unchanged. */
  unstored(): { readonly document: unknown; stored(): void } | null {
    const document = this.#current
    if (document === this.#stored) return null
    return {
      document,
      stored: () => {
        this.#stored = document
      },
    }
  }
}
