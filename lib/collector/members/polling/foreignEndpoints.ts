import type { ForeignEndpoint } from '../../../contract'
import type { RouteResult } from './statusRound'

/** A foreign endpoint is still reported this long after its last response, so one missed poll resolves no alert. */
const keptMs = 10_000
/** Behind a load balancer it is reported for longer, because the other cluster serves only some of the requests. */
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
