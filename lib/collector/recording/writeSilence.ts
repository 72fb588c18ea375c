import type { ClusterSnapshot } from '../../contract'
import { limits } from '../../core/cluster/limits'
import type { RecordingScope } from '../../core/cluster/recordingScope'
import { timeOf } from '../../core/time/instant'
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

type Stored = Pick<ClusterSnapshot, 'writesStoppedAt' | 'kubernetesWrites'>

export class WriteSilence {
  readonly #prefixes: readonly string[]
  readonly #scope: string
  #writtenMs: number
  #renewedMs: number
  /** The number of renewals since the last silence. */
  #renewals: number
  #checkedMs = Number.NEGATIVE_INFINITY
  #currentSinceMs: number | null = null
  #hasStopped: boolean

  /** `stored` is from the previous collector. It is ignored for another scope, which may not have the Leases. */
  constructor(prefixes: readonly string[], stored: Stored = {}, scope: RecordingScope | null = null) {
    this.#prefixes = keyPrefixes(prefixes)
    this.#scope = JSON.stringify([prefixes, scope])
    const isSameScope = (stored.kubernetesWrites?.scope ?? this.#scope) === this.#scope
    const { writesStoppedAt, kubernetesWrites }: Stored = isSameScope ? stored : {}
    this.#hasStopped = writesStoppedAt !== undefined
    this.#writtenMs = kubernetesWrites?.writtenMs ?? (writesStoppedAt === undefined ? 0 : Date.parse(writesStoppedAt))
    this.#renewedMs = kubernetesWrites?.renewedMs ?? 0
    this.#renewals = kubernetesWrites?.renewals ?? 0
  }

  toStored(): Stored {
    if (this.#renewals === 0 && !this.#hasStopped) return {}
    return {
      ...(this.#hasStopped && { writesStoppedAt: timeOf(this.#writtenMs) }),
      kubernetesWrites: {
        writtenMs: this.#writtenMs,
        renewedMs: this.#renewedMs,
        renewals: this.#renewals,
        scope: this.#scope,
      },
    }
  }

  /** For an empty etcd that has replaced the cluster. No Kubernetes has run on it. */
  forget(): void {
    this.#renewals = 0
    this.#hasStopped = false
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
      if (this.#hasStopped) this.#renewals = 0
      this.#hasStopped = false
      if (!controlPlaneLease.test(key.slice(prefix.length))) continue
      // A pause that was not reported as a silence is time in which the collector saw nothing.
      const continues = atMs - this.#renewedMs < silenceMs || this.#renewals >= minRenewals
      this.#renewals = continues ? this.#renewals + 1 : 1
      this.#renewedMs = atMs
    }
  }

  /**
   * Returns the time of the last write if the writes have stopped, and otherwise null. `isCurrent` says whether a
   * renewal would have been seen. Only a write ends a silence.
   */
  check(nowMs: number, isCurrent: boolean): number | null {
    const hasStalled = nowMs - this.#checkedMs > stallMs
    this.#checkedMs = nowMs
    this.#currentSinceMs = !isCurrent ? null : hasStalled ? nowMs : (this.#currentSinceMs ?? nowMs)
    if (this.#hasStopped) return this.#writtenMs
    if (this.#currentSinceMs === null || nowMs - this.#currentSinceMs < graceMs) return null
    const usedToRenew = this.#renewals >= minRenewals && this.#writtenMs - this.#renewedMs < silenceMs
    this.#hasStopped = usedToRenew && nowMs - this.#writtenMs >= silenceMs
    return this.#hasStopped ? this.#writtenMs : null
  }
}
