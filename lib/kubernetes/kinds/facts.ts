import type { HealthRule } from '../../core/cluster/healthRule'
import { isJsonObject, type JsonObject } from '../decode/decodeObject'
import { type Condition, conditionsOf, integerAt, objectAt, textAt } from '../decode/fields'
import {
  apiGroupOf,
  controllerOf,
  type Labels,
  labelsIn,
  metadataOf,
  type OwnerReference,
  timeAt,
} from '../decode/identity'
import { isAddOnRecord } from './addOnRecords'
import { type CertificateFacts, certificateOf } from './certificate'
import type { HealthAssessment } from './health/assessment'
import { builtInHealth } from './health/builtInHealth'
import { generationOf, hasPhase, statusConditions } from './health/conventions'
import { customHealth, customReplicaCounts, rulesFor, withScriptResult } from './health/customHealth'
import { type KindFacts, noKindFacts, type ObjectParts, type PodCounts } from './kind'
import { hasRollouts, kindOfResource, listingOf } from './kinds'
import { rejectionCondition } from './podRejection'
import { type RunFacts, runOf } from './run'
import { type ObjectStatus, statusOf } from './statusOf'
import { restHashOf, type TemplateHash, templateHashOf } from './template'

/**
 * The fields of one object version that lib/workloads needs to derive workload state. They are small enough to keep in
 * memory for an entire cluster. Extracting them never throws.
 */
export interface ObjectFacts extends KindFacts {
  readonly kind: string
  readonly group: string
  readonly uid: string
  readonly owner: OwnerReference | null
  readonly createdMs: number | null
  readonly status: ObjectStatus
  /** The health of the object itself. The health of the workload also depends on its Pods. */
  readonly health: HealthAssessment
  /** A custom resource's integer fields by path, for looking up its CRD's scale paths. Null for built-in kinds. */
  readonly integers: Readonly<Record<string, number>> | null
  readonly generation: number | null
  readonly observedGeneration: number | null
  /** Null for kinds that are never listed as workloads. */
  readonly replicaCounts: PodCounts | null
  readonly desired: Desired | null
  readonly run: RunFacts | null
  readonly certificate?: CertificateFacts
}

/** The desired state. `template` hashes the pod template, and `rest` hashes the spec without template and replicas. */
export interface Desired extends TemplateHash {
  readonly generation: number
  readonly replicas: number | null
  readonly rest: number
  /** The labels of the object's Pods, or its own labels if it is a Pod. */
  readonly podLabels: Labels
  readonly paused: boolean
  /** The reason why the controller cannot create Pods, or null if it can. */
  readonly replicaFailure: { readonly reason: string; readonly message: string } | null
}

/**
 * `before` contains the facts of the previous version, whose desired state is reused if the generation is unchanged.
 * `scripted` is the result of the object's Argo CD health script. Returns null for a custom resource that reports no
 * state, because such a resource is not a workload.
 */
export function factsOf(
  resource: string,
  object: JsonObject,
  atMs: number,
  before: ObjectFacts | null,
  healthRules: readonly HealthRule[] = [],
  scripted: HealthAssessment | null = null,
  fingerprintKey?: Uint8Array,
): ObjectFacts | null {
  const metadata = metadataOf(object)
  const statusPart = objectAt(object, 'status')
  const spec = objectAt(object, 'spec')
  const generation = integerAt(metadata, 'generation')
  const observedGeneration = generationOf(statusPart.observedGeneration)
  const listing = listingOf(resource)
  const rules = listing === 'custom' ? rulesFor(object, healthRules) : []
  if (listing === 'custom' && rules.length === 0 && scripted === null && isAddOnRecord(resource)) return null
  const custom =
    listing === 'custom' ? withScriptResult(customHealth(object, rules), scripted, object, healthRules) : null
  if (
    custom !== null &&
    scripted === null &&
    !reportsState(spec, statusPart, observedGeneration) &&
    !isRecognized(custom, statusPart, rules)
  )
    return null
  const conditions = conditionsOf(object) ?? []
  const parts: ObjectParts = { object, spec, status: statusPart, conditions }
  const counts =
    custom !== null ? customReplicaCounts(object, rules) : (kindOfResource(resource)?.replicaCounts?.(parts) ?? null)
  const status = statusOf(object, atMs)
  const certificate = custom && certificateOf(object)
  return {
    kind: textAt(object, 'kind') ?? '',
    group: apiGroupOf(object.apiVersion),
    uid: textAt(metadata, 'uid') ?? '',
    owner: controllerOf(object),
    createdMs: timeAt(metadata, 'creationTimestamp'),
    status,
    health: custom ?? builtInHealth(resource, object, status, counts),
    integers: custom && Object.fromEntries([...integersIn(spec, '.spec'), ...integersIn(statusPart, '.status')]),
    generation,
    observedGeneration,
    replicaCounts: counts,
    desired:
      counts === null
        ? null
        : desiredOf(resource, object, generation, conditions, before?.desired ?? null, fingerprintKey),
    run: runOf(resource, object),
    ...(certificate && { certificate }),
    ...noKindFacts,
    ...kindOfResource(resource)?.facts?.(parts, atMs),
  }
}

function reportsState(spec: JsonObject, status: JsonObject, observedGeneration: number | null): boolean {
  return (
    observedGeneration !== null ||
    Array.isArray(status.conditions) ||
    statusConditions(status).length > 0 ||
    integerAt(spec, 'replicas') !== null ||
    integerAt(status, 'replicas') !== null
  )
}

function desiredOf(
  resource: string,
  object: JsonObject,
  generation: number | null,
  conditions: readonly Condition[],
  before: Desired | null,
  fingerprintKey: Uint8Array | undefined,
): Desired {
  const spec = objectAt(object, 'spec')
  const same = before !== null && generation !== null && before.generation === generation
  const podMetadata = resource === 'pods' ? metadataOf(object) : metadataOf(objectAt(spec, 'template'))
  const replicaFailure = rejectionCondition(conditions)
  const { template, credentials } = same ? before : templateHashOf(object, before, fingerprintKey)
  return {
    generation: generation ?? 0,
    template,
    ...(credentials && { credentials }),
    replicas: integerAt(spec, 'replicas'),
    rest: same ? before.rest : hasRollouts(resource) ? restHashOf(object) : 0,
    podLabels: same && resource !== 'pods' ? before.podLabels : labelsIn(podMetadata, 'labels'),
    paused: resource === 'deployments' && spec.paused === true,
    replicaFailure:
      replicaFailure === undefined ? null : { reason: replicaFailure.reason, message: replicaFailure.message },
  }
}

/** Whether a custom resource has a health rule, a phase or a known health. A Terminating health does not count. */
function isRecognized({ health, reason }: HealthAssessment, status: JsonObject, rules: readonly HealthRule[]): boolean {
  return rules.length > 0 || hasPhase(status) || (health !== 'Unknown' && reason !== 'Terminating')
}

function integersIn(parent: JsonObject, path: string, depth = 2): [string, number][] {
  return Object.entries(parent).flatMap(([name, value]): [string, number][] => {
    if (Number.isSafeInteger(value)) return [[`${path}.${name}`, Number(value)]]
    return depth > 0 && name !== 'template' && isJsonObject(value)
      ? integersIn(value, `${path}.${name}`, depth - 1)
      : []
  })
}
