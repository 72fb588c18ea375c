import type { Clock } from '../core/clock'
import { linkedAbort } from '../core/time/linkedAbort'
import { etcdError } from './etcdError'
import type { Keyspace } from './keyspace'

interface LeaderAccess {
  /** Null while there is no leader. */
  keyspace(): Keyspace | null
  revoke(id: bigint): Promise<void>
}

/** Tracks lease expiry. As in etcd, only the leader does this, and a new leader restarts every lease's TTL. */
export class Leases {
  readonly #leader: LeaderAccess
  readonly #clock: Clock
  readonly #ended: AbortSignal
  readonly #expiresMs = new Map<bigint, number>()
  #sleepAbort = linkedAbort()
  #isExpiring = false

  constructor(leader: LeaderAccess, clock: Clock, ended: AbortSignal) {
    this.#leader = leader
    this.#clock = clock
    this.#ended = ended
  }

  /** The number of leases that are waiting to expire. */
  get count(): number {
    return this.#expiresMs.size
  }

  /** Restarts the lease's TTL, and returns it in seconds. */
  renew(id: bigint): number {
    const lease = this.#leader.keyspace()?.lease(id) ?? null
    if (lease === null) throw etcdError('leaseNotFound')
    this.#expiresMs.set(id, this.#clock.nowMs() + lease.ttlSeconds * 1_000)
    this.#sleepAbort.abort()
    void this.#expireLeases()
    return lease.ttlSeconds
  }

  remainingSeconds(id: bigint): number {
    const expiresMs = this.#expiresMs.get(id)
    return expiresMs === undefined ? -1 : Math.max(0, Math.floor((expiresMs - this.#clock.nowMs()) / 1_000))
  }

  extendAll(): void {
    this.#expiresMs.clear()
    for (const { id } of this.#leader.keyspace()?.leases() ?? []) this.renew(id)
  }

  async #expireLeases(): Promise<void> {
    if (this.#isExpiring) return
    this.#isExpiring = true
    while (this.#expiresMs.size > 0 && !this.#ended.aborted) {
      const [id, expiresMs] = [...this.#expiresMs].reduce((a, b) => (b[1] < a[1] ? b : a))
      const waitMs = expiresMs - this.#clock.nowMs()
      if (waitMs > 0) {
        this.#sleepAbort = linkedAbort(this.#ended)
        await this.#clock.sleep(waitMs, this.#sleepAbort.signal).then(this.#sleepAbort.release)
        continue
      }
      this.#expiresMs.delete(id)
      // Errors are ignored. Either a client has already revoked the lease, or a new leader will restart its TTL.
      await this.#leader.revoke(id).catch(() => undefined)
    }
    this.#isExpiring = false
  }
}
