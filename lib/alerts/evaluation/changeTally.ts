import type { Change, ChangeSelector } from '../../contract'
import { isApplicationResource } from '../../core/cluster/resourceLabel'
import { badRequest } from '../../core/errors'
import { authorOf } from '../../format/author'
import type { ChangeRow } from '../../store'
import type { AuthorJudge } from './changeAuthors'
import { type Labels, labelsKey, type Measured } from './measured'

/**
 * `ChangeTally` counts the changes that match one selector in a sliding window. Changes must be added in history order.
 * Changes that were reconstructed after a gap are not counted, because they were not written at their recorded time.
 */

/** The most changes that a selector may match in its window. Each one stays in memory until it leaves the window. */
export const tallyLimit = 200_000

export interface TallyOptions {
  readonly matches: (change: ChangeRow) => boolean
  /** A second test that reads the change's values. It only runs for changes that `matches` accepts. */
  readonly inspect?: (change: ChangeRow) => Promise<boolean>
  /** If set, a change is counted only after {@link ChangeTally.settle} has looked for its author. */
  readonly judge?: AuthorJudge
  readonly groupOf: (change: ChangeRow, author: string) => Labels
  readonly windowMs: number
  /** If true, an empty window gives the value 0 without labels instead of no series. */
  readonly zeroIfEmpty: boolean
}

interface Entry {
  readonly atMs: number
  readonly group: string
  readonly labels: Labels
  readonly details: Labels
}

interface Waiting {
  readonly change: ChangeRow
  readonly isLate: boolean
}

interface Authorship {
  readonly by: Change['by']
  readonly isUncertain: boolean
}

/** The `author` label of the series that counts the changes without a single known author. */
export const unknownAuthor = 'unknown'

export class ChangeTally {
  readonly #options: TallyOptions
  #waiting: Waiting[] = []
  readonly #entries: Entry[] = []
  /** Entries before `#first` have left the window. Entries from `#next` on have not entered it yet. */
  #first = 0
  #next = 0
  /** The time of the last change that exceeded the limit. The counts are incomplete until it leaves the window. */
  #droppedMs = Number.NEGATIVE_INFINITY
  readonly #counts = new Map<string, { readonly labels: Labels; count: number; details: Labels }>()

  constructor(options: TallyOptions) {
    this.#options = options
  }

  async add(change: ChangeRow): Promise<void> {
    if (change.origin !== 'watch' || !this.#options.matches(change)) return
    if (this.#options.inspect !== undefined && !(await this.#options.inspect(change))) return
    if (this.#entries.length - this.#first + this.#waiting.length >= tallyLimit) this.#droppedMs = change.atMs
    else if (this.#options.judge === undefined) this.#count(change, change.atMs)
    else this.#waiting.push({ change, isLate: false })
  }

  /** Counts the changes up to `nowMs` whose author is known, or has been awaited long enough. */
  async settle(nowMs: number): Promise<void> {
    const notDue = this.#waiting.findIndex(({ change }) => change.atMs > nowMs)
    const due = notDue === -1 ? this.#waiting : this.#waiting.slice(0, notDue)
    if (this.#options.judge === undefined || due.length === 0) return
    const verdicts = await this.#options.judge(
      due.map(({ change }) => change),
      nowMs,
    )
    const left: Waiting[] = []
    for (const [at, { change, isLate }] of due.entries()) {
      const verdict = verdicts[at]
      if (verdict?.kind === 'waiting') left.push({ change, isLate: true })
      // The window of a late change starts now. Otherwise, it could end before the change is counted.
      else if (verdict?.kind === 'counted') this.#count(change, isLate ? nowMs : change.atMs, verdict)
    }
    this.#waiting = left.concat(this.#waiting.slice(due.length))
  }

  #count(change: ChangeRow, atMs: number, { by, isUncertain }: Authorship = { by: undefined, isUncertain: false }) {
    const details = detailsOf(change, by, isUncertain)
    // All uncertain changes share one series, so that a stopped audit log cannot cause a message for each change.
    const isOwnSeries = isUncertain && !this.#options.zeroIfEmpty
    const labels = isOwnSeries ? { author: unknownAuthor } : this.#options.groupOf(change, details.author ?? '')
    this.#entries.push({ atMs, group: labelsKey(labels), labels, details })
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
    const found = [...this.#counts.values()].map(({ labels, count, details }) => ({ labels, value: count, details }))
    return found.length === 0 && this.#options.zeroIfEmpty ? [{ labels: {}, value: 0 }] : found
  }

  #advance(nowMs: number): void {
    for (let entry = this.#entries[this.#next]; entry !== undefined && entry.atMs <= nowMs; ) {
      const known = this.#counts.get(entry.group)
      if (known === undefined) {
        this.#counts.set(entry.group, { labels: entry.labels, count: 1, details: entry.details })
      } else {
        known.count += 1
        known.details = entry.details
      }
      entry = this.#entries[++this.#next]
    }
    const windowStartMs = nowMs - this.#options.windowMs
    for (let entry = this.#entries[this.#first]; entry !== undefined && entry.atMs <= windowStartMs; ) {
      if (this.#first >= this.#next) break
      const known = this.#counts.get(entry.group)
      if (known !== undefined && --known.count === 0) this.#counts.delete(entry.group)
      entry = this.#entries[++this.#first]
    }
    if (this.#first > 1_000 && this.#first * 2 > this.#entries.length) {
      this.#entries.splice(0, this.#first)
      this.#next -= this.#first
      this.#first = 0
    }
  }
}

/** Describes a change for alert templates. A group uses the details of its newest change. */
function detailsOf(change: ChangeRow, by: Change['by'], isUncertain: boolean): Labels {
  const { resource, namespace, name, manager, op, summary } = change
  const known = {
    resource,
    namespace,
    name,
    manager: manager ?? 'an unknown manager',
    op,
    summary,
    revision: String(change.revision),
    author: by === undefined ? ((isUncertain ? null : manager) ?? 'an unknown author') : authorOf(by),
    changeId: `e${change.epoch}-${change.revision}${change.ordinal === 0 ? '' : `.${change.ordinal}`}`,
  }
  const details: Record<string, string> = { key: textDecoder.decode(change.key) }
  for (const [label, value] of Object.entries(known)) if (value !== null) details[label] = value
  return details
}

const textDecoder = new TextDecoder()

/** Compiles a rule's selector to a predicate. `changedPath` tests `path` separately, because it needs the values. */
export function compileSelector(where: ChangeSelector): (change: ChangeRow) => boolean {
  const within = (list: readonly string[] | undefined, value: string | null) =>
    list === undefined || (value !== null && list.includes(value))
  const prefix = where.prefix === undefined ? null : Buffer.from(where.prefix)
  const paths = where.resources?.filter((resource) => !isApplicationResource(resource)) ?? []
  const isUnderPath = ({ key, resource }: ChangeRow) =>
    isApplicationResource(resource) && paths.some((path) => textDecoder.decode(key).startsWith(`${path}/`))
  const text = where.text?.toLowerCase()
  return (change) =>
    (within(where.resources, change.resource) || isUnderPath(change)) &&
    within(where.namespaces, change.namespace) &&
    within(where.managers, change.manager) &&
    !(change.manager !== null && where.notManagers?.includes(change.manager)) &&
    within(where.ops, change.op) &&
    within(where.significances, change.significance) &&
    (where.name === undefined || change.name === where.name) &&
    (prefix === null || prefix.equals(change.key.subarray(0, prefix.length))) &&
    (text === undefined ||
      (change.summary ?? '').toLowerCase().includes(text) ||
      textDecoder.decode(change.key).toLowerCase().includes(text))
}

/** Returns a function that extracts the `by` labels of a change. Missing and empty labels are omitted. */
export function groupingBy(by: readonly string[]): TallyOptions['groupOf'] {
  return (change, author) => {
    const { resource, namespace, name, manager } = change
    const all: Record<string, string | null> = {
      resource,
      namespace,
      name,
      manager,
      author,
      revision: String(change.revision),
    }
    const labels: Record<string, string> = {}
    for (const label of by) {
      const value = label === 'key' ? textDecoder.decode(change.key) : all[label]
      if (value != null && value !== '') labels[label] = value
    }
    return labels
  }
}
