import type { HealthStatus } from '../../../core/cluster/healthRule'
import { isJsonObject, type JsonObject } from '../../decode/decodeObject'
import { objectAt, objectsAt, textAt } from '../../decode/fields'
import type { PodCounts } from '../kind'
import { assessment, type HealthAssessment, healthy } from './assessment'
import { healthFromKeywords } from './keywords'

/** Reads the status of a custom resource by the conventions that most operators follow. */

export interface StatusCondition {
  readonly type: string
  readonly status: string
  readonly reason: string
  readonly message: string
  readonly observedGeneration: number | null
}

/** Reads a generation from a number or from text, which is how Argo Rollouts writes it. */
export function generationOf(value: unknown): number | null {
  if (typeof value === 'string') return /^\d{1,8}$/.test(value) ? Number(value) : null
  return Number.isSafeInteger(value) ? Number(value) : null
}

/** Status fields with these names are skipped. They describe past operations, whose failures may no longer matter. */
const pastFields = /^(last|previous|desired|operationState)|history/i

const entriesOf = (status: JsonObject, names = /./) =>
  Object.keys(status).flatMap((name) => (names.test(name) && !pastFields.test(name) ? objectsAt(status, name) : []))

/** Includes the conditions of list entries in the status, such as a route's parents. */
export function statusConditions(status: JsonObject): StatusCondition[] {
  const all = [status, ...entriesOf(status)].flatMap((parent) => objectsAt(parent, 'conditions'))
  return all.map((one) => ({
    type: textAt(one, 'type') ?? '',
    // Argo CD's conditions have no status. They apply while they are listed.
    status: String(one.status ?? 'True').replace(/^(true|false)$/, (word) => (word === 'true' ? 'True' : 'False')),
    reason: textAt(one, 'reason') ?? '',
    message: textAt(one, 'message') ?? '',
    observedGeneration: generationOf(one.observedGeneration),
  }))
}

/** These conditions summarise the object. Most others describe one component or step. */
const summaryTypes = /^(Ready|Available|Healthy|Succeeded)$/i
/** If one of these conditions is False, the operator rejected the spec or cannot apply it. */
const requiredTypes = /^(Accepted|Programmed|Admitted|Synced|Synchronized|Reconciled|Established|Valid|Validated)$/i
const transitionalReasons = /Not(Ready|Running|Available|Complete|Yet)|DoesNotExist|Unavailable$/

function conditionHealth({ type, status, reason }: StatusCondition): HealthStatus | null {
  const ofReason = healthFromKeywords(reason)
  if (summaryTypes.test(type) || requiredTypes.test(type)) {
    if (status === 'True') return 'Healthy'
    if (ofReason === 'Suspended' || ofReason === 'Progressing') return ofReason
    return status === 'False' ? 'Degraded' : ofReason === 'Degraded' ? 'Degraded' : 'Progressing'
  }
  // Ansible operators set Running while they reconcile. It does not mean that the resource is healthy.
  if (type === 'Running' && reason === 'Running') return null
  const ofType = healthFromKeywords(type)
  if (type === 'Progressing' && status === 'Unknown' && reason === '') return 'Progressing'
  if (status !== 'True')
    return status === 'False' && ofReason === 'Degraded' && ofType !== 'Degraded' && !transitionalReasons.test(reason)
      ? 'Degraded'
      : null
  // Ignore Progressing=True with a success reason. Many operators leave it set when done, as Deployments do.
  if (ofType === 'Progressing' && ofReason === 'Healthy') return null
  if (ofType === 'Degraded' && ofReason === 'Progressing') return 'Progressing'
  if (ofType === 'Healthy' && ofReason === 'Degraded') return 'Degraded'
  return ofType
}

const isPendingStep = ({ type, status, reason }: StatusCondition) =>
  status !== 'True' && healthFromKeywords(reason) === 'Progressing' && healthFromKeywords(type) !== 'Degraded'

/**
 * Matches a failed component condition. `FooHealthy=False` always counts. `FooReady=False` and `FooAvailable=False` do
 * not count if the object as a whole is ready, because the component may be optional.
 */
const isUnwellComponent = ({ type, status, reason }: StatusCondition, isReady: boolean) =>
  status === 'False' &&
  (isReady ? /[a-z]Healthy$/ : /[a-z](Healthy|Ready|Available)$/).test(type) &&
  healthFromKeywords(type) === 'Healthy' &&
  !/Disabled|Not(Enabled|Configured|Required|Requested|Applicable)/.test(reason)

const phaseFields = /^(phase|state|status|health|\w+(Phase|State|Status))$/
const errorFields = /^(err|error|failure)(Message|Msg|Reason|Description)?$/
const verdictFields = /^(healthy|pass|passed|valid)$/

/** Whether the status has a field in which operators state a phase, whatever its value. */
export const hasPhase = (status: JsonObject): boolean =>
  ['phase', 'state', 'currentPhase', 'currentState'].some((name) => status[name] != null)

function phasesOf(status: JsonObject): HealthAssessment[] {
  const message = textAt(status, 'message') ?? textAt(status, 'reason')
  return Object.entries(status).flatMap(([name, value]) => {
    if (name === 'ready' && typeof value === 'boolean')
      return assessment(value ? 'Healthy' : 'Progressing', ['NotReady'], message)
    if (value === false && verdictFields.test(name))
      return assessment('Degraded', [], message ?? `status.${name} is false.`)
    const error = name === 'errors' && Array.isArray(value) ? value[0] : errorFields.test(name) ? value : null
    if (typeof error === 'string' && !/^(none|null|nil|)$/i.test(error))
      return assessment('Degraded', [error, 'Error'], error)
    const word = !isJsonObject(value)
      ? value
      : phaseFields.test(name)
        ? (value.status ?? value.state ?? value.phase)
        : value.health
    if (typeof word !== 'string' || pastFields.test(name) || !(phaseFields.test(name) || isJsonObject(value))) return []
    const health = /warn/i.test(word) ? 'Degraded' : healthFromKeywords(word)
    const ownMessage = isJsonObject(value) ? textAt(value, 'message') : message
    return health === null ? [] : assessment(health, [word], ownMessage ?? `The status is "${word.slice(0, 200)}".`)
  })
}

/** Finds phases in nested status fields, because some operators report a status for each component. */
function nestedPhases(parent: JsonObject, depth = 2): HealthAssessment[] {
  const children =
    depth === 0
      ? []
      : Object.keys(parent)
          .filter((name) => !pastFields.test(name))
          .map((name) => objectAt(parent, name))
  return children.flatMap((child) => (hasPhase(child) ? phasesOf(child) : nestedPhases(child, depth - 1)))
}

/** Assesses replica counts. Surplus replicas are healthy, because shards and blue-green releases cause them. */
export function countHealth({ desired, current, updated, ready, available }: PodCounts): HealthAssessment | null {
  const serving = available ?? ready
  if (desired === null) return null
  if (serving !== null && serving < desired)
    return assessment('Progressing', ['LessAvailable'], `${serving} of ${desired} replicas are available.`)
  if (current !== null && current < desired)
    return assessment('Progressing', ['Scaling'], `${current} replicas exist, and ${desired} are desired.`)
  if (updated !== null && updated < desired)
    return assessment('Progressing', ['LessUpdated'], `${updated} of ${desired} replicas are updated.`)
  return serving === null ? null : healthy
}

/** Null if the status follows no known convention. */
export function conventionalHealth(
  object: JsonObject,
  conditions: readonly StatusCondition[],
  counts: PodCounts,
): HealthAssessment | null {
  const status = objectAt(object, 'status')
  const read = conditions.flatMap((one) => {
    const health = conditionHealth(one)
    return health === null ? [] : { ...assessment(health, [one.reason, one.type], one.message), condition: one }
  })
  const stated = phasesOf(status)
  const nested = conditions.length > 0 ? [] : nestedPhases(status)
  const failedEntries = entriesOf(status, /Status(es)?$/).flatMap((entry) =>
    phasesOf(entry).filter(({ health }) => health === 'Degraded'),
  )
  const phases = [
    ...stated,
    ...nested.filter(({ health }) => stated.length === 0 || health === 'Degraded'),
    ...failedEntries,
  ]
  const replicaHealth = countHealth(counts)
  const isReady = read.some(({ health, condition }) => health === 'Healthy' && summaryTypes.test(condition.type))
  const isWorking =
    phases.some(({ health }) => health === 'Progressing') ||
    read.some(({ health, condition }) => health === 'Progressing' && condition.status === 'True') ||
    conditions.some(isPendingStep)

  const signals = read.flatMap(({ condition, ...one }): HealthAssessment | [] => {
    const isMain = summaryTypes.test(condition.type) || requiredTypes.test(condition.type)
    if (one.health !== 'Degraded' || condition.status === 'True') return one
    if (!isMain) return isReady && condition.type !== 'Progressing' ? [] : one
    // An operator also reports not ready while paused or reconciling. In those states, only a failure reason counts.
    const hasFailed = healthFromKeywords(condition.reason) === 'Degraded' && !transitionalReasons.test(condition.reason)
    const isPaused = phases.some(({ health }) => health === 'Suspended')
    if (!hasFailed && isPaused) return []
    return !hasFailed && isWorking ? { ...one, health: 'Progressing' } : one
  })
  const all = [...signals, ...phases, ...(replicaHealth === null ? [] : [replicaHealth])]
  const first = (health: HealthStatus) => all.find((one) => one.health === health)
  const problem = first('Degraded') ?? first('Suspended') ?? first('Progressing')
  if (problem !== undefined) return problem
  // Look for an unfinished step, because one successful condition does not mean that all steps succeeded.
  const waiting = conditions.find(
    (one) => isPendingStep(one) || (one.status !== 'True' && healthFromKeywords(one.type) === 'Healthy'),
  )
  if (waiting !== undefined && !isReady && (phases.length === 0 || isPendingStep(waiting)))
    return assessment('Progressing', [waiting.reason, waiting.type], waiting.message)
  const unwell = conditions.find((one) => isUnwellComponent(one, isReady))
  if (unwell !== undefined) return assessment('Degraded', [unwell.reason, unwell.type], unwell.message)
  if (Array.isArray(status.conditions) && status.conditions.length + all.length === 0 && counts.current === null)
    return assessment('Progressing', ['NoConditions'], 'The controller has not reported any condition yet.')
  // If the phase is not recognized, ready replicas are not enough to report healthy.
  if (hasPhase(status) && stated.length === 0 && !isReady) return null
  // Do not report healthy if an unfamiliar condition is True and its reason names a failure. It may be a warning.
  if (
    conditions.some(
      (one) => one.status === 'True' && conditionHealth(one) === null && healthFromKeywords(one.reason) === 'Degraded',
    )
  )
    return null
  // A route has separate conditions for each parent. Success for one parent does not imply success for the others.
  const isUnconfirmed = (entry: JsonObject) =>
    Array.isArray(entry.conditions) && !statusConditions(entry).some((one) => conditionHealth(one) === 'Healthy')
  if (status.conditions === undefined && stated.length === 0 && entriesOf(status).some(isUnconfirmed)) return null
  return first('Healthy') ?? null
}
