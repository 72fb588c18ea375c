import { groupBy } from '../core/groupBy'
import { maxBigInt } from '../core/int64'
import { bytesOfText } from '../core/text/keyBytes'
import type { JsonObject } from '../kubernetes/decode/decodeObject'
import { controllerOf } from '../kubernetes/decode/identity'
import { resolveTypedResource } from '../kubernetes/decode/typedResource'
import { isSame, labelsOf, objectIn, textIn } from '../kubernetes/dependencies/paths'
import { templateOf } from '../kubernetes/dependencies/podSpec'
import { changedSteps, type PodStepRow, stepAt, type WorkloadStepRow } from '../store/interfaces/workloads'
import { derivedUntil } from '../workloads/derivedUntil'
import { descendantsOf, textOfKey } from '../workloads/descendants'
import type { KeySource } from './lastBreak'
import type { ObjectHistory } from './objectHistory'
import type { ObjectVersion } from './version'

/** Finds the owners of an object and the Pods of a workload, as they were at a revision. */

export const workloadResources = ['deployments', 'statefulsets', 'daemonsets'] as const
const maxOwnerDepth = 4

/** Resolves a reference with a kind, group and name to the object's key. The object may be cluster-scoped. */
export async function keyOfKind(
  history: ObjectHistory,
  { kind, group, name }: { readonly kind: string; readonly group: string; readonly name: string },
  namespace: string | null,
): Promise<string> {
  const known = await history.cached('resources', () => history.scope.reader.resourcesOf(history.cluster))
  const [found = ''] = resolveTypedResource(group === '' ? kind : `${kind}.${group}`, known)
  const resource = known.includes(found) ? found : `${kind.toLowerCase()}s`
  const [namespaced, global] = [history.keyOf(resource, namespace, name), history.keyOf(resource, null, name)]
  return (await history.rowAt(global, history.now.revision)) === null ? namespaced : global
}

/** The controlling owner. If it was deleted, its last version. */
export async function ownerOf(
  history: ObjectHistory,
  owned: ObjectVersion,
  revision: bigint,
): Promise<ObjectVersion | null> {
  const reference = controllerOf(owned.object)
  if (reference === null) return null
  return history.lastAt(await keyOfKind(history, reference, owned.namespace), revision)
}

export async function createdAt(history: ObjectHistory, { key, revision }: ObjectVersion): Promise<bigint> {
  const row = await history.rowAt(key, revision)
  if (row !== null && row.createRevision > 0n) return row.createRevision
  const [first] = await history.changes({ key: bytesOfText(key), ops: ['create'], toRevision: revision }, 1)
  return first?.revision ?? 0n
}

/** The object in which users edit a Pod's template: the Deployment of a ReplicaSet, or the CronJob of a Job. */
export async function workloadOf(
  history: ObjectHistory,
  start: ObjectVersion,
  revision: bigint,
): Promise<ObjectVersion> {
  let workload = start
  for (let depth = 0; depth < maxOwnerDepth; depth++) {
    const owner = await ownerOf(history, workload, revision)
    if (owner === null || templateOf(owner.object) === null) break
    workload = owner
  }
  return workload
}

export function hasSameTemplate(a: JsonObject | null, b: JsonObject | null): boolean {
  const comparable = (object: JsonObject | null) => {
    const template = templateOf(object)
    const labels = { ...labelsOf(template), 'pod-template-hash': '' }
    return [template?.spec, objectIn(template, 'metadata.annotations'), labels]
  }
  return isSame(comparable(a), comparable(b))
}

/** Returns a `KeySource` for `lastBreak`: the Pod's workload, up to the template that the Pod was created from. */
export async function templateSourceOf(
  history: ObjectHistory,
  pod: ObjectVersion,
): Promise<Required<Pick<KeySource, 'until'>> & KeySource> {
  const created = await createdAt(history, pod)
  const workload = await workloadOf(history, pod, pod.revision)
  if (workload.key === pod.key) return { key: pod.key, until: pod.revision }
  const owner = await ownerOf(history, pod, pod.revision)
  const current = await history.at(workload.key, created)
  // An old ReplicaSet or Job still creates Pods from the template that it was given.
  const isOutdated =
    owner !== null && owner.key !== workload.key && !hasSameTemplate(owner.object, current?.object ?? null)
  const until = isOutdated ? await createdAt(history, owner) : created
  // If a workload was found by listing all objects, its Pod can be recorded first. `until` must include the workload.
  const first = await createdAt(history, workload)
  return { key: workload.key, isSpecOnly: true, until: maxBigInt(until, first) }
}

export interface PodLifetime {
  readonly key: string
  readonly node: string | null
  readonly created: bigint
  /** Null if the Pod still existed at the end of the range. */
  readonly ended: bigint | null
  readonly steps: readonly PodStepRow[]
}

function findTracked(history: ObjectHistory, { key }: ObjectVersion) {
  return history.cached(`tracked ${key}`, () =>
    history.scope.reader.findTracked(history.cluster, history.now.epoch, { key: bytesOfText(key) }),
  )
}

/** Returns a workload's health transitions up to `to`, oldest first. Empty if etcdscope does not track its health. */
export async function healthStepsOf(
  history: ObjectHistory,
  workload: ObjectVersion,
  to: bigint,
): Promise<readonly WorkloadStepRow[]> {
  const tracked = await findTracked(history, workload)
  if (tracked === null) return []
  const { scope, cluster, now } = history
  return history.cached(`steps ${to} ${workload.key}`, async () => {
    const range = { from: 0n, to, limit: 200, withHealthChanges: true }
    const steps = await scope.reader.workloadSteps(cluster, now.epoch, tracked.keyId, range)
    const [last, current] = [steps.at(-1), await scope.reader.trackedStep(cluster, now.epoch, tracked.keyId, to)]
    if (last === undefined || current === null || current.insights.length === 0) return steps
    return [...steps, ...changedSteps(last, current.insights, await knownAt(history, to, last))]
  })
}

/** Returns a workload's state with its insights, including what time has changed since its last transition. */
export async function currentStepOf(history: ObjectHistory, workload: ObjectVersion, at: bigint) {
  const { scope, cluster, now } = history
  const tracked = await findTracked(history, workload)
  const step = tracked && (await scope.reader.trackedStep(cluster, now.epoch, tracked.keyId, at))
  return step && stepAt(step, await knownAt(history, at, step))
}

async function knownAt({ scope, cluster, now }: ObjectHistory, at: bigint, step: WorkloadStepRow): Promise<number> {
  const atMs = at === now.revision ? now.atMs : ((await scope.reader.timeOf(cluster, now.epoch, at)) ?? step.atMs)
  return derivedUntil(scope.reader, cluster, { epoch: now.epoch, revision: at, atMs })
}

/** The newest Pods that the workload owned in [from, to], oldest first. */
export function podsOf(
  history: ObjectHistory,
  workload: ObjectVersion,
  from: bigint,
  to: bigint,
): Promise<PodLifetime[]> {
  return history.cached(`pods ${from} ${to} ${workload.key}`, async () => {
    const { scope, cluster, now } = history
    // The Pods of an owned ReplicaSet or Job are tracked under its owner, so look them up there.
    const own = await findTracked(history, workload)
    const tracked = own ?? (await findTracked(history, await workloadOf(history, workload, to)))
    if (tracked === null) return []
    const span = { epoch: now.epoch, from, to }
    const { pods, names } = await descendantsOf({ reader: scope.reader, cluster, span }, tracked.keyId)
    const owned = pods.filter(({ ownerId }) => own !== null || textOfKey(names.get(ownerId)) === workload.key)
    const keyIds = [...new Set(owned.map(({ keyId }) => keyId))]
    const steps = groupBy(await scope.reader.podSteps(cluster, now.epoch, keyIds, to), ({ keyId }) => keyId)
    return owned.map(({ keyId, node, fromRevision, toRevision }) => {
      const ended = toRevision !== null && toRevision <= to ? toRevision : null
      return {
        key: textOfKey(names.get(keyId)),
        node,
        created: fromRevision,
        ended,
        steps: (steps.get(keyId) ?? []).filter(({ revision }) => revision >= fromRevision && revision <= (ended ?? to)),
      }
    })
  })
}

export async function livePodsOf(
  history: ObjectHistory,
  workload: ObjectVersion,
  revision: bigint,
): Promise<PodLifetime[]> {
  return (await podsOf(history, workload, revision, revision)).filter(({ ended }) => ended === null)
}

export async function autoscalerOf(
  history: ObjectHistory,
  { namespace, name, object }: ObjectVersion,
  revision: bigint,
) {
  return (await history.all('horizontalpodautoscalers', namespace, revision)).find(
    (one) =>
      textIn(one.object, 'spec.scaleTargetRef.kind') === object.kind &&
      textIn(one.object, 'spec.scaleTargetRef.name') === name,
  )
}
