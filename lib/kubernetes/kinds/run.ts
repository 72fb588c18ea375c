import type { JsonObject } from '../decode/decodeObject'
import { objectAt, objectsAt, textAt } from '../decode/fields'
import { controllerOf, metadataOf } from '../decode/identity'

/** Recognizes a run by its structure. A run works once and then ends, such as a Job, a build or a backup (ADR 0094). */

export interface RunFacts {
  /** The name that the runs of one schedule or pipeline share. */
  readonly series: string
  readonly phase: 'pending' | 'running' | 'finished'
}

const startFields = ['startTime', 'startedAt', 'startTimestamp']
const endFields = [
  ...['completionTime', 'completionTimestamp', 'completedAt', 'finishedAt', 'finishTime'],
  ...['endTime', 'stoppedAt', 'terminationTime'],
]
const finalPhases = /^(Succeeded|Successful|Completed?|(Partially)?Failed\w*|Error)$/i
const definitionFields = /^(pipeline|task|build|\w*template)Ref$/i

const timestamp = String.raw`20\d\d-?\d\d-?\d\d[-t\d.z]*|\d{8,}`
const generatedParts = [
  timestamp,
  '[0-9a-f]{8}(-[0-9a-f]{4}){3}-[0-9a-f]{12}',
  String.raw`(?=[a-f]*\d)[0-9a-f]{7,}`,
  // Kubernetes builds random suffixes without vowels.
  '[bcdfghjklmnpqrstvwxz2456789]{5,}',
  String.raw`(?=[a-z0-9]*\d[a-z])[a-z0-9]{8,}`,
]
const generatedSuffix = new RegExp(`[-.](${generatedParts.join('|')})$`)
const timestampSuffix = new RegExp(`[-.](${timestamp})$`)
const maxNameLength = 253

const nameOf = (object: JsonObject, field = 'name') => (textAt(metadataOf(object), field) ?? '').slice(0, maxNameLength)

/** Whether the API server or a schedule chose the name. Other random suffixes also occur on long-lived objects. */
export const hasSerialName = (object: JsonObject): boolean =>
  nameOf(object, 'generateName') !== '' || timestampSuffix.test(nameOf(object))

export const hasGeneratedName = (object: JsonObject): boolean =>
  nameOf(object, 'generateName') !== '' || generatedSuffix.test(nameOf(object))

/** Whether a custom resource has replicas or a schedule, or reports that it is in service. */
export function isLongLived(object: JsonObject): boolean {
  const [spec, status] = [objectAt(object, 'spec'), objectAt(object, 'status')]
  if ((spec.replicas ?? status.replicas ?? spec.schedule) !== undefined) return true
  return objectsAt(status, 'conditions').some(({ type }) => type === 'Ready' || type === 'Available')
}

/** Returns null if the object is not a run, or if its status does not show that yet. */
export function runOf(resource: string, object: JsonObject): RunFacts | null {
  const isFinished = hasFinished(resource, object)
  if (isFinished === null) return null
  const status = objectAt(object, 'status')
  const isPending = status.phase === 'Pending' || !startFields.some((field) => textAt(status, field))
  return { series: seriesOf(object), phase: isFinished ? 'finished' : isPending ? 'pending' : 'running' }
}

/** Returns null if the object is not known to be a run. */
export function hasFinished(resource: string, object: JsonObject): boolean | null {
  const status = objectAt(object, 'status')
  if (resource === 'pods') {
    const { restartPolicy = 'Always' } = objectAt(object, 'spec')
    return restartPolicy === 'Always' ? null : finalPhases.test(textAt(status, 'phase') ?? '')
  }
  const conditions = objectsAt(status, 'conditions')
  const hasEnded = conditions.some((one) => one.status === 'True' && /^(Completed?|Failed)$/.test(String(one.type)))
  if (resource === 'jobs') return hasEnded
  if (!resource.includes('.') || isLongLived(object)) return null
  if (endFields.some((field) => textAt(status, field))) return true
  // A long-lived object can have a start time or the phase `Succeeded` too, so these need a further sign.
  const verdict = conditions.find(({ type }) => type === 'Succeeded')
  const hasStarted = startFields.some((field) => textAt(status, field))
  const isFinal = finalPhases.test(textAt(status, 'phase') ?? textAt(status, 'state') ?? '')
  if (hasStarted && (verdict !== undefined || hasGeneratedName(object) || controllerOf(object) !== null))
    return hasEnded || isFinal || verdict?.status === 'True' || verdict?.status === 'False'
  return isFinal && hasSerialName(object) ? true : null
}

function seriesOf(object: JsonObject): string {
  let stem = nameOf(object, 'generateName').replace(/[-.]$/, '') || nameOf(object)
  while (generatedSuffix.test(stem)) stem = stem.replace(generatedSuffix, '')
  // Different pipelines often share a prefix such as `run-`, and one must not hide the failure of another.
  const spec = objectAt(object, 'spec')
  const field = Object.keys(spec).find((name) => definitionFields.test(name))
  const definition = field === undefined ? null : textAt(objectAt(spec, field), 'name')
  return !definition || stem.includes(definition) ? stem : `${stem}.${definition.slice(0, maxNameLength)}`
}
