import type { UnreadableResource } from '../contract'
import { timeOf } from '../core/time/instant'
import type { FailureCause } from './failureCause'

/** `changed` is absent if a resource has become readable. */
type Listener = (all: UnreadableResource[], changed: UnreadableResource | undefined) => void

/** The resources of one cluster that cannot be read. It outlives a watch session, so that a warning stays open. */
export class ResourceFailures {
  readonly #failures = new Map<string, UnreadableResource>()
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

  /** Forgets the resources that no longer exist. */
  keepOnly(exists: (resource: string) => boolean): void {
    for (const resource of this.#failures.keys()) if (!exists(resource)) this.clear(resource)
  }

  #changed(resource: string): void {
    this.#onChange([...this.#failures.values()], this.#failures.get(resource))
  }
}
