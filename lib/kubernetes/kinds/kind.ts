import type { JsonObject } from '../decode/decodeObject'
import type { Condition } from './fields'
import type { Labels } from './identity'
import type { PodState } from './podState'
import type { ObjectStatus } from './result'

/** All that one built-in kind means here. A new kind is one file with this, and a row in `kinds.ts`. */
export interface Kind {
  /** As objects say it: `Deployment`. */
  readonly kind: string
  /** As changes carry it: `deployments`. */
  readonly resource: string
  /** The API groups that have served it, today's first; empty for the core group. */
  readonly groups: readonly string[]
  /** Whether it is a workload on the list: always, only where no other workload owns it, or never. */
  readonly listing: 'always' | 'bare' | 'never'
  /** A change of its template replaces Pods step by step. */
  readonly rollsOut?: true
  /** Rewritten so often that its changes count as heartbeats; what it says is wanted all the same. */
  readonly isNoisy?: true
  /** Its own rule of kstatus, after those for all kinds; absent: the condition Ready. */
  readonly status?: StatusRule
  /** Absent for what is never listed. */
  readonly figures?: (parts: Parts) => Figures
  /** What the derivation of workloads needs to know of it. */
  readonly facts?: (parts: Parts) => Partial<OwnFacts>
}

/** `nowMs` is the time at which the object was as it is. */
export type StatusRule = (object: JsonObject, conditions: readonly Condition[], nowMs: number) => ObjectStatus

export interface Parts {
  readonly object: JsonObject
  readonly spec: JsonObject
  readonly status: JsonObject
  readonly conditions: readonly Condition[]
}

/** Pod counts as an object states them; null where its kind has no such number or it is no integer. */
export interface Figures {
  readonly desired: number | null
  readonly current: number | null
  readonly updated: number | null
  readonly ready: number | null
  readonly available: number | null
}

export const noFigures: Figures = { desired: null, current: null, updated: null, ready: null, available: null }

/** Facts of one kind each, null for all others. */
export interface OwnFacts {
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

export const noFacts: OwnFacts = {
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
  readonly labels: Labels
  readonly claims: readonly string[]
  readonly state: PodState
}

export interface JobFacts {
  readonly startedMs: number | null
  readonly endedMs: number | null
  readonly outcome: 'running' | 'complete' | 'failed' | 'suspended'
}

export interface CronFacts {
  readonly schedule: string
  readonly timeZone: string | null
  readonly suspended: boolean
  readonly lastScheduledMs: number | null
  /** The run before has not ended, and the next one may not begin beside it. */
  readonly isHeld: boolean
  /** A run that could not begin this long after its time is left out; null: it begins as soon as it may. */
  readonly deadlineMs: number | null
  /** When somebody edited it last, or a run that held the next one ended, as far as it tells itself. */
  readonly freedMs: number | null
}

export interface ServiceFacts {
  readonly selector: Labels
  readonly type: string
  /** A load balancer without an address. */
  readonly pending: boolean
}

export interface SliceFacts {
  readonly service: string
  /** With two address families each Pod stands in a slice of both. */
  readonly family: string
  readonly endpoints: readonly Endpoint[]
}

export interface Endpoint {
  /** The uid of its Pod, or its address; null where it names neither. */
  readonly target: string | null
  readonly ready: boolean
}

export interface AutoscalerFacts {
  readonly targetKind: string
  readonly targetName: string
  readonly atLimit: boolean
  readonly blind: boolean
  readonly message: string
}
