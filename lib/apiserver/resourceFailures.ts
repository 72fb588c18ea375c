import { isDeepStrictEqual } from 'node:util'
import { coversResource, isUnfinishedList, type UnreadableResource } from '../contract'
import { timeOf } from '../core/time/instant'
import type { FailureCause } from './failureCause'

/** `changed` is absent unless a resource has a new failure. */
type Listener = (all: UnreadableResource[], changed: UnreadableResource | undefined) => void

/** The resources of one cluster that cannot be read. It outlives a watch session, so that a warning stays open. */
export class ResourceFailures {
  readonly #failures = new Map<string, UnreadableResource>()
  /** The resources that wait for their first list. That is no failure, so `get` leaves them out. */
  readonly #unlisted = new Map<string, UnreadableResource>()
  /** What the groups that fail discovery can have. That is no failure either, because nothing was requested. */
  #undiscovered: readonly UnreadableResource[] = []
  /** The unlisted resources that had no time in a shared read. */
  readonly #awaitingTurn = new Set<string>()
  /** The resources whose last request got no response. */
  readonly #unanswered = new Set<string>()
  readonly #onChange: Listener

  constructor(onChange: Listener) {
    this.#onChange = onChange
  }

  get(resource: string): UnreadableResource | undefined {
    return this.#failures.get(resource)
  }

  set(resource: string, cause: FailureCause, sinceMs: number): void {
    const known = this.#failures.get(resource)
    // A single timeout does not replace what the API server said, because a dead connection can have caused it.
    const isFirstTimeout = cause.reason === 'no-response' && !this.#unanswered.has(resource)
    if (cause.reason === 'no-response') this.#unanswered.add(resource)
    else this.#unanswered.delete(resource)
    if (isFirstTimeout && known !== undefined) return
    const next = { resource, ...cause, since: known?.since ?? timeOf(sinceMs) }
    if (JSON.stringify(known) === JSON.stringify(next)) return
    this.#failures.set(resource, next)
    this.#changed(resource)
  }

  clear(resource: string): void {
    this.#unanswered.delete(resource)
    if (this.#failures.delete(resource)) this.#changed(resource)
  }

  /** Continues the unfinished lists and discoveries of an earlier collector. Any other failure shows again at the next request. */
  resume(earlier: readonly UnreadableResource[]): void {
    for (const { resource, since, ...cause } of earlier) {
      if (cause.reason === 'unlisted') this.notePostponed([resource], Date.parse(since))
      else if (isUnfinishedList(cause)) this.#failures.set(resource, { resource, ...cause, since })
    }
    this.#undiscovered = earlier.filter(({ reason }) => reason === 'undiscovered')
    if (this.#failures.size + this.#undiscovered.length > 0) this.#changed()
  }

  /**
   * Replaces the result of the previous discovery. Note the resources that it has found as unlisted first.
   * Each of `found` is recorded, or has its own failure.
   */
  setUndiscovered(resources: readonly string[], found: readonly string[], sinceMs: number): void {
    const foundNames = [...new Set(found.map((name) => name.slice(name.indexOf('/') + 1)))].sort()
    const undiscovered = resources
      .filter((resource) => !found.includes(resource))
      .map((resource): UnreadableResource => {
        const since = this.#undiscovered.find((one) => one.resource === resource)?.since ?? timeOf(sinceMs)
        const except = foundNames.filter((name) => coversResource(resource, name))
        return { resource, ...(except.length > 0 && { except }), reason: 'undiscovered', since }
      })
    if (isDeepStrictEqual(undiscovered, this.#undiscovered)) return
    this.#undiscovered = undiscovered
    this.#changed()
  }

  awaitsTurn(resource: string): boolean {
    return this.#awaitingTurn.has(resource)
  }

  /** For unlisted resources that are to be listed one by one. */
  notePostponed(resources: readonly string[], sinceMs: number): void {
    for (const resource of resources) this.#awaitingTurn.add(resource)
    this.noteUnlisted(resources, sinceMs)
  }

  noteUnlisted(resources: readonly string[], sinceMs: number): void {
    const added = resources.filter((resource) => !this.#unlisted.has(resource))
    for (const resource of added) this.#unlisted.set(resource, { resource, reason: 'unlisted', since: timeOf(sinceMs) })
    if (added.length > 0) this.#changed()
  }

  /** Call this function once the objects are stored. */
  noteListed(isListed: (resource: string) => boolean): void {
    const listed = [...this.#unlisted.keys()].filter(isListed)
    for (const resource of listed) {
      this.#unlisted.delete(resource)
      this.#awaitingTurn.delete(resource)
    }
    if (listed.length > 0) this.#changed()
  }

  /** Forgets the resources that no longer exist. */
  keepOnly(exists: (resource: string) => boolean): void {
    this.noteListed((resource) => !exists(resource))
    for (const resource of this.#failures.keys()) if (!exists(resource)) this.clear(resource)
  }

  #changed(resource = ''): void {
    const waiting = [...this.#unlisted.values()].filter((one) => !this.#failures.has(one.resource))
    // The objects of a resource that was never listed were missing before it failed.
    const failures = [...this.#failures.values()].map((one) => {
      const since = this.#unlisted.get(one.resource)?.since ?? one.since
      return Date.parse(since) < Date.parse(one.since) ? { ...one, since } : one
    })
    this.#onChange([...failures, ...waiting, ...this.#undiscovered], this.#failures.get(resource))
  }
}
