import type { ChangeSelector } from '../../contract'
import { isApplicationResource } from '../../core/cluster/resourceLabel'
import { badRequest } from '../../core/errors'
import type { ChangeRow } from '../../store'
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
  readonly groupOf: (change: ChangeRow) => Labels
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

export class ChangeTally {
  readonly #options: TallyOptions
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
    const labels = this.#options.groupOf(change)
    if (this.#entries.length - this.#first >= tallyLimit) this.#droppedMs = change.atMs
    else this.#entries.push({ atMs: change.atMs, group: labelsKey(labels), labels, details: detailsOf(change) })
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
function detailsOf(change: ChangeRow): Labels {
  const { resource, namespace, name, manager, op, summary } = change
  const known = {
    resource,
    namespace,
    name,
    manager: manager ?? 'an unknown manager',
    op,
    summary,
    revision: String(change.revision),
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
export function groupingBy(by: readonly string[]): (change: ChangeRow) => Labels {
  return (change) => {
    const { resource, namespace, name, manager } = change
    const all: Record<string, string | null> = { resource, namespace, name, manager, key: null }
    const labels: Record<string, string> = {}
    for (const label of by) {
      const value = label === 'key' ? textDecoder.decode(change.key) : all[label]
      if (value != null && value !== '') labels[label] = value
    }
    return labels
  }
}
