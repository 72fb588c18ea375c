import type { JsonObject } from '../decode/decodeObject'
import type { Condition } from '../decode/fields'
import type { Labels } from '../decode/identity'
import type { ObjectStatus } from './objectStatus'
import type { PodState } from './podState'

/** Defines how a built-in kind is interpreted. All kinds are listed in `kinds.ts`. */
export interface Kind {
  /** The `kind` field, such as `Deployment`. */
  readonly kind: string
  /** The resource name in changes, such as `deployments`. */
  readonly resource: string
  /** The API groups that have served the kind, with the current one first. The core group is an empty string. */
  readonly groups: readonly string[]
  /** When objects of this kind are listed as workloads. `bare` lists only those that no other workload owns. */
  readonly listing: 'always' | 'bare' | 'never'
  /** If set, a change of the pod template triggers a rolling replacement of the Pods. */
  readonly rollsOut?: true
  /** If set, lib/workloads reads the changes of this kind even if they are classified as heartbeats. */
  readonly isNoisy?: true
  /** The kind-specific kstatus rule, applied after the generic rules. The default is the Ready condition. */
  readonly status?: StatusRule
  /** Reads the Pod counts of an object. Absent for kinds that are never listed as workloads. */
  readonly replicaCounts?: (parts: ObjectParts) => PodCounts
  /** Extracts the kind-specific facts for workload derivation. `nowMs` is the time of the version. */
  readonly facts?: (parts: ObjectParts, nowMs: number) => Partial<KindFacts>
}

/** `nowMs` is the time of the version being evaluated. */
export type StatusRule = (object: JsonObject, conditions: readonly Condition[], nowMs: number) => ObjectStatus

export interface ObjectParts {
  readonly object: JsonObject
  readonly spec: JsonObject
  readonly status: JsonObject
  readonly conditions: readonly Condition[]
}

/** The Pod counts that an object reports. A count is null if the kind lacks it or it is not an integer. */
export interface PodCounts {
  readonly desired: number | null
  readonly current: number | null
  readonly updated: number | null
  readonly ready: number | null
  readonly available: number | null
}

export const noPodCounts: PodCounts = { desired: null, current: null, updated: null, ready: null, available: null }

/** Each field applies to one kind and is null for all others. */
export interface KindFacts {
  readonly pod: PodFacts | null
  readonly job: JobFacts | null
  readonly cron: CronFacts | null
  readonly service: ServiceFacts | null
  readonly slice: SliceFacts | null
  readonly autoscaler: AutoscalerFacts | null
  readonly claim: { readonly bound: boolean; readonly phase: string } | null
  readonly nodeReady: boolean | null
  /** The scale subresource of a CustomResourceDefinition. */
  readonly scale: { readonly desiredPath: string; readonly currentPath: string } | null
}

export const noKindFacts: KindFacts = {
  pod: null,
  job: null,
  cron: null,
  service: null,
  slice: null,
  autoscaler: null,
  claim: null,
  nodeReady: null,
  scale: null,
}

export interface PodFacts {
  readonly node: string | null
  readonly claims: readonly string[]
  readonly state: PodState
}

export interface JobFacts {
  readonly startedMs: number | null
  readonly endedMs: number | null
  readonly outcome: 'running' | 'complete' | 'failed' | 'suspended'
  /** The time after its start at which the controller fails it. Null if there is no deadline. */
  readonly deadlineMs: number | null
}

export interface CronFacts {
  readonly schedule: string
  readonly timeZone: string | null
  readonly suspended: boolean
  readonly lastScheduledMs: number | null
  /** True if the previous run is still active and the concurrency policy forbids another. */
  readonly isBlocked: boolean
  /** A run is skipped if it cannot start within this time of its schedule. Null if there is no deadline. */
  readonly deadlineMs: number | null
  readonly editedMs: number | null
  readonly lastSuccessMs: number | null
  /** False if the controller may not have recorded a success in `lastSuccessMs`. */
  readonly recordsSuccess: boolean
  readonly replacesRuns: boolean
}

export interface ServiceFacts {
  readonly selector: Labels
  readonly type: string
  /** True for a load balancer that has no address yet. */
  readonly pending: boolean
}

export interface SliceFacts {
  readonly service: string
  /** The address type. In a dual-stack Service, each Pod appears in one slice per family. */
  readonly family: string
  readonly endpoints: readonly ServiceEndpoint[]
}

export interface ServiceEndpoint {
  /** The Pod's UID, or else the endpoint's address. Null if it has neither. */
  readonly target: string | null
  readonly ready: boolean
}

export interface AutoscalerFacts {
  readonly targetKind: string
  readonly targetName: string
  readonly atLimit: boolean
  readonly cannotScale: boolean
  readonly message: string
}
