import { z } from 'zod'
import { timeOf } from '../../core/time/instant'

/** One change that a rule announces. It has no text about the change, which a message reads from the history. */
export const changeRecord = z.object({
  id: z.string(),
  /** Its position among the changes of its alert, from 1. */
  number: z.number(),
  atMs: z.number(),
  atSource: z.string(),
  author: z.string(),
  /** Set for a grant: a change that `RBACWidened` would report, whichever rule has found it. */
  widensAccess: z.literal(true).optional(),
  /** The labels that an alert of its own would have. They are set beyond the limit of series, or for an unknown author. */
  labels: z.record(z.string(), z.string()).optional(),
})
export type ChangeRecord = z.infer<typeof changeRecord>

/** The changes that the alert of a burst counts, so that a channel can leave out the silenced ones. */
export interface BurstChanges {
  /** The time of the oldest one. */
  readonly sinceMs: number
  /** The newest ones, oldest first. */
  readonly latest: readonly (readonly [id: string, atMs: number])[]
}

/** An alert keeps the records of this many changes, and a message describes as many of them. */
export const maxRecentChanges = 20

/** The public annotations of an alert that announces these changes. */
export function changeAnnotations(recent: readonly ChangeRecord[], isCounted: boolean): Record<string, string> {
  const newest = recent.at(-1)
  if (newest === undefined) return {}
  return {
    change_id: newest.id,
    change_at: timeOf(newest.atMs),
    change_at_source: newest.atSource,
    change_author: newest.author,
    ...(isCounted && { change_ids: recent.map(({ id }) => id).join(' '), change_count: String(newest.number) }),
  }
}

/** Matches the annotations that the alert engine sets itself. The others are filled from a rule's templates. */
export const engineAnnotation = /^(change_(ids?|at|at_source|author|count)|end_reason|run|reminders)$/
