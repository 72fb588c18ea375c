import { limits } from '../../core/cluster/limits'
import type { KeyEvent } from '../../etcd'
import { keyPrefixes, textOfKey } from '../../kubernetes/decode/parseKey'

/**
 * Notices that Kubernetes has stopped all writes. A healthy etcd and an open watch look the same whether or not the
 * control plane runs, but a running one renews its Leases.
 */

const silenceMs = limits.writeSilenceSeconds.warning * 1000
/** One round of renewals must have had time to arrive after a connection or a stall of the collector. */
const graceMs = 15_000
/** A longer pause between two checks is a stall of the collector. */
const stallMs = 25_000
/** Writes are not examined for this long after a renewal, so that a busy cluster pays almost nothing. */
const restMs = 1_000
const minRenewals = 3
/** The Lease of an operator does not count, because the operator can stop while Kubernetes runs. */
const controlPlaneLease = /^(leases\/kube-(system|node-lease)|masterleases)\//

export class WriteSilence {
  readonly #prefixes: readonly string[]
  #writtenMs: number
  #renewedMs: number
  /** The number of renewals since the last silence. */
  #renewals: number
  #checkedMs = Number.NEGATIVE_INFINITY
  #currentSinceMs: number | null = null

  /** `stoppedAt` continues the silence that an earlier collector had noticed. */
  constructor(prefixes: readonly string[], stoppedAt?: string) {
    this.#prefixes = keyPrefixes(prefixes)
    this.#writtenMs = this.#renewedMs = stoppedAt === undefined ? 0 : Date.parse(stoppedAt)
    this.#renewals = stoppedAt === undefined ? 0 : minRenewals
  }

  note(events: readonly KeyEvent[], atMs: number): void {
    for (const event of events) {
      if (Math.abs(atMs - this.#renewedMs) < restMs) return
      // etcd goes on deleting expired Events after the API server has stopped.
      if (event.type !== 'put') continue
      const key = textOfKey(event.key)
      const prefix = this.#prefixes.find((one) => key.startsWith(one))
      if (prefix === undefined) continue
      this.#writtenMs = atMs
      if (!controlPlaneLease.test(key.slice(prefix.length))) continue
      this.#renewals = atMs - this.#renewedMs < silenceMs ? this.#renewals + 1 : 1
      this.#renewedMs = atMs
    }
  }

  /**
   * Returns the time of the last write if the writes have stopped, and otherwise null. `isCurrent` says whether a
   * renewal would have been seen.
   */
  check(nowMs: number, isCurrent: boolean): number | null {
    const hasStalled = nowMs - this.#checkedMs > stallMs
    this.#checkedMs = nowMs
    this.#currentSinceMs = !isCurrent ? null : hasStalled ? nowMs : (this.#currentSinceMs ?? nowMs)
    if (this.#currentSinceMs === null || nowMs - this.#currentSinceMs < graceMs) return null
    const usedToRenew = this.#renewals >= minRenewals && this.#writtenMs - this.#renewedMs < silenceMs
    return usedToRenew && nowMs - this.#writtenMs >= silenceMs ? this.#writtenMs : null
  }
}
