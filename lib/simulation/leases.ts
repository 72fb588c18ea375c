import type { Clock } from '../core/clock'
import { etcdError } from './etcdError'
import type { Keyspace } from './keyspace'

/** Access to the current leader. */
interface Leading {
  /** Null while there is no leader. */
  keyspace(): Keyspace | null
  revoke(id: bigint): Promise<void>
}

/** Tracks lease expiry. As in etcd, only the leader does this, and a new leader restarts every lease's TTL. */
export class Leases {
  readonly #leading: Leading
  readonly #clock: Clock
  readonly #ended: AbortSignal
  readonly #expiresMs = new Map<bigint, number>()
  #nap = new AbortController()
  #counting = false

  constructor(leading: Leading, clock: Clock, ended: AbortSignal) {
    this.#leading = leading
    this.#clock = clock
    this.#ended = ended
  }

  /** The number of leases that are waiting to expire. */
  get count(): number {
    return this.#expiresMs.size
  }

  /** Restarts the lease's TTL, and returns it in seconds. */
  renew(id: bigint): number {
    const lease = this.#leading.keyspace()?.lease(id) ?? null
    if (lease === null) throw etcdError('leaseNotFound')
    this.#expiresMs.set(id, this.#clock.nowMs() + lease.ttlSeconds * 1_000)
    this.#nap.abort()
    void this.#count()
    return lease.ttlSeconds
  }

  remainingSeconds(id: bigint): number {
    const expiresMs = this.#expiresMs.get(id)
    return expiresMs === undefined ? -1 : Math.max(0, Math.floor((expiresMs - this.#clock.nowMs()) / 1_000))
  }

  extendAll(): void {
    this.#expiresMs.clear()
    for (const { id } of this.#leading.keyspace()?.leases() ?? []) this.renew(id)
  }

  async #count(): Promise<void> {
    if (this.#counting) return
    this.#counting = true
    while (this.#expiresMs.size > 0 && !this.#ended.aborted) {
      const [id, expiresMs] = [...this.#expiresMs].reduce((a, b) => (b[1] < a[1] ? b : a))
      const waitMs = expiresMs - this.#clock.nowMs()
      if (waitMs > 0) {
        this.#nap = new AbortController()
        await this.#clock.sleep(waitMs, AbortSignal.any([this.#nap.signal, this.#ended]))
        continue
      }
      this.#expiresMs.delete(id)
      // This fails if a client has just revoked the lease, or the leader was lost. A new leader restarts the TTL.
      await this.#leading.revoke(id).catch(() => undefined)
    }
    this.#counting = false
  }
}
