import type { JsonObject } from '../decode/decodeObject'
import { objectAt, objectsAt, textAt } from '../decode/fields'
import { controllerOf, metadataOf, timeAt } from '../decode/identity'
import { hasGeneratedName, hasSerialName, seriesOf } from './runNames'
import { workOf } from './runWork'

/** Recognizes a run by its structure. A run works once and then ends, such as a Job, a build or a backup (ADR 0095). */

export interface RunFacts {
  /** The name that the runs of one schedule or pipeline share. */
  readonly series: string
  readonly phase: 'pending' | 'running' | 'finished'
  /** Set for an add-on's record of one Pod or issuance. It is listed like a finished run, as its owner has the state. */
  readonly recordOf?: { readonly kind: string; readonly name: string }
  /** Equal for finished Jobs or Pods that did the same work. It is not keyed, so it must not be stored with a transition. */
  readonly work?: string
  /** When it finished, according to its status. */
  readonly endedMs?: number
}

const startFields = ['startTime', 'startedAt', 'startTimestamp']
const endFields = [
  ...['completionTime', 'completionTimestamp', 'completedAt', 'finishedAt', 'finishTime'],
  ...['endTime', 'stoppedAt', 'terminationTime'],
]
const finalPhases = /^(Succeeded|Successful|Completed?|(Partially)?Failed\w*|Error)$/i

const issuanceRecords = /^(certificaterequests|(orders|challenges)\.acme)\.cert-manager\.io$/

const hasStarted = (status: JsonObject) => status.started === true || startFields.some((field) => textAt(status, field))

export const isGenerated = (object: JsonObject): boolean => controllerOf(object) !== null || hasGeneratedName(object)

/** Whether a custom resource has replicas or a schedule, or reports that it is in service. */
export function isLongLived(object: JsonObject): boolean {
  const [spec, status] = [objectAt(object, 'spec'), objectAt(object, 'status')]
  if ((spec.replicas ?? status.replicas ?? spec.schedule) !== undefined) return true
  if (status.started === true) return false
  return objectsAt(status, 'conditions').some(({ type }) => type === 'Ready' || type === 'Available')
}

/** Returns null if the object is not a run, or if its status does not show that yet. */
export function runOf(resource: string, object: JsonObject): RunFacts | null {
  const owner = issuanceRecords.test(resource) ? controllerOf(object) : null
  if (owner?.group.endsWith('cert-manager.io'))
    return { series: seriesOf(object), phase: 'finished', recordOf: { kind: owner.kind, name: owner.name } }
  const isFinished = hasFinished(resource, object)
  if (isFinished === null) {
    const owners = resource.includes('.') ? objectsAt(metadataOf(object), 'ownerReferences') : []
    const pod = owners.find(({ apiVersion, kind }) => apiVersion === 'v1' && kind === 'Pod')?.name
    return typeof pod === 'string'
      ? { series: seriesOf(object), phase: 'finished', recordOf: { kind: 'Pod', name: pod } }
      : null
  }
  const status = objectAt(object, 'status')
  const isPending = status.phase === 'Pending' || !hasStarted(status)
  if (!isFinished) return { series: seriesOf(object), phase: isPending ? 'pending' : 'running' }
  // The Pods of a Job are never listed, and their facts are shared only while they are equal.
  if (controllerOf(object)?.kind === 'Job') return { series: seriesOf(object), phase: 'finished' }
  const endedMs = endTimeOf(status)
  return { series: seriesOf(object), phase: 'finished', work: workOf(resource, object), ...(endedMs && { endedMs }) }
}

function endTimeOf(status: JsonObject): number {
  const containers = objectsAt(status, 'containerStatuses').map((container) =>
    timeAt(objectAt(objectAt(container, 'state'), 'terminated'), 'finishedAt'),
  )
  const conditions = objectsAt(status, 'conditions').map((condition) => timeAt(condition, 'lastTransitionTime'))
  const stated = [...endFields.map((field) => timeAt(status, field)), ...containers]
  const latestOf = (times: readonly (number | null)[]) => times.reduce<number>((max, ms) => Math.max(max, ms ?? 0), 0)
  return latestOf(stated) || latestOf(conditions)
}

/** Returns null if the object is not known to be a run. */
export function hasFinished(resource: string, object: JsonObject): boolean | null {
  const status = objectAt(object, 'status')
  if (resource === 'pods') {
    // Notebooks and other servers use `OnFailure` too.
    const { restartPolicy } = objectAt(object, 'spec')
    const isRun = restartPolicy === 'Never' || (restartPolicy === 'OnFailure' && isGenerated(object))
    return isRun ? finalPhases.test(textAt(status, 'phase') ?? '') : null
  }
  const conditions = objectsAt(status, 'conditions')
  const hasEnded = conditions.some((one) => one.status === 'True' && /^(Completed?|Failed)$/.test(String(one.type)))
  if (resource === 'jobs') return hasEnded
  if (!resource.includes('.') || isLongLived(object)) return null
  if (endFields.some((field) => textAt(status, field))) return true
  // A long-lived object can have a start time or the phase `Succeeded` too, so these need a further sign.
  const verdict = conditions.find(({ type }) => type === 'Succeeded')
  const isFinal = finalPhases.test(textAt(status, 'phase') ?? textAt(status, 'state') ?? '')
  if (hasStarted(status) && (verdict !== undefined || isGenerated(object)))
    return hasEnded || isFinal || verdict?.status === 'True' || verdict?.status === 'False'
  return isFinal && hasSerialName(object) ? true : null
}
