import {
  isClusterProblem,
  isLostPermission,
  type LostSight,
  type OutdatedResource,
  storageFailureMetric,
  unobservedMembersMetric,
  unreadableResourceMetric,
  writeSilenceMetric,
} from '../contract'
import { unreadableCause } from '../format/unreadable'
import type { SampleInput } from '../store'
import type { CollectorView } from './collectorStatus'
import type { MembersView } from './members'
import { gauge } from './members/metrics/scrape'

/** One operator can define hundreds of resources. The status document lists all of them. */
const maxUnreadableSeries = 50

/** Converts the recording status to samples, so that rules can query it for any past time. */
export function recordingSamples(
  { state, lagMs, storageFailureMs }: CollectorView,
  isOverloaded = false,
  members: Pick<MembersView, 'healthy' | 'unreadable'> | null = null,
  outdated: readonly OutdatedResource[] = [],
): SampleInput[] {
  // A permission that was never granted is a choice, but one that was lost has ended a recording.
  const lost = outdated.filter(isLostPermission).map(({ resource }) => ({ resource, reason: 'forbidden' as const }))
  const failing =
    members?.unreadable?.filter((one) => isClusterProblem(one) || ['too-slow', 'expired'].includes(one.reason)) ?? []
  // An overloaded collector can miss its own watch deadlines. A successful read then shows that etcd is reachable.
  const isReachable = state === 'live' || state === 'backfilling' || (isOverloaded && members?.healthy === true)
  return [
    gauge('etcdscope_source_reachable', isReachable),
    ...(lagMs === null ? [] : [gauge('etcdscope_recording_lag_seconds', lagMs / 1000)]),
    ...(storageFailureMs === undefined ? [] : [gauge(storageFailureMetric, storageFailureMs / 1000)]),
    ...(isOverloaded ? [gauge('etcdscope_collector_overloaded', true)] : []),
    ...[...failing.slice(0, maxUnreadableSeries), ...lost.slice(0, maxUnreadableSeries)].map((one) =>
      gauge(unreadableResourceMetric, true, {
        resource: one.resource,
        reason: one.reason,
        cause: unreadableCause(one),
      }),
    ),
  ]
}

export function sightSamples(lost: LostSight | undefined): SampleInput[] {
  if (lost === undefined) return []
  // A direct connection that has never been polled since the start knows no names.
  const labels = { members: lost.members.join(', ') || 'the members', cause: lost.cause }
  return [gauge(unobservedMembersMetric, Math.max(1, lost.members.length), labels)]
}

const maxLagMs = 10_000

/** Whether a renewal would have been recorded by now. */
export const seesRenewals = (
  { state, lagMs }: Pick<CollectorView, 'state' | 'lagMs'>,
  members: Pick<MembersView, 'healthy' | 'unreadable'> | null,
  outdated: readonly { readonly resource: string }[] = [],
): boolean =>
  state === 'live' &&
  lagMs !== null &&
  lagMs < maxLagMs &&
  members?.healthy !== false &&
  ![...(members?.unreadable ?? []), ...outdated].some(({ resource }) => /(^|\/)leases\./.test(resource))

/** An alarm explains why the writes have stopped, and has its own alert. */
export const silenceSamples = (
  stoppedMs: number | null,
  nowMs: number,
  members: Pick<MembersView, 'alarms'> | null,
): SampleInput[] =>
  stoppedMs === null || members?.alarms.length ? [] : [gauge(writeSilenceMetric, (nowMs - stoppedMs) / 1000)]
