import type { Clock } from '../clock'
import { linkedAbort } from './linkedAbort'
import { every } from './scheduler'

export interface LeaseOptions<Lease> {
  readonly clock: Clock
  readonly signal: AbortSignal
  /** Takes the lease, or extends it if this process holds it. Returns null while another process holds it. */
  acquire(ttlMs: number): Promise<Lease | null>
  /** If set, it is called instead of `acquire` to extend the lease. Returns null if the lease was lost. */
  renew?(lease: Lease, ttlMs: number): Promise<Lease | null>
  release(lease: Lease): Promise<unknown>
}

/** A process on another machine takes over a dead process's lease after this time. */
export const leaseTtlMs = 10_000
export const leaseRenewMs = 3_000

/**
 * Runs `work` while renewing a lease, and then releases the lease. Returns null without running `work` if another
 * process holds the lease. The signal that `work` receives aborts if the lease is lost or a renewal fails. If a renewal
 * failed, this function rejects.
 */
export async function withLease<Lease, Result>(
  options: LeaseOptions<Lease>,
  work: (lease: () => Lease, signal: AbortSignal) => Promise<Result>,
): Promise<Result | null> {
  const first = await options.acquire(leaseTtlMs)
  if (first === null) return null
  let lease: Lease = first
  const stop = linkedAbort(options.signal)
  const { signal } = stop
  const renewing = every(options.clock, leaseRenewMs, signal, async () => {
    const renewed = await (options.renew?.(lease, leaseTtlMs) ?? options.acquire(leaseTtlMs))
    if (renewed === null) stop.abort()
    else lease = renewed
  }).finally(() => stop.abort())
  const working = work(() => lease, signal).finally(() => stop.abort())
  await Promise.allSettled([renewing, working])
  await options.release(lease)
  await renewing
  return working
}
