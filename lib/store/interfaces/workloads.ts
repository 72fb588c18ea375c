import type {
  ChangeOp,
  HealthCounts,
  InsightKind,
  PodPhase,
  RolloutCause,
  RolloutOutcome,
  StatusCounts,
  WorkloadHealth,
  WorkloadStatus,
} from '../../contract'
import { isTroubled, type Run } from '../../core/cluster/runs'
import type { WorkloadSection, WorkloadSort } from '../../core/cluster/workloadOrder'
import type { RecordedText } from '../../core/text/recordedText'
import type { ClusterRef, Ownership } from './identity'

/**
 * Workload transitions (steps), rollouts and object ownership are derived from the stored changes. `derivedThrough` is
 * the last revision processed. The changes are the source of truth, so these rows can always be derived again.
 */

/** Why an object is tracked. Workloads are listed, while Services and Nodes are tracked for their state over time. */
export type TrackedRole = 'workload' | 'service' | 'node'

/** `gone` means deleted. `unrecorded` means that a gap in the history starts here. */
export type StepStatus = WorkloadStatus | 'gone' | 'unrecorded'

/** A problem found in a workload, stored as codes and key IDs without a message. It applies in [fromMs, untilMs). */
export interface StoredInsight {
  readonly kind: InsightKind
  readonly fromMs: number | null
  readonly untilMs: number | null
  /** The number of affected objects. `keyIds` lists at most ten of them. */
  readonly count: number
  readonly detail: RecordedText
  readonly keyIds: readonly number[]
  /** Set if it will apply unless something is written before. It then replaces an earlier insight of its kind. */
  readonly isForecast?: true
  /** What time alone does to the workload's health, oldest first. The first insight of a row has them for all. */
  readonly healthChanges?: readonly HealthChange[]
}

/** A change of health without a write. It has no revision, so it is stored with the insights (ADR 0006). */
export interface HealthChange extends Omit<StepHealth, 'run'> {
  readonly atMs: number
}

export const healthChangesOf = (insights: readonly StoredInsight[]): HealthChange[] =>
  insights.flatMap(({ healthChanges = [] }) => healthChanges)

/** Whether an insight of this kind, or a failure with this reason, has the message of a health script. */
export const isFromScript = (reason: string): boolean => reason === 'HealthCheck' || reason === 'HealthCheckFailed'

/** Returns the insights that apply at the given time. */
export function insightsAt(insights: readonly StoredInsight[], atMs: number): StoredInsight[] {
  const begun = insights.filter(({ fromMs }) => fromMs === null || fromMs <= atMs)
  const isReplaced = ({ kind }: StoredInsight, index: number) =>
    begun.some((other, at) => at > index && other.isForecast && other.kind === kind)
  return begun.filter((one, index) => (one.untilMs === null || atMs < one.untilMs) && !isReplaced(one, index))
}

/** These only take away the evidence that a workload is healthy. */
const doubtInsights: readonly InsightKind[] = ['CronJobBlocked', 'RenewalOverdue']

/** A workload is Degraded from the time of any of these. */
export const failureDeadlines: readonly InsightKind[] = ['JobOverdue', 'CronJobMissed', 'CertificateExpired']

/** These insights are stored before they apply, because no write announces that their time has come (ADR 0095). */
export const deadlineInsights: readonly InsightKind[] = [...failureDeadlines, ...doubtInsights]

type JudgedStep = StepHealth & Pick<WorkloadStepRow, 'status' | 'insights'>

export const isDeadline = ({ kind }: StoredInsight) => deadlineInsights.includes(kind)

/** Whether `stepAt` needs this insight. */
export const isTimed = (one: StoredInsight) => isDeadline(one) || one.isForecast || one.healthChanges !== undefined

/** Returns the current insight whose deadline decides the health of a workload in this state, with that health. */
export function passedDeadline(
  { health, status }: Pick<JudgedStep, 'health' | 'status'>,
  current: readonly StoredInsight[],
) {
  // The status of an unreadable object is Unknown, and its insights are those of an earlier version.
  if (health === 'Degraded' || health === 'Suspended' || status === 'Unknown') return undefined
  const passed = current.filter(isDeadline).sort((a, b) => (a.fromMs ?? 0) - (b.fromMs ?? 0))
  const failure = passed.find(({ kind }) => !doubtInsights.includes(kind))
  if (failure !== undefined) return { ...failure, health: 'Degraded' as const }
  return health === 'Healthy' && passed[0] !== undefined ? { ...passed[0], health: 'Unknown' as const } : undefined
}

/** Returns a stored state as it is at a later time, if nothing has been written by then. */
export function stepAt<Step extends JudgedStep>(stored: Step, atMs: number): Step {
  if (!stored.insights.some(isTimed)) return stored
  const insights = stored.insights.filter((one) => !(one.isForecast || isDeadline(one)) || (one.fromMs ?? atMs) <= atMs)
  const change = healthChangesOf(stored.insights).findLast((one) => one.atMs <= atMs)
  const { health, healthReason, healthSinceMs: sinceMs } = change ?? stored
  const step = { ...stored, health, healthReason, healthSinceMs: sinceMs }
  const passed = passedDeadline(step, insights)
  if (passed === undefined) return { ...step, insights }
  const dueMs = passed.fromMs ?? atMs
  const healthSinceMs = isTroubled(step, dueMs - 1) ? step.healthSinceMs : Math.max(dueMs, step.healthSinceMs)
  return { ...step, insights, health: passed.health, healthReason: passed.kind, healthSinceMs }
}

/** Returns a step for each change of health in `insights` after a stored step and up to `untilMs`. */
export function changedSteps<Step extends StatusStepRow>(
  step: Step,
  insights: readonly StoredInsight[],
  untilMs: number,
): Step[] {
  return healthChangesOf(insights)
    .filter(({ atMs }) => step.atMs < atMs && atMs <= untilMs)
    .map((change) => ({ ...step, ...change }))
}

/** The object's Pod counts. For a Service, `current` counts all endpoints and `ready` counts the ready endpoints. */
export interface StepReplicaCounts {
  readonly desired: number | null
  readonly current: number | null
  readonly updated: number | null
  readonly ready: number | null
  readonly available: number | null
}

export interface StepHealth {
  readonly health: WorkloadHealth
  readonly healthReason: string | null
  /** When the object entered this health. A change between Progressing and Degraded does not reset the time. */
  readonly healthSinceMs: number
  /** Null if the object is not a run, and in the rows of release 1.4 and earlier. */
  readonly run: Run | null
}

export interface WorkloadStepRow extends StepReplicaCounts, StatusStepRow {
  readonly keyId: number
  readonly revision: bigint
  readonly generation: number | null
  readonly observedGeneration: number | null
  /** The insights at this transition. The last transition of a queried range has the insights at the range's end. */
  readonly insights: readonly StoredInsight[]
}

/** A workload's insights from this revision on. A row is stored only when they change. */
export interface InsightRow {
  readonly keyId: number
  readonly revision: bigint
  readonly insights: readonly StoredInsight[]
}

export interface PodStepRow {
  readonly keyId: number
  readonly revision: bigint
  readonly atMs: number
  readonly phase: PodPhase
  readonly reason: string | null
  readonly status: WorkloadStatus
  readonly restarts: number
}

export interface RolloutFailure {
  readonly revision: bigint
  readonly atMs: number
  readonly keyId: number
  readonly reason: string
  readonly message: RecordedText | null
}

/** `baseline` is the template that existed when recording began. `run` is one Job from start to end. */
export type StoredCause = RolloutCause | 'baseline' | 'run'

export interface RolloutRow {
  readonly keyId: number
  readonly fromRevision: bigint
  readonly generation: number
  readonly startedMs: number
  readonly cause: StoredCause
  readonly outcome: RolloutOutcome
  readonly endedRevision: bigint | null
  readonly endedMs: number | null
  /** How long the rollout took to converge. Null if it has not converged, or if it spans a gap. */
  readonly convergedMs: number | null
  /** The revisions at which Pods that existed at the start were deleted, in ascending order. */
  readonly replacedAt: readonly bigint[]
  /** A hash of this generation's Pod template. */
  readonly template: number | null
  readonly failures: readonly RolloutFailure[]
}

export interface OwnedRow {
  readonly ownerId: number
  readonly keyId: number
  readonly fromRevision: bigint
  readonly fromMs: number
  readonly toRevision: bigint | null
  readonly toMs: number | null
  readonly node: string | null
}

export interface TrackedInput {
  readonly keyId: number
  readonly role: TrackedRole
  readonly kind: string
  readonly group: string
  /** The first revision of this object. An earlier object may have had the same name. */
  readonly firstRevision: bigint
  readonly endedRevision: bigint | null
}

export interface StoredKeyName {
  readonly keyId: number
  readonly key: Uint8Array
  readonly resource: string | null
  readonly namespace: string | null
  readonly name: string | null
}

/** One version of an object, or its deletion. */
export interface ObjectRow extends StoredKeyName {
  readonly revision: bigint
  readonly op: ChangeOp
  readonly atMs: number
  readonly createRevision: bigint
  /** Null for a deletion and for a redacted value. */
  readonly value: Uint8Array | null
}

/** Returns the stored value of a change if the caller has it in memory, and otherwise undefined. */
export type KnownValues = (revision: bigint, ordinal: number) => Uint8Array | null | undefined

/** Selects the changes that derivation reads. The query skips all others, so their values are never decoded. */
export interface ObjectFilter {
  readonly resources: ReadonlySet<string>
  /** Whether to include custom resources, which have a dot in their name. */
  readonly custom: boolean
  /** The resources whose heartbeats are read too. */
  readonly withHeartbeats: ReadonlySet<string>
  /** Identifies the health rules. An epoch that was derived with different rules is derived again. */
  readonly rules: string
}

export interface DerivationGap {
  readonly fromRevision: bigint
  readonly toRevision: bigint
  readonly atMs: number
  /** The time of the newest change before the gap. */
  readonly beforeMs: number | null
  /** The affected resources, or null for all. */
  readonly resources: readonly string[] | null
}

export interface DerivationEpoch {
  readonly epoch: number
  readonly storedRevision: bigint
  /** Null before the first derivation. */
  readonly derivedThrough: bigint | null
  /** In ascending order. Overlapping gaps are merged. */
  readonly gaps: readonly DerivationGap[]
  /**
   * The lowest revision that got a late change or gap since the last derivation, or null. "Late" means that a resync,
   * which reads all keys again, inserted it at a revision that the history had already passed.
   */
  readonly lateFrom: bigint | null
  /** True if the epoch was derived with other health rules. `lateFrom` is then where derivation must restart. */
  readonly isOutdated: boolean
  /** The number of the newest hash chain link. `lateFrom` covers the late changes recorded up to that link. */
  readonly chainSeq: number
  /** Increases whenever a purge changes stored values. */
  readonly purges: number
}

/** The state from which the derivation of a live object resumes. */
export interface TrackedResumeState extends TrackedInput {
  /** The transition in effect `recentMs` ago and all later ones, oldest first. Empty if the object was deleted. */
  readonly recent: readonly WorkloadStepRow[]
  /** The revision of its newest insight row, or null if it has none. */
  readonly insightRevision: bigint | null
  /** The rollout that is in progress. */
  readonly open: RolloutRow | null
  readonly templates: readonly number[]
  /** The durations of the latest runs of a Job or CronJob, oldest first. */
  readonly runs: readonly number[]
  /** When the last of those runs ended. */
  readonly succeededMs: number | null
  /** When a run last failed. */
  readonly failedMs: number | null
}

/** The state from which an interrupted derivation resumes, in addition to the objects themselves. */
export interface DerivationResumeState {
  readonly tracked: readonly TrackedResumeState[]
  /** The links from owners to owned objects that have not ended. */
  readonly owned: readonly OwnedRow[]
  /** The time of the newest derived change. */
  readonly atMs: number
}

export interface DerivedBatch {
  readonly cluster: ClusterRef
  readonly epoch: number
  readonly ownership: Ownership
  readonly through: bigint
  /** The last hash chain link checked for late changes. These rows include the late changes up to `through`. */
  readonly chainSeq: number
  readonly rules: string
  readonly tracked: readonly TrackedInput[]
  readonly steps: readonly WorkloadStepRow[]
  readonly insights: readonly InsightRow[]
  readonly podSteps: readonly PodStepRow[]
  /** A rollout that changed replaces its earlier row. */
  readonly rollouts: readonly RolloutRow[]
  readonly owned: readonly OwnedRow[]
  readonly checkpoint?: CheckpointPage
  /** Deletes the provisional workloads, because these rows replace them. */
  readonly endsProvisional?: boolean
}

/** The first read of an epoch's keys, and the revision and time at which they are read. */
export interface ProvisionalRead {
  readonly epoch: number
  readonly revision: bigint
  readonly atMs: number
}

/** A workload according to its own status. It is no part of the history, and only `provisionalPage` reads it. */
export interface ProvisionalWorkload {
  readonly key: string
  /** Null if the object is deleted or unreadable. */
  readonly state:
    | (Pick<TrackedRow, 'kind' | 'group' | 'resource' | 'namespace' | 'name'> & {
        readonly step: Omit<WorkloadStepRow, 'keyId' | 'revision' | 'atMs' | 'sinceMs' | 'healthSinceMs' | 'insights'>
      })
    | null
}

export interface ProvisionalBatch extends ProvisionalRead {
  readonly cluster: ClusterRef
  readonly ownership: Ownership
  /** Each replaces an earlier one with the same key. */
  readonly workloads: readonly ProvisionalWorkload[]
}

export type DerivedRewind = Pick<DerivedBatch, 'cluster' | 'epoch' | 'ownership' | 'through' | 'chainSeq' | 'rules'>

export interface CheckpointPage {
  /** The page is dropped if this count is outdated, because it could then contain purged text. */
  readonly purges: number
  readonly page: number
  readonly pageCount: number
  readonly bytes: Uint8Array
}

export interface WorkloadWriter {
  /** The clusters that have stored changes that are not derived yet. */
  underived(): Promise<ClusterRef[]>
  /**
   * The progress of each epoch. `taken` is the last hash chain link whose late changes the caller has handled.
   * It overrides the stored `chainSeq` if it is higher, so that `lateFrom` does not report those changes again.
   */
  derivation(
    cluster: ClusterRef,
    filter: ObjectFilter,
    taken: { readonly epoch: number; readonly chainSeq: number } | null,
  ): Promise<DerivationEpoch[]>
  /** Loads the state to resume from. Transitions go back `recentMs` from the newest derived change. */
  derivationResumeState(cluster: ClusterRef, epoch: number, recentMs: number): Promise<DerivationResumeState>
  /** The objects that exist at the revision, in pages. The value is null if `skipsValue` returns true. */
  objectsAt(
    cluster: ClusterRef,
    epoch: number,
    revision: bigint,
    filter: ObjectFilter,
    skipsValue: (version: Pick<ObjectRow, 'keyId' | 'revision'>) => boolean,
  ): AsyncIterable<readonly ObjectRow[]>
  checkpointPage(cluster: ClusterRef, page: number): Promise<Uint8Array | null>
  /** About `limit` versions in (after, through], as complete revisions. Also returns the last revision covered, and its time. */
  objectChanges(
    cluster: ClusterRef,
    epoch: number,
    range: { after: bigint; through: bigint },
    filter: ObjectFilter,
    limit: number,
    known?: KnownValues,
  ): Promise<{ rows: ObjectRow[]; through: bigint; throughMs: number }>
  writeDerived(batch: DerivedBatch): Promise<void>
  addProvisional(batch: ProvisionalBatch): Promise<void>
  /** Deletes the state derived from revisions after `to.through`, so that it is derived again with late changes. */
  rewindDerived(to: DerivedRewind): Promise<void>
}

export interface StatusStepRow extends StepHealth {
  readonly atMs: number
  /** When the object entered this status. */
  readonly sinceMs: number
  readonly status: StepStatus
  readonly reason: string | null
}

/** An object's status at the start of a range, followed by each change of status. */
export interface StatusLane {
  readonly keyId: number
  readonly kind: string
  readonly namespace: string | null
  readonly name: string
  readonly steps: readonly StatusStepRow[]
}

/** A transition with the deadlines that were stored just before it. They have no details. */
export type DeadlineStep = StatusStepRow & Pick<WorkloadStepRow, 'revision' | 'insights'>

export interface DeadlineLane extends StatusLane {
  readonly steps: readonly DeadlineStep[]
}

/** A run that failed, and what became of that failure. */
export interface FailedRun extends Omit<StatusLane, 'steps'> {
  readonly series: string
  /** The transition in which it failed. */
  readonly revision: bigint
  readonly seenMs: number
  /** Earlier than `seenMs` if it failed before the recording or in a gap. */
  readonly endedMs: number
  /** When it was deleted or stopped being the latest result of its series. */
  readonly leftMs: number | null
  /** When equal work was seen to have succeeded. */
  readonly repairedMs: number | null
  /** The recent results of its series. */
  readonly results: { readonly failed: number; readonly total: number }
}

/** From `atMs` on, `count` more workloads of a namespace or kind are in this state. `count` can be negative. */
export interface StateDelta {
  readonly label: string | null
  readonly atMs: number
  readonly status: StepStatus
  readonly health: WorkloadHealth
  count: number
}

/**
 * A change of the replica totals of Deployments, StatefulSets and DaemonSets. Each workload's available count is capped
 * at its desired count, so that a surplus in one workload cannot hide a shortage in another.
 */
export interface ReplicaDelta {
  readonly atMs: number
  desired: number
  available: number
}

/** A tracked object and its state at a revision. */
export interface TrackedRow extends StoredKeyName {
  readonly kind: string
  readonly group: string
  readonly step: WorkloadStepRow
  /** True for one of the `rememberedFailures`. `step` is then the transition in which it failed. */
  readonly isRemembered?: boolean
}

export interface TrackedVersion {
  readonly keyId: number
  readonly key: string
  /** A revision at which the object has the requested value. It stays the same until the object is written. */
  readonly revision: bigint
  /** The store's count of purges. A purge alters stored values. */
  readonly purges: number
}

export interface WorkloadIdentity {
  readonly kind: string
  /** Null matches any API group. */
  readonly group: string | null
  readonly namespace: string | null
  readonly name: string
}

export interface TrackedFilter {
  readonly namespaces?: readonly string[] | undefined
  readonly kinds?: readonly string[] | undefined
  readonly keyIds?: readonly number[] | undefined
  /** An alternative to `keyIds`. */
  readonly keys?: readonly Uint8Array[] | undefined
  /** `lackPods` selects the objects that have fewer Pods than desired, and have neither failed nor been deleted. */
  readonly that?: 'needAttention' | 'haveNoneReady' | 'lackPods' | 'haveDeadline'
  /** Keeps only this many objects: those with the newest transitions. */
  readonly newest?: number
}

/** Selects a page of a list. `statuses`, `healths` and `withInsight` affect only the rows and `sectionCounts`. */
export interface TrackedQuery {
  readonly atMs: number
  /** Only the deadlines up to this time have passed. Defaults to `atMs`. */
  readonly knownUntilMs?: number
  readonly namespaces?: readonly string[] | undefined
  readonly keys?: readonly Uint8Array[] | undefined
  readonly notNamespaces?: readonly string[] | undefined
  /** Each is `kind` or `kind.group`, in lower case. */
  readonly kinds?: readonly string[] | undefined
  /** In lower case. It must occur in the kind, namespace, name, a reason or an insight. */
  readonly text?: string | undefined
  /** The insights whose detail `text` must not match, as `insightId` names them. */
  readonly ignoredDetails?: ReadonlySet<string>
  /** The key IDs of further objects in which the caller has found `text`. */
  readonly withText?: ReadonlySet<number>
  /** Lists and counts only these key IDs. */
  readonly among?: ReadonlySet<number>
  /** Insights computed by the caller, by key ID. They count like stored insights, but the returned rows omit them. */
  readonly addedInsights?: ReadonlyMap<number, StoredInsight>
  readonly statuses?: readonly WorkloadStatus[] | undefined
  readonly healths?: readonly WorkloadHealth[] | undefined
  readonly withInsight?: boolean
  /** Lists one run per series. Runs then count only if they are a problem. */
  readonly groupsRuns?: boolean
  /** With `groupsRuns`, each of these stands for its series as it was when it failed, unless a run is a problem. */
  readonly rememberedFailures?: readonly Pick<FailedRun, 'keyId' | 'revision'>[]
  /** Lists only the runs of this series, newest first. */
  readonly series?: string | undefined
  readonly sort?: { readonly by: WorkloadSort; readonly descending: boolean } | undefined
  readonly offset: number
  readonly limit: number
}

export interface InsightOfWorkload {
  readonly keyId: number
  readonly insight: StoredInsight
}

export const insightId = ({ keyId, insight }: InsightOfWorkload): string => `${keyId} ${insight.kind}`

export interface TrackedPage {
  /** The insights through whose detail `text` matched, on any page. */
  readonly matchedDetails?: readonly InsightOfWorkload[]
  readonly rows: TrackedRow[]
  /** With `groupsRuns`, the number of runs that each listed run stands for, by key ID. */
  readonly runCounts: Map<number, number>
  readonly counts: StatusCounts
  readonly healthCounts: HealthCounts
  /** How many objects have any insight, and how many have each kind. */
  readonly insightCounts: { total: number; byKind: Partial<Record<InsightKind, number>> }
  readonly sectionCounts: Record<WorkloadSection, number>
}

export interface WorkloadReader {
  derivedThrough(cluster: ClusterRef, epoch: number): Promise<bigint | null>
  /** True until an epoch's history has been derived again with the current health rules. */
  isRebuilding(cluster: ClusterRef, epoch: number): Promise<boolean>
  /** The objects that exist at the revision, with their newest transition at or below it, in no particular order. */
  trackedAt(
    cluster: ClusterRef,
    epoch: number,
    revision: bigint,
    role: TrackedRole,
    filter?: TrackedFilter,
  ): Promise<TrackedRow[]>
  /** Like `trackedAt`, but only identifies the stored value of each object. */
  trackedVersions(...query: Parameters<WorkloadReader['trackedAt']>): Promise<TrackedVersion[]>
  /** One page of the objects that exist at the revision, with exact counts across all pages. */
  trackedPage(
    cluster: ClusterRef,
    epoch: number,
    revision: bigint,
    role: TrackedRole,
    query: TrackedQuery,
  ): Promise<TrackedPage>
  /** Like `trackedPage`, for the provisional workloads. Null if the epoch has none. Their key IDs refer to no key. */
  provisionalPage(
    cluster: ClusterRef,
    epoch: number,
    query: TrackedQuery,
  ): Promise<(TrackedPage & ProvisionalRead) | null>
  /** The transition in effect at the revision. Null before the first one, after a deletion and in a gap. */
  trackedStep(cluster: ClusterRef, epoch: number, keyId: number, revision: bigint): Promise<WorkloadStepRow | null>
  /** Finds a workload by name or key, even if it was deleted. */
  findTracked(
    cluster: ClusterRef,
    epoch: number,
    wanted: WorkloadIdentity | { key: Uint8Array },
  ): Promise<(StoredKeyName & { readonly kind: string; readonly group: string }) | null>
  /**
   * The transition in effect at `from` and the later ones up to `to`, oldest first. `limit` drops the oldest. They have no
   * insights, except that `withEarlierInsights` gives each those of the revision before it. `withHealthChanges` adds a
   * step for each change of health between two transitions, with the revision of the first.
   */
  workloadSteps(
    cluster: ClusterRef,
    epoch: number,
    keyId: number,
    range: { from: bigint; to: bigint; limit: number; withEarlierInsights?: boolean; withHealthChanges?: boolean },
  ): Promise<WorkloadStepRow[]>
  /**
   * The status changes of the objects that needed attention or were unreadable at some time in the range. They include
   * the changes of health between two transitions, but no deadlines and nothing after the last transition.
   */
  troubledLanes(
    cluster: ClusterRef,
    epoch: number,
    role: TrackedRole,
    /** `withoutBriefRuns` leaves out the runs that neither failed nor lasted long enough to be overdue. */
    range: { from: bigint; to: bigint; withoutBriefRuns?: boolean },
  ): Promise<StatusLane[]>
  /** The status changes of the workloads whose health changed with time between two transitions of the range. */
  deadlineLanes(cluster: ClusterRef, epoch: number, range: { from: bigint; to: bigint }): Promise<DeadlineLane[]>
  /** The failures of the runs that existed in the range, in no particular order. */
  failedRuns(
    cluster: ClusterRef,
    epoch: number,
    range: { from: bigint; to: bigint; countedFromMs: number },
  ): Promise<FailedRun[]>
  /** When a Job of this owner was last seen to complete. */
  lastSuccessMs(cluster: ClusterRef, epoch: number, keyId: number, through: bigint): Promise<number | null>
  /** How the totals of all workloads changed in the range. The initial totals are returned as a delta at `fromMs`. */
  workloadDeltas(
    cluster: ClusterRef,
    epoch: number,
    query: { from: bigint; to: bigint; fromMs: number; by: 'namespace' | 'kind'; namespaces?: readonly string[] },
  ): Promise<{ states: StateDelta[]; replicas: ReplicaDelta[] }>
  /** The rollouts of all workloads that overlap the range. Omits baselines, scaling, Job runs and edits that replace no Pod. */
  rolloutsWithin(
    cluster: ClusterRef,
    epoch: number,
    range: { from: bigint; to: bigint },
  ): Promise<(RolloutRow & Pick<TrackedRow, 'kind' | 'namespace'>)[]>
  /** The rollouts of these keys that started at or before `through`, sorted by key and start. */
  rollouts(
    cluster: ClusterRef,
    epoch: number,
    keyIds: readonly number[],
    through: bigint,
    without?: 'run',
  ): Promise<RolloutRow[]>
  /** Like `rollouts`, but only each key's last one and the {@link usualRollouts}. It omits what `rolloutsWithin` omits. */
  latestRollouts: WorkloadReader['rollouts']
  /** The objects that these owners had during the range, in order of acquisition. `limit` drops the oldest ones. */
  ownedBy(
    cluster: ClusterRef,
    epoch: number,
    ownerIds: readonly number[],
    range: { from: bigint; to: bigint; limit: number },
  ): Promise<OwnedRow[]>
  /**
   * The last version of each key that changed between two revisions, newest first. Deletes are ignored, because this is
   * used for Kubernetes Events, which expire quickly.
   */
  lastVersions(
    cluster: ClusterRef,
    epoch: number,
    keys: { from: Uint8Array; to: Uint8Array },
    range: { from: bigint; to: bigint; limit: number },
  ): Promise<ObjectRow[]>
  /** The transitions of these Pods up to the revision, sorted by key and revision. */
  podSteps(cluster: ClusterRef, epoch: number, keyIds: readonly number[], through: bigint): Promise<PodStepRow[]>
  /** The Pods that exist at the revision although their deletion was requested. */
  terminatingPods(
    cluster: ClusterRef,
    epoch: number,
    revision: bigint,
  ): Promise<{ key: Uint8Array; namespace: string | null; sinceRevision: bigint }[]>
  keyNames(cluster: ClusterRef, keyIds: readonly number[]): Promise<Map<number, StoredKeyName>>
}

/** The usual duration of a workload's rollouts is the median of this many, the last that converged. */
export const usualRollouts = 10
