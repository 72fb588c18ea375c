import type { JsonObject } from '../decode/decodeObject'
import { integerAt } from '../decode/fields'
import type { PodCounts } from './kind'

/** Reads the counts of a kind with `spec.replicas`. The API server omits zero counts from the status. */
export function podCountsOf(spec: JsonObject, status: JsonObject): PodCounts {
  return {
    desired: integerAt(spec, 'replicas') ?? 1,
    current: integerAt(status, 'replicas') ?? 0,
    updated: null,
    ready: integerAt(status, 'readyReplicas') ?? 0,
    available: integerAt(status, 'availableReplicas') ?? 0,
  }
}
