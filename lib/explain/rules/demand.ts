import { maxBigInt } from '../../core/int64'
import type { JsonObject } from '../../kubernetes/decode/decodeObject'
import { controllerOf } from '../../kubernetes/decode/identity'
import { withRuntimeClass } from '../../kubernetes/dependencies/nodeFit'
import { demandOf, podSpecOf, replicasOf } from '../../kubernetes/dependencies/podSpec'
import { editsOf, readObjectChange } from '../lastBreak'
import type { ObjectHistory } from '../objectHistory'
import { createdAt, healthStepsOf, workloadResources } from '../ownership'
import type { ObjectChange, ObjectVersion } from '../version'

/** Finds the change that used up a quota or the capacity of Nodes. */

/** A change with a delayed effect is blamed only if it precedes the problem by at most this time. */
export const latentMs = 3_600_000

const consumers = [...workloadResources, 'replicasets', 'jobs', 'pods']

/** Whether the workload was ever healthy. If it was not, the creation of the workload can be the cause. */
async function wasHealthy(history: ObjectHistory, workload: ObjectVersion, at: bigint): Promise<boolean> {
  const created = await createdAt(history, workload)
  const steps = await healthStepsOf(history, workload, at)
  return steps.some(
    ({ revision, health, available }) => revision > created && health === 'Healthy' && (available ?? 0) > 0,
  )
}

/**
 * Finds the change that recently increased the demand for a resource the most, in this workload or a competing one.
 * Changes whose increase is more than half as large are returned too, because they may equally be the cause.
 */
export async function largestGrowth(
  history: ObjectHistory,
  workload: ObjectVersion,
  resource: string,
  within: {
    readonly after: bigint
    readonly onset: Pick<ObjectVersion, 'revision' | 'atMs'>
    readonly namespaces?: readonly string[]
    readonly competes?: (other: ObjectVersion) => Promise<boolean>
  },
): Promise<ObjectChange[]> {
  const { onset, namespaces, competes } = within
  const classes = await history.all('runtimeclasses', null, onset.revision)
  const total = (version: ObjectVersion | null) => {
    const object: JsonObject | null = version?.object ?? null
    const spec = podSpecOf(object)
    const runtime = classes.find(({ name }) => name === spec.runtimeClassName)?.object ?? null
    return replicasOf(object) * demandOf(withRuntimeClass(spec, runtime), resource)
  }
  const growthOf = ({ before, after }: ObjectChange) => total(after) - total(before)
  const created = await createdAt(history, workload)
  const isEstablished = await wasHealthy(history, workload, onset.revision)
  const recent = await history.revisionBefore(onset, latentMs)
  const floor = [within.after, recent, isEstablished ? created : 0n].reduce(maxBigInt)
  // The workload's own growth was harmless if it became healthy afterwards.
  const steps = await healthStepsOf(history, workload, onset.revision)
  const settled = isEstablished ? (steps.findLast(({ health }) => health === 'Healthy')?.revision ?? 0n) : 0n
  const own = await editsOf(history, workload.key, settled, onset.revision)
  const filter = { resources: consumers, significances: ['spec'] as const, ...(namespaces && { namespaces }) }
  const rows = await history.changes({ ...filter, fromRevision: floor + 1n, toRevision: onset.revision }, 100)
  const others = (await Promise.all(rows.map((row) => readObjectChange(history, row)))).filter(
    ({ key }) => key !== workload.key,
  )
  const largestOwn = Math.max(0, ...own.map(growthOf))
  const found: ObjectChange[] = []
  for (const change of [...own, ...others]
    .filter((one) => growthOf(one) > 0)
    .sort((a, b) => growthOf(b) - growthOf(a))) {
    if (found[0] !== undefined && growthOf(change) * 2 <= growthOf(found[0])) break
    // Skip an owned object such as a ReplicaSet, because its growth duplicates that of its owner.
    if (found.length > 0 && change.after !== null && controllerOf(change.after.object) !== null) continue
    const current = await history.at(change.key, onset.revision)
    const isOwn = change.key === workload.key
    const isUndone = current === null || total(current) - total(change.before) <= (isOwn ? 0 : largestOwn)
    if (!isUndone && (isOwn || (await (competes?.(current) ?? true)))) found.push(change)
  }
  return found
}
