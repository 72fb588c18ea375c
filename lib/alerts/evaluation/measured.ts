import type { BurstChanges, ChangeRecord, Quote } from '../../contract'
import type { OwnText } from '../../core/text/recordedText'

/** Evaluation results are labelled values, like Prometheus instant vectors. */

export type Labels = Readonly<Record<string, OwnText>>

/** These details are also read by the engine, so they are never quotes. */
type PlainDetail =
  | 'shownMember'
  | 'shownTo'
  | 'toId'
  | 'fromId'
  | 'ownerId'
  | 'member_id'
  | 'key'
  | 'resource'
  | 'namespace'
  | 'op'
  | 'manager'
  | 'author'
  | 'changeId'
  | 'problem'
  | 'run'
  | 'reminders'
  | 'term'

/** Extra labels for templates, such as the newest term. They can change without changing the series' identity. */
export type Details = Readonly<Record<string, OwnText | Quote> & Partial<Record<PlainDetail, OwnText>>>

export interface Measured {
  /** The labels that identify the series. They do not include the metric name. */
  readonly labels: Labels
  /** NaN if the series exists but has no observation in the window. */
  readonly value: number
  readonly details?: Details
  readonly changes?: AnnouncedChanges | undefined
  /** For a count of changes, returns up to `limit` of them. Call it before the tally advances. */
  readonly counted?: (limit: number) => BurstChanges
}

/** What a series that announces changes remembers of them. */
export interface AnnouncedChanges {
  /** Oldest first. */
  readonly recent: readonly ChangeRecord[]
  /** If the rule counts, how many changes it found in each part of its window. */
  readonly counts?: readonly (readonly [atMs: number, count: number])[]
  /** The ID of the last change that was counted before the rule had a feed. The feed can deliver those again. */
  readonly talliedThrough?: string
}

const keys = new WeakMap<Labels, string>()

/** Returns a canonical key for a label set, independent of the order of the labels. */
export function labelsKey(labels: Labels): string {
  const cached = keys.get(labels)
  if (cached !== undefined) return cached
  const names = Object.keys(labels).sort()
  const key = JSON.stringify(names.map((name) => [name, labels[name]]))
  keys.set(labels, key)
  return key
}
