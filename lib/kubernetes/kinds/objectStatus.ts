import type { WorkloadStatus } from '../../contract/kubernetes/workload'

/** A status as kstatus computes it (see statusOf.ts). `reason` is a condition's reason, or null if Current. */
export interface ObjectStatus {
  readonly status: WorkloadStatus
  readonly reason: string | null
  readonly message: string | null
}

export function current(message: string): ObjectStatus {
  return { status: 'Current', reason: null, message }
}

/** An empty reason or message becomes null. */
export function inProgress(reason: string, message: string): ObjectStatus {
  return { status: 'InProgress', reason: reason || null, message: message || null }
}

export function failed(reason: string, message: string): ObjectStatus {
  return { status: 'Failed', reason: reason || null, message: message || null }
}

/** Used where kstatus returns an error instead of a status. */
export function unknown(reason: string, message: string): ObjectStatus {
  return { status: 'Unknown', reason, message }
}

export function alwaysReady(): ObjectStatus {
  return current('Resource is always ready')
}
