import type { ForeignEndpoint } from '../../../contract'
import type { RouteResult } from './statusRound'

/**
 * An endpoint stays reported for this long after another cluster last responded there, so that a missed poll does not
 * resolve the alert.
 */
const keptMs = 10_000
/** Replaces `keptMs` behind a load balancer, where the other cluster serves only some of the requests. */
const keptBehindBalancerMs = 60_000

/** Tracks the endpoints at which a different cluster responds. */
export class ForeignEndpoints {
  readonly #seen = new Map<string, ForeignEndpoint & { readonly untilMs: number }>()

  update(results: readonly RouteResult[], expectedId: string | null, nowMs: number): ForeignEndpoint[] {
    for (const { endpoint, status, shared } of results) {
      if (status === null) continue
      const untilMs = nowMs + (shared ? keptBehindBalancerMs : keptMs)
      if (status.clusterId !== expectedId) this.#seen.set(endpoint, { endpoint, clusterId: status.clusterId, untilMs })
      else if (!shared) this.#seen.delete(endpoint)
    }
    for (const { endpoint, clusterId, untilMs } of this.#seen.values()) {
      if (nowMs > untilMs || clusterId === expectedId) this.#seen.delete(endpoint)
    }
    return [...this.#seen.values()].map(({ endpoint, clusterId }) => ({ endpoint, clusterId }))
  }
}
