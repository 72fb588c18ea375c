import { systemClock } from '@/lib/core/clock'
import { etcdError, type Faults, grpcProxyFaults, noFaults } from '@/lib/simulation'

/**
 * The faults between the recorder and one member, which a schedule changes as it runs: late responses, rejected calls
 * and gRPC proxy behaviour.
 */
export class FaultInjector implements Faults {
  /** The maximum random delay before a response. */
  lateMs = 0
  /** The fraction of calls that fail with a timeout, as on an overloaded member. */
  rejectedShare = 0
  /** The fraction of watch responses whose events are sent twice. */
  repeatedShare = 0
  readonly #baseFaults: Faults
  readonly #random: () => number

  constructor(random: () => number, isProxy: boolean) {
    this.#random = random
    this.#baseFaults = isProxy ? grpcProxyFaults : noFaults
  }

  get assignsWatchIds(): boolean {
    return this.#baseFaults.assignsWatchIds
  }

  get ignoresProgress(): boolean {
    return this.#baseFaults.ignoresProgress
  }

  repeatsEvents(): boolean {
    return this.repeatedShare > 0 && this.#random() < this.repeatedShare
  }

  async beforeCall(path: string): Promise<void> {
    // Maintenance calls are served locally, so they do not time out.
    if (path.startsWith('/etcdserverpb.Maintenance/')) return
    if (this.rejectedShare > 0 && this.#random() < this.rejectedShare) throw etcdError('timeout')
  }

  async beforeResponse(): Promise<void> {
    if (this.lateMs > 0) await systemClock.sleep(this.#random() * this.lateMs)
  }

  mapError(error: Parameters<Faults['mapError']>[0]) {
    return this.#baseFaults.mapError(error)
  }
}
