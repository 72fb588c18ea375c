import { maxBigInt } from '../../core/int64'
import type { WatchItem } from '../../etcd'
import { RenewalRecognizer } from './renewalRecognizer'
import type { WriteSilence } from './writeSilence'

/**
 * Follows the renewals in a watch. Kubernetes and many other applications always write heartbeats, so a cluster that
 * writes nothing else counts as quiet, and its renewals wait for a shared commit (ADR 0045).
 */

/** Renewals are committed at the multiples of this interval, or earlier together with any other change. */
export const renewalCommitMs = 5_000

export class RenewalTracker {
  readonly #recognizer: RenewalRecognizer
  readonly #onRenewal: () => void
  readonly #silence: Pick<WriteSilence, 'note'> | undefined
  /** The watch has delivered everything up to `through`, and only renewals since `after`. */
  #run: { readonly after: bigint; readonly through: bigint } | null = null
  /** The revision before the renewals that are waiting. Null if none is waiting. */
  #waitingAfter: bigint | null = null
  /** The latest run that has renewals. It outlasts `#run`, because they are still unstored when another write ends it. */
  #renewed: { readonly after: bigint; readonly through: bigint } | null = null

  constructor(prefixes: readonly string[], onRenewal = () => {}, silence?: Pick<WriteSilence, 'note'>) {
    this.#recognizer = new RenewalRecognizer(prefixes)
    this.#onRenewal = onRenewal
    this.#silence = silence
  }

  /** The newest revision that the open watch has delivered, or null if that is unknown. */
  get through(): bigint | null {
    return this.#run?.through ?? null
  }

  /** Notes the next item of the watch. Returns true if its commit can wait. */
  note(item: WatchItem | { readonly kind: 'gap' | 'after' }): boolean {
    if (item.kind === 'events' || item.kind === 'late') this.#silence?.note(item.events, item.receivedAtMs)
    const run = this.#run
    const isEmpty = item.kind === 'after' || (item.kind === 'progress' && item.through === run?.through)
    if (isEmpty) return this.#waitingAfter !== null
    // Every event is examined, because each can change what its key says.
    const renewals =
      item.kind === 'events' && !item.catchingUp
        ? item.events.filter((one) => this.#recognizer.renews(one, item.receivedAtMs))
        : null
    if (item.kind === 'events' && run !== null && renewals?.length && renewals.length === item.events.length) {
      this.#run = { after: run.after, through: item.through }
      this.#renewed = this.#run
      this.#waitingAfter ??= run.through
      this.#onRenewal()
      return true
    }
    // The keys can have changed in revisions that were not examined.
    if (renewals === null && item.kind !== 'progress') this.#recognizer.forget()
    const isLive = item.kind === 'progress' || (item.kind === 'events' && !item.catchingUp)
    if (!isLive) this.#renewed = null
    this.#run = isLive ? { after: item.through, through: item.through } : null
    this.release()
    return false
  }

  /** Notes that the waiting renewals are now due. */
  release(): void {
    this.#waitingAfter = null
  }

  /** True if the watch has delivered every revision in (after, through], and each was a renewal. */
  areAll(after: bigint, through: bigint): boolean {
    return this.#run !== null && this.#run.after <= after && through <= this.#run.through
  }

  /** Returns the revision up to which the history lacks nothing but renewals. */
  completeThrough(stored: bigint): bigint {
    return this.#renewed !== null && this.#renewed.after <= stored ? maxBigInt(stored, this.#renewed.through) : stored
  }

  /** Returns the revision that the history should have reached. Renewals count only once they are due. */
  dueRevision(polled: bigint | null, stored: bigint | null): bigint | null {
    const [run, waitingAfter] = [this.#run, this.#waitingAfter]
    if (polled === null || run === null || run.after === run.through) return polled
    const isOnlyWaiting = waitingAfter !== null && stored !== null && stored >= waitingAfter && polled <= run.through
    return isOnlyWaiting ? stored : maxBigInt(polled, run.through)
  }
}
