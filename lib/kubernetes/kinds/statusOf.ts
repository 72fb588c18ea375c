/**
 * Computes the status of any Kubernetes object exactly as kstatus does
 * (https://github.com/kubernetes-sigs/cli-utils/tree/master/pkg/kstatus). It applies the generic rules, then the kind's
 * rule, then the Ready condition. It never throws, and returns Unknown where kstatus returns an error.
 */
import { isJsonObject, type JsonObject } from '../decode/decodeObject'
import { type Condition, conditionsOf, integerAt, objectAt } from '../decode/fields'
import { apiGroupOf } from '../decode/identity'
import type { StatusRule } from './kind'
import { kindOfObject } from './kinds'
import { current, failed, inProgress, type ObjectStatus, unknown } from './objectStatus'

export type { ObjectStatus } from './objectStatus'

/** `nowMs` is the time of the version in epoch milliseconds. It affects only the 15 s scheduling window of a Pod. */
export function statusOf(object: JsonObject, nowMs: number): ObjectStatus {
  const { metadata } = object
  if (metadata !== undefined && !isJsonObject(metadata)) return unreadable('metadata is not an object')
  const { deletionTimestamp } = metadata ?? {}
  if (deletionTimestamp !== undefined && deletionTimestamp !== null && typeof deletionTimestamp !== 'string') {
    return unreadable('metadata.deletionTimestamp is not a time')
  }
  if (deletionTimestamp) return { status: 'Terminating', reason: null, message: 'Resource scheduled for deletion' }
  const late = generationStatus(object, metadata ?? {})
  if (late !== null) return late
  const conditions = conditionsOf(object)
  if (conditions === null) return unreadable('status.conditions cannot be read')
  return (
    standardStatus(conditions) ??
    ruleOf(object)?.(object, conditions, nowMs) ??
    readyStatus(conditions) ??
    current('Resource is current')
  )
}

function unreadable(problem: string): ObjectStatus {
  return unknown('Unreadable', `The object cannot be evaluated: ${problem}.`)
}

function ruleOf({ apiVersion, kind }: JsonObject): StatusRule | undefined {
  return typeof kind === 'string' ? kindOfObject(apiGroupOf(apiVersion), kind)?.status : undefined
}

function generationStatus(object: JsonObject, metadata: JsonObject): ObjectStatus | null {
  const generation = integerAt(metadata, 'generation')
  const observed = integerAt(objectAt(object, 'status'), 'observedGeneration')
  if (generation === null || observed === null || generation === observed) return null
  const kind = typeof object.kind === 'string' ? object.kind : ''
  return inProgress(
    'LatestGenerationNotObserved',
    `${kind} generation is ${generation}, but latest observed generation is ${observed}`,
  )
}

/** Evaluates the standard kstatus conditions. The first true one in the object determines the result. */
function standardStatus(conditions: readonly Condition[]): ObjectStatus | null {
  for (const { type, status, reason, message } of conditions) {
    if (status !== 'True') continue
    if (type === 'Reconciling') return inProgress(reason, message)
    if (type === 'Stalled') return failed(reason, message)
  }
  return null
}

function readyStatus(conditions: readonly Condition[]): ObjectStatus | null {
  for (const { type, status, reason, message } of conditions) {
    if (type !== 'Ready') continue
    if (status === 'True') return current('Resource is Ready')
    if (status === 'False' || status === 'Unknown') return inProgress(reason, message)
  }
  return null
}
