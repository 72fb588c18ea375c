import { z } from 'zod'
import { healthStatuses } from '../../core/cluster/healthRule'
import { workloadSections, workloadSorts } from '../../core/cluster/workloadOrder'
import { atParam, clusterName, instantParam, int64, pageParams, time } from '../api/common'
import { point } from '../clusters/series'
import { change } from '../history/change'

/**
 * Schemas for the desired and actual state of workloads over time. Workloads are Deployments, StatefulSets, DaemonSets,
 * CronJobs, Jobs, ReplicationControllers, and ReplicaSets and Pods that no workload owns. Custom resources count if
 * they have a health rule or report conditions, a phase, an observed generation or replicas.
 */

/** The status as kstatus defines it. It is Unknown, with a reason, if the object is inconsistent. */
export const workloadStatus = z.enum(['Current', 'InProgress', 'Failed', 'Terminating', 'Unknown'])
export type WorkloadStatus = z.infer<typeof workloadStatus>

export const workloadHealth = z
  .enum(healthStatuses)
  .describe('Unlike status, this considers the conventions of operators and the state of the Pods.')
export type WorkloadHealth = z.infer<typeof workloadHealth>

const count = z.number().int()
export const healthCounts = z.object({
  total: count,
  Healthy: count,
  Progressing: count,
  Degraded: count,
  Suspended: count,
  Unknown: count,
})
export type HealthCounts = z.infer<typeof healthCounts>

export const insightKind = z.enum([
  'PodsImage',
  'PodsCrashing',
  'PodsUnschedulable',
  'PodsNotReady',
  'PodsFailed',
  'NodeNotReady',
  'HpaAtLimit',
  'HpaBlind',
  'LoadBalancerPending',
  'EndpointsEmpty',
  'VolumePending',
  'RolloutPaused',
  'CronJobMissed',
  'CronJobFailing',
  'JobLong',
  'Flapping',
  'StaleConfig',
  'PodsRefused',
  'PodsGated',
  'HealthCheck',
  'HealthCheckFailed',
  'PodsEvicted',
  'PodsTerminating',
  'JobOverdue',
  'CronJobBlocked',
  'CertificateExpired',
  'RenewalOverdue',
  'ComponentStopped',
])
export type InsightKind = z.infer<typeof insightKind>

/** A problem that etcdscope found in a workload, such as crashing Pods. It never affects the kstatus status. */
export const insight = z.object({
  kind: insightKind,
  severity: z.enum(['warning', 'info']),
  message: z.string().describe('Human-readable explanation.'),
  objects: z
    .array(z.object({ kind: z.string(), namespace: z.string().nullable(), name: z.string(), key: z.string() }))
    .describe('Up to 10 related objects, such as Pods, an autoscaler, a Service, a claim or a node.'),
})
export type Insight = z.infer<typeof insight>

const replicas = z.number().int().nullable().describe('Null if the kind has no such count or it cannot be read.')
/** The object's Pod counts. For a Job, `desired` is completions, `current` is active and `available` is succeeded. */
const replicaCounts = { desired: replicas, current: replicas, updated: replicas, ready: replicas, available: replicas }

/** Identifies an object. Use `key` to look up its history and values. */
const identity = {
  kind: z.string(),
  group: z.string().describe('API group. Empty for the core group.'),
  resource: z
    .string()
    .describe('Resource name as used in changes, such as deployments, or group/plural for a custom resource.'),
  namespace: z.string().nullable().describe('Null for a cluster-scoped object.'),
  name: z.string(),
  key: z.string(),
}

export const rolloutOutcome = z.enum(['in-progress', 'converged', 'superseded', 'failed', 'rolled-back', 'deleted'])
export type RolloutOutcome = z.infer<typeof rolloutOutcome>
export const rolloutCause = z.enum(['create', 'template', 'scale', 'rollback', 'other'])
export type RolloutCause = z.infer<typeof rolloutCause>

/** A rollout: one change of a workload's `metadata.generation`, and its outcome. */
const rolloutSpan = {
  generation: int64,
  fromRevision: int64.describe('The revision that changed the generation.'),
  startedAt: time,
  endedRevision: int64.nullable(),
  endedAt: time.nullable().describe('When the rollout converged, failed, or was superseded, rolled back or deleted.'),
  convergedMs: z
    .number()
    .int()
    .nullable()
    .describe('Time from startedAt until the status was Current. Null if the rollout did not converge.'),
  outcome: rolloutOutcome.describe(
    'failed: the status became Failed before Current. rolled-back: a new generation restored an earlier ' +
      'template before the rollout ended. superseded: any other new generation started before the rollout ' +
      'ended.',
  ),
  cause: rolloutCause.describe(
    'create: the first generation. template: the Pod template changed. scale: only the replica count ' +
      'changed. rollback: an earlier template was restored. other: another part of the spec changed.',
  ),
}

/** The state of a workload from `t` until the next step. */
export const workloadStep = z.object({
  t: z.number().int().describe('Unix time in milliseconds.'),
  revision: int64,
  desired: replicas,
  available: replicas,
  status: workloadStatus,
  health: workloadHealth,
})

export const workloadItem = z.object({
  ...identity,
  ...replicaCounts,
  generation: int64.nullable(),
  observedGeneration: int64.nullable(),
  status: workloadStatus,
  reason: z.string().nullable(),
  message: z.string().nullable(),
  health: workloadHealth,
  healthReason: z.string().nullable().describe('One word. Null if the workload is healthy.'),
  healthMessage: z.string().nullable(),
  healthSince: time.describe('When this health began. A change between Progressing and Degraded does not reset it.'),
  healthSinceIsBound: z
    .literal(true)
    .optional()
    .describe('Set if `healthSince` is when recording began or resumed. The health may have begun earlier.'),
  insights: z.array(insight).describe('A list of workloads omits StaleConfig. Read the workload to get it.'),
  since: time.describe('When the current status began.'),
  usualConvergeMs: z
    .number()
    .int()
    .nullable()
    .describe('Median duration of the last ten converged rollouts, excluding scaling.'),
  revision: int64.describe('The revision that produced this state.'),
  createdAt: time.nullable().describe('The creation timestamp of the object.'),
  owner: z.object({ kind: z.string(), name: z.string() }).nullable(),
  lastRollout: z
    .object(rolloutSpan)
    .nullable()
    .describe('The latest rollout that had started at the requested time, excluding scaling.'),
  run: z
    .object({
      series: z.string().describe('The name that the runs of one schedule or pipeline share.'),
      isProblem: z
        .boolean()
        .describe(
          'True if it is stuck, or if it failed and no later run has a result. With `runs=grouped`, also for 36 hours after a failure that no equal work has ended, even if the run is deleted.',
        ),
      failingSince: time.optional().describe('When the failures began, if the run before it failed too.'),
      count: z.number().int().optional().describe('With `runs=grouped`, the number of existing runs in the series.'),
      lastDay: z
        .object({ failed: z.number().int(), total: z.number().int() })
        .optional()
        .describe(
          'With `runs=grouped`, the results of the series in 24 hours, including deleted runs. Set if one failed.',
        ),
    })
    .optional()
    .describe('Set if the workload works once and then ends, such as a Job, a build or a backup.'),
  schedule: z
    .object({
      expression: z.string(),
      timeZone: z.string().nullable().describe('Null if the zone of the controller manager applies.'),
      lastSuccessAt: time.nullable().describe('Null if no success was recorded.'),
      nextRunAt: time.nullable().describe('When the next run is due. Null if it is suspended or cannot be determined.'),
      nextRunLatestAt: time
        .optional()
        .describe('Set if an unknown time zone makes `nextRunAt` only the earliest time.'),
    })
    .optional()
    .describe('Set for a CronJob, unless retention has removed its version at that time.'),
  steps: z
    .array(workloadStep)
    .nullable()
    .describe('The state at `from` and each transition up to `at`, limited to the newest 200. Requires `from`.'),
  stepsTruncated: z
    .literal(true)
    .optional()
    .describe('Present if `steps` starts later than `from` because of its limit.'),
})
export type WorkloadItem = z.infer<typeof workloadItem>

const listOf = z
  .string()
  .max(2000)
  .transform((text) => text.split(',').filter((part) => part !== ''))
  .optional()

const detail = z.enum(['brief', 'full']).optional()

export const workloadsQuery = z.object({
  at: atParam.default('now'),
  epoch: z.coerce.number().int().min(1).optional(),
  kind: listOf.describe('Comma-separated kinds, case-insensitive. Nodes are listed only if Node is the only kind.'),
  namespace: listOf.describe('Comma-separated namespaces. A leading minus excludes one.'),
  status: listOf.describe('Comma-separated statuses. notCurrent matches every status except Current.'),
  health: listOf.describe('Comma-separated health values.'),
  key: z.string().max(2000).optional().describe('Returns only the workload with this etcd key.'),
  detail: detail.describe('With brief, `steps` has mainly the worst state of each twentieth of the range.'),
  runs: z
    .enum(['all', 'grouped'])
    .default('grouped')
    .describe(
      '`grouped` lists one run per schedule or pipeline, and counts it only if it is a problem. `key` and `series` find any run.',
    ),
  series: z.string().max(600).optional().describe('Returns only the runs of this schedule or pipeline, newest first.'),
  insight: z.enum(['true']).optional().describe('Returns only workloads that have an insight.'),
  q: z
    .string()
    .max(200)
    .optional()
    .describe(
      'Case-insensitive substring of the kind, namespace, name, reason, insight, image or label value. ' +
        'A label key, or a label selector such as `team=pay`, matches too.',
    ),
  selector: z.string().max(2000).optional().describe("A label selector as in kubectl, for the workload's own labels."),
  image: z.string().max(600).optional().describe('Case-insensitive substring of an image, also of an init container.'),
  from: instantParam.optional().describe('Includes the state transitions of each workload from this time on.'),
  sort: z
    .enum([...workloadSorts, ...workloadSorts.map((sort) => `-${sort}` as const)])
    .optional()
    .describe('Sorts within each section. A leading minus reverses the order. `insights` puts the most first.'),
  offset: z.coerce.number().int().min(0).max(10_000_000).optional().describe('Rows to skip. A cursor overrides it.'),
  ...pageParams,
})

export const statusCounts = z.object({
  total: z.number().int(),
  Current: z.number().int(),
  InProgress: z.number().int(),
  Failed: z.number().int(),
  Terminating: z.number().int(),
  Unknown: z.number().int(),
})
export type StatusCounts = z.infer<typeof statusCounts>

const derivedThrough = int64.describe(
  'Workload states are derived up to this revision. It is 0 until the first read is derived, and it is behind ' +
    '`revision` while the history is being reprocessed.',
)

/** The default order is by health (worst first), then by whether an item has an insight, then by namespace and name. */
export const workloadsResponse = z.object({
  revision: int64,
  at: time,
  total: count.describe('Number of workloads that match all filters, on all pages.'),
  sectionCounts: z
    .record(z.enum(workloadSections), count)
    .describe(
      'The total by section, in list order: Degraded or Progressing, Unknown or Suspended, Healthy with an insight, ' +
        'Healthy without one, and runs. Only `runs` and `series` put items into the last section.',
    ),
  counts: statusCounts.describe('Counts after applying the kind, namespace, key, q, selector and image filters.'),
  healthCounts,
  withInsight: z.number().int().describe('Number of workloads with an insight, using the same filters as counts.'),
  insightCounts: z.partialRecord(insightKind, count).describe('Like withInsight, for each kind of insight.'),
  derivedThrough,
  items: z.array(workloadItem),
  nextCursor: z.string().nullable(),
})
export type WorkloadsResponse = z.infer<typeof workloadsResponse>

export const workloadParams = z.object({
  cluster: clusterName,
  kind: z
    .string()
    .min(1)
    .max(300)
    .describe('A kind such as Deployment. Use Kind.group if two API groups share the kind.'),
  namespace: z.string().min(1).max(300).describe('Use "-" for a cluster-scoped object.'),
  name: z.string().min(1).max(300),
})

export const workloadQuery = z.object({
  from: instantParam.optional().describe('Defaults to the start of the recorded history.'),
  fit: z
    .enum(['true', 'false'])
    .optional()
    .describe(
      'Starts the range a little before the latest rollout and the present problem, if any, instead of at `from`.',
    ),
  detail: detail.describe('With brief, long lists are shortened. See `brief`.'),
  to: instantParam.default('now'),
  epoch: z.coerce.number().int().min(1).optional(),
})

/** The state from this revision until the next step. A step exists only if something changed. */
export const timelineStep = z.object({
  revision: int64,
  at: time,
  ...replicaCounts,
  status: workloadStatus,
  health: workloadHealth,
  reason: z.string().nullable(),
  generation: int64.nullable(),
  observedGeneration: int64.nullable(),
})

export const rollout = z.object({
  ...rolloutSpan,
  manager: z.string().nullable(),
  by: change.shape.by,
  summary: z.string().describe('What changed in this generation.'),
  podsReplaced: z.number().int().describe('Number of Pods that existed at the start and were deleted by the end.'),
  failures: z
    .array(
      z.object({ at: time, revision: int64, object: z.string(), reason: z.string(), message: z.string().nullable() }),
    )
    .describe('Up to 50 failures of the workload and its Pods during the rollout. Each reason is listed once per Pod.'),
  usualMs: z
    .number()
    .int()
    .nullable()
    .describe(
      'Median duration of the ten converged rollouts before it. Scaling is measured separately from other rollouts.',
    ),
  ratio: z
    .number()
    .nullable()
    .describe('Duration divided by usualMs. A running rollout is measured up to the end of the range.'),
})
export type Rollout = z.infer<typeof rollout>

/** Percentiles of rollout durations. They are null if no rollout converged. */
export const percentiles = z.object({
  count: z.number().int(),
  p50Ms: z.number().int().nullable(),
  p90Ms: z.number().int().nullable(),
  p99Ms: z.number().int().nullable(),
})

/**
 * `pending`: not started. `notReady`: running but not ready. `waiting`: a container is waiting after a crash, or for
 * its image or configuration. `terminating`: deletion was requested.
 */
export const podPhase = z.enum([
  'pending',
  'notReady',
  'ready',
  'waiting',
  'terminating',
  'succeeded',
  'failed',
  'unknown',
])
export type PodPhase = z.infer<typeof podPhase>

/** A Pod of the workload that existed in the range. The UI draws it as one lane. */
export const workloadPod = z.object({
  namespace: z.string().nullable(),
  name: z.string(),
  key: z.string(),
  owner: z
    .object({ kind: z.string(), name: z.string() })
    .nullable()
    .describe('The direct owner, such as a ReplicaSet or Job.'),
  node: z.string().nullable(),
  from: time.describe('When the Pod was first seen.'),
  to: time.nullable().describe('When the Pod was deleted. Null if it still existed at the end of the range.'),
  stretches: z.array(
    z.object({
      from: time,
      to: time.nullable().describe('Null if the phase continues at the end of the range.'),
      revision: int64,
      phase: podPhase,
      reason: z
        .string()
        .nullable()
        .describe('For example, CrashLoopBackOff, OOMKilled, ImagePullBackOff or Unschedulable.'),
    }),
  ),
  restarts: z.number().int().describe('Total container restarts at the end of the range.'),
  status: workloadStatus,
  reason: z.string().nullable(),
  message: z.string().nullable(),
})
export type WorkloadPod = z.infer<typeof workloadPod>

export const workloadEvent = z.object({
  at: time.describe('When the event was last seen.'),
  firstAt: time,
  count: z.number().int(),
  type: z.string().describe('Normal or Warning.'),
  reason: z.string(),
  message: z.string(),
  regarding: z.object({ kind: z.string(), namespace: z.string().nullable(), name: z.string() }),
  source: z.string().nullable().describe('The component that reported the event.'),
  key: z.string(),
  revision: int64,
})

/** A ConfigMap or Secret that a container started with, over all Pods. The pod-config endpoint lists each Pod. */
export const workloadConfig = z.object({
  container: z.string(),
  kind: z.enum(['ConfigMap', 'Secret']),
  name: z.string(),
  key: z.string(),
  revisionAtStart: int64.nullable().describe('The oldest revision among the Pods.'),
  currentRevision: int64.nullable(),
  stale: z.boolean().nullable().describe('True if at least one Pod has stale configuration.'),
  pods: z.number().int(),
  stalePods: z.number().int(),
  reason: z.string(),
})

/** An object that is related to the workload. `of` is the key of the object that it is directly related to. */
export const ownedObject = z.object({
  ...identity,
  relation: z.enum(['owner', 'owned', 'autoscaler', 'service', 'endpoints', 'volume', 'node']),
  of: z.string().describe('Key of the related object.'),
  from: time,
  to: time
    .nullable()
    .describe('When the object was deleted or released. Null if the relation still exists at the end of the range.'),
  status: workloadStatus.nullable(),
  reason: z.string().nullable(),
})
export type OwnedObject = z.infer<typeof ownedObject>

/** A Service that selects the workload's Pods, with endpoint counts summed over its EndpointSlices. */
export const workloadService = z.object({
  namespace: z.string().nullable(),
  name: z.string(),
  key: z.string(),
  type: z.string(),
  steps: z.array(
    z.object({ t: z.number().int(), revision: int64, ready: z.number().int(), notReady: z.number().int() }),
  ),
  emptied: z
    .array(
      z.object({
        at: time,
        revision: int64.describe('The EndpointSlice revision that removed the last ready endpoint.'),
        key: z.string(),
        until: time.nullable().describe('When an endpoint became ready again.'),
        cause: z
          .object({ revision: int64, at: time, key: z.string(), summary: z.string(), manager: z.string().nullable() })
          .nullable()
          .describe('The preceding change to the last ready Pod.'),
      }),
    )
    .describe('Periods without a ready endpoint, oldest first.'),
})
export type WorkloadService = z.infer<typeof workloadService>

export const workloadAutoscaler = z.object({
  name: z.string(),
  key: z.string(),
  min: replicas,
  max: replicas,
  current: replicas,
  desired: replicas,
  atLimit: z.boolean(),
  blind: z.boolean().describe('True if the autoscaler cannot read its metrics.'),
  message: z.string().nullable(),
})

export const workloadVolume = z.object({
  claim: z.string(),
  key: z.string(),
  phase: z.string().nullable(),
  status: workloadStatus,
  reason: z.string().nullable(),
  pods: z.array(z.string()).describe('Names of the Pods that mount the volume.'),
})

/** What started the current problem of a workload, as far as the history shows. */
export const workloadCause = z.object({
  change: change
    .nullable()
    .describe('The change to the workload that led to the problem. For any other cause, use the explain endpoint.'),
  changeIsSuspect: z.boolean().describe('True if `change` is only the first suspect, and not a proven cause.'),
  node: z
    .object({
      name: z.string(),
      problem: z.enum(['notReady', 'drained']),
      change: change.nullable().describe('The change that cordoned the Node.'),
      workloads: z.array(z.object(identity)).describe('The other workloads that are affected.'),
      truncated: z.boolean().describe('True if not every unhealthy workload was examined.'),
    })
    .nullable(),
})
export type WorkloadCause = z.infer<typeof workloadCause>

export const removedStates = {}

export const workloadResponse = z.object({
  ...identity,
  epoch: z.number().int(),
  revision: int64.describe('The revision at the end of the range.'),
  derivedThrough,
  current: workloadItem.nullable().describe('State at the end of the range. Null if the workload had been deleted.'),
  cause: workloadCause.nullable().describe('Null unless the workload is Progressing or Degraded.'),
  deletedAt: time.nullable(),
  ...removedStates,
  timeline: z.array(timelineStep).describe('Oldest first. The first entry is the state at `from`.'),
  truncated: z.boolean().describe('True if the range has more than 20,000 transitions. Only the newest are returned.'),
  rollouts: z.array(rollout).describe('The newest 500 rollouts that overlap the range, newest first.'),
  rolloutsTotal: z.number().int().optional().describe('The number of all rollouts that overlap the range.'),
  lastRolloutAt: time.nullable().describe('When the latest rollout started, which may be before the range.'),
  lastRolloutFollows: time
    .optional()
    .describe('If the workload had not converged when that rollout started, since when.'),
  converge: percentiles.describe(
    'Durations of all rollouts that had converged by the end of the range, excluding scaling.',
  ),
  pods: z.array(workloadPod).describe('The newest 500 Pods, oldest first.'),
  podsTotal: z.number().int(),
  brief: z
    .object({
      pods: z.number().int().describe('The length of the full list. Only the first 16 Pods of the page are listed.'),
      existingPods: z.number().int().describe('How many of those exist at the end of the range.'),
      rollouts: z.number().int().describe('The length of the full list. Only the newest 50 are listed.'),
      hasMoreEvents: z.boolean().describe('Only the newest 50 events are listed.'),
      intervalMs: z
        .number()
        .int()
        .nullable()
        .describe(
          'If set, `timeline` or the steps of a Service have only the failures and the worst periods of each such interval.',
        ),
    })
    .optional()
    .describe('Set for `detail=brief`, which also leaves `ownership` empty.'),
  events: z.array(workloadEvent).describe('Up to 200 events for the workload and the objects it owns, newest first.'),
  eventsCluster: z
    .string()
    .nullable()
    .describe(
      'The cluster in which the events were looked up. It differs if Events have their own etcd. Null if no Events were recorded in the range.',
    ),
  config: z.array(workloadConfig),
  ownership: z.array(ownedObject).describe('Owners first. Pods that ended before the range are omitted.'),
  services: z.array(workloadService),
  autoscaler: workloadAutoscaler.nullable(),
  volumes: z.array(workloadVolume),
})
export type WorkloadResponse = z.infer<typeof workloadResponse>

/** Aggregates over time: the number of workloads that are not Current, and rollout durations. */
export const workloadSummaryQuery = z.object({
  from: instantParam.default('-24h'),
  to: instantParam.default('now'),
  by: z.enum(['namespace', 'kind']).default('namespace'),
  detail: detail.describe('With brief, the lines have fewer points, and only the first 50 groups are listed.'),
  epoch: z.coerce.number().int().min(1).optional(),
})

export const workloadGroup = z.object({
  label: z.string().nullable().describe('The namespace or kind. Null for cluster-scoped objects.'),
  counts: statusCounts.describe(
    'Counts at the end of the range. A run counts only while it is the failure of its series.',
  ),
  healthCounts,
  unhealthy: z.array(point).describe('Like notCurrent, for workloads that were Progressing or Degraded.'),
  dense: z
    .object({ mean: z.array(point), degraded: z.array(point) })
    .optional()
    .describe(
      'Present if `unhealthy` has too many steps to draw for the whole cluster. It has their mean per interval, and the steps of Degraded alone.',
    ),
  notCurrent: z
    .array(point)
    .describe(
      'Pairs of Unix milliseconds and the number of workloads that were not Current. More than 2,000 points ' +
        'are downsampled to their maxima.',
    ),
  converge: percentiles.describe('Durations of the rollouts that converged in the range, excluding scaling.'),
  outcomes: z
    .record(rolloutOutcome, z.number().int())
    .describe('Counts of the rollouts that ended in the range or are still running, excluding scaling.'),
})
export type WorkloadGroup = z.infer<typeof workloadGroup>

export const workloadSummaryResponse = z.object({
  revision: int64,
  at: time,
  derivedThrough,
  ...removedStates,
  cluster: workloadGroup.omit({ label: true }),
  replicas: z
    .object({ desired: z.array(point), available: z.array(point) })
    .describe(
      'Replicas of all Deployments, StatefulSets and DaemonSets over time. Each counts at most its desired number as ' +
        'available. Both lists are empty if there is no such workload.',
    ),
  truncated: z.boolean().describe('True if there are further groups, with `detail=brief`.'),
  groups: z
    .array(workloadGroup)
    .describe('Sorted by the number of workloads that are Progressing or Degraded, highest first, then by label.'),
})
