import type { Condition } from '../decode/fields'

/** Decides whether the API server rejects a workload's Pods, such as for a quota or a webhook. */

/** An older Event is stale. Controllers retry at least every 17 minutes, and Events expire after an hour. */
const freshMs = 3_600_000

/** Deployments and ReplicaSets report a rejection in a condition. */
export const rejectionCondition = (conditions: readonly Condition[] | null): Condition | undefined =>
  conditions?.find(
    ({ type, status, reason }) => type === 'ReplicaFailure' && status === 'True' && reason !== 'FailedDelete',
  ) ?? conditions?.find(({ status, reason }) => status === 'False' && reason === 'ReplicaSetCreateError')

/** Other kinds report it only in Events. Returns the rejections since the last successful creation, newest first. */
export function rejectionEvents<T extends { readonly reason: unknown; readonly atMs: number }>(
  events: readonly T[],
  nowMs: number,
): T[] {
  const sorted = events.toSorted((a, b) => b.atMs - a.atMs)
  const success = sorted.findIndex(({ reason }) => reason === 'SuccessfulCreate')
  return sorted
    .slice(0, success < 0 ? undefined : success)
    .filter(({ reason, atMs }) => reason === 'FailedCreate' && atMs >= nowMs - freshMs)
}
