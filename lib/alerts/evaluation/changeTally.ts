import { badRequest } from '../../core/errors'
import { firstIndex } from '../../core/firstIndex'
import { groupBy } from '../../core/groupBy'
import type { FedChange } from '../../history/changes/feed/readFeed'
import { detailsOf } from './changeLabels'
import { type Details, type Labels, labelsKey, type Measured } from './measured'

/** `ChangeTally` counts changes in a sliding window. */

/** The most changes that a selector may match in its window. Each one stays in memory until it leaves the window. */
export const tallyLimit = 200_000

export interface TallyOptions {
  readonly groupOf: (change: FedChange, author: string) => Labels
  readonly windowMs: number
  /** If true, an empty window gives the value 0 without labels instead of no series. */
  readonly zeroIfEmpty: boolean
}

interface Entry {
  readonly atMs: number
  readonly group: string
  readonly labels: Labels
  readonly details: Details
  readonly changes: number
}

/** The `author` label of the series that counts the changes without a single known author. */
export const unknownAuthor = 'unknown'

/** All uncertain changes share one series, so that a stopped audit log cannot cause an alert for each change. */
export const seriesOf = (
  { groupOf, zeroIfEmpty }: TallyOptions,
  change: FedChange,
  { author = '' }: Details,
): Labels => (change.isUncertain && !zeroIfEmpty ? { author: unknownAuthor } : groupOf(change, author))

export class ChangeTally {
  readonly #options: TallyOptions
  #entries: Entry[] = []
  /** Entries before `#first` have left the window. Entries from `#next` on have not entered it yet. */
  #first = 0
  #next = 0
  /** The changes in the entries from `#first` on. */
  #held = 0
  /** The time of the last change that exceeded the limit. The counts are incomplete until it leaves the window. */
  #droppedMs = Number.NEGATIVE_INFINITY
  readonly #counts = new Map<string, { readonly labels: Labels; count: number; readonly newest: Entry }>()

  constructor(options: TallyOptions) {
    this.#options = options
  }

  /** A late change is put at the place of its own time. */
  add(change: FedChange): void {
    const details = detailsOf(change)
    this.addCount({ atMs: change.atMs, labels: seriesOf(this.#options, change, details), changes: 1 }, details)
  }

  addCount({ atMs, labels, changes }: Pick<Entry, 'atMs' | 'labels' | 'changes'>, details: Details = {}): void {
    if (this.#held + changes > tallyLimit) {
      this.#droppedMs = Math.max(this.#droppedMs, atMs)
      return
    }
    this.#held += changes
    const entry = { atMs, group: labelsKey(labels), labels, details, changes }
    const place = firstIndex(this.#first, this.#entries.length, (at) => (this.#entries[at]?.atMs ?? 0) > atMs)
    this.#entries.splice(place, 0, entry)
    if (place < this.#next) this.#enter(entry)
  }

  /** Whether the series of a change depends on its author. */
  groupsByAuthor(change: FedChange): boolean {
    return seriesOf(this.#options, change, { author: unknownAuthor }).author !== undefined
  }

  /** Takes changes out by their IDs, and counts the others again. Returns the times at which they were counted. */
  remove(changeIds: ReadonlySet<string>): ReadonlyMap<string | undefined, number> {
    if (changeIds.size === 0) return new Map()
    const isKept = ({ details: { changeId = '' } }: Entry) => !changeIds.has(changeId)
    const removed = this.#entries.filter((entry) => !isKept(entry))
    const entered = this.#entries.slice(this.#first, this.#next).filter(isKept)
    this.#entries = entered.concat(this.#entries.slice(this.#next).filter(isKept))
    this.#held = this.#entries.reduce((sum, { changes }) => sum + changes, 0)
    this.#first = 0
    this.#next = 0
    this.#counts.clear()
    for (const entry of entered) this.#enter(entry)
    return new Map(removed.map(({ details, atMs }) => [details.changeId, atMs]))
  }

  #enter(entry: Entry): void {
    const { group, labels, atMs, changes } = entry
    const { count = 0, newest = entry } = this.#counts.get(group) ?? {}
    this.#counts.set(group, { labels, count: count + changes, newest: newest.atMs > atMs ? newest : entry })
    this.#next++
  }

  /** Returns the counts at `nowMs`, which must not decrease. Throws BAD_REQUEST if too many changes match. */
  at(nowMs: number): readonly Measured[] {
    this.#advance(nowMs)
    if (this.#droppedMs > nowMs - this.#options.windowMs) {
      throw badRequest(
        'measure',
        `More than ${tallyLimit} changes match within the window. Add a filter or shorten the window.`,
      )
    }
    let byGroup: ReadonlyMap<string, Entry[]> | undefined
    const found = [...this.#counts].map(([group, { labels, count, newest }]): Measured => {
      const counted: Measured['counted'] = (limit) => {
        byGroup ??= groupBy(this.#entries.slice(this.#first, this.#next), (entry) => entry.group)
        const entries = byGroup.get(group) ?? []
        const latest = entries
          .slice(-limit)
          .flatMap(({ details: { changeId }, atMs }) => (changeId === undefined ? [] : [[changeId, atMs] as const]))
        return { sinceMs: entries[0]?.atMs ?? nowMs, latest }
      }
      return { labels, value: count, details: newest.details, counted }
    })
    return found.length === 0 && this.#options.zeroIfEmpty ? [{ labels: {}, value: 0 }] : found
  }

  #advance(nowMs: number): void {
    for (let entry = this.#entries[this.#next]; entry !== undefined && entry.atMs <= nowMs;) {
      this.#enter(entry)
      entry = this.#entries[this.#next]
    }
    const windowStartMs = nowMs - this.#options.windowMs
    for (let entry = this.#entries[this.#first]; entry !== undefined && entry.atMs <= windowStartMs;) {
      if (this.#first >= this.#next) break
      const known = this.#counts.get(entry.group)
      if (known !== undefined) known.count -= entry.changes
      if (known?.count === 0) this.#counts.delete(entry.group)
      this.#held -= entry.changes
      entry = this.#entries[++this.#first]
    }
    if (this.#first > 1_000 && this.#first * 2 > this.#entries.length) {
      this.#entries.splice(0, this.#first)
      this.#next -= this.#first
      this.#first = 0
    }
  }
}
