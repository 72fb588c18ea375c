import type { Clock } from '../core/clock'

/** Every call rejects if the cluster does not respond. */
export interface LeaseCalls {
  grant(ttlSeconds: number): Promise<string>
  /** Revokes a lease and deletes its keys. Succeeds if the lease no longer exists. */
  revoke(id: string): Promise<void>
  /** Lists the IDs of all leases. */
  granted(): Promise<readonly string[]>
}

export interface RenewedLease {
  /** The ID of the newest lease, or undefined until the first lease is granted. */
  current(): string | undefined
}

/**
 * Maintains a lease that many keys share and replaces it periodically, as the API server does for Events. When an old
 * lease ends, all of its keys are deleted in one revision.
 * A new leader resets every lease's TTL, and the demo changes leaders every few minutes. Overdue leases, including
 * those of an earlier run, are therefore revoked here so that keys do not accumulate.
 */
export function keepLease(options: {
  calls: LeaseCalls
  ttlSeconds: number
  renewMs: number
  clock: Clock
  signal: AbortSignal
}): RenewedLease {
  const { calls, ttlSeconds, renewMs, clock, signal } = options
  const endsMs = new Map<string, number>()
  let current: string | undefined
  const trackExpiry = (id: string) => endsMs.set(id, clock.nowMs() + ttlSeconds * 1_000)
  void (async () => {
    while (!signal.aborted) {
      try {
        if (current === undefined) for (const id of await calls.granted()) trackExpiry(id)
        current = await calls.grant(ttlSeconds)
        trackExpiry(current)
        for (const [id, endMs] of endsMs) {
          if (endMs > clock.nowMs()) continue
          await calls.revoke(id)
          endsMs.delete(id)
        }
        await clock.sleep(renewMs, signal)
      } catch {
        await clock.sleep(1000, signal) // There is no leader, so keep using the old lease and retry.
      }
    }
  })()
  return { current: () => current }
}
