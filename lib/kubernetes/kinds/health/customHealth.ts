import type { HealthCheck, HealthRule } from '../../../core/cluster/healthRule'
import { isJsonObject, type JsonObject } from '../../decode/decodeObject'
import { integerAt, objectAt, textAt } from '../../decode/fields'
import { apiGroupOf, metadataOf } from '../../decode/identity'
import { daemonSetCounts } from '../daemonSet'
import type { PodCounts } from '../kind'
import { assessment, type HealthAssessment } from './assessment'
import { builtInHealthRules } from './builtInRules'
import { conventionalHealth, generationOf, type StatusCondition, statusConditions } from './conventions'

/** Assesses a custom resource. User rules take precedence, then Argo CD scripts, built-in rules and conventions.ts. */

export const noStatus = 'NoStatus'

export const rulesFor = (object: JsonObject, userRules: readonly HealthRule[]): HealthRule[] =>
  matchingRules(object, [...userRules, ...builtInHealthRules])

export function matchingRules(object: JsonObject, rules: readonly HealthRule[]): HealthRule[] {
  const [group, kind] = [apiGroupOf(object.apiVersion), textAt(object, 'kind') ?? '']
  return rules.filter(
    (rule) =>
      (rule.group.startsWith('*.') ? group.endsWith(rule.group.slice(1)) : rule.group === group) &&
      (rule.kinds?.includes(kind) ?? true),
  )
}

export function customReplicaCounts(object: JsonObject, rules: readonly HealthRule[]): PodCounts {
  const [spec, status] = [objectAt(object, 'spec'), objectAt(object, 'status')]
  const zero = rules.some((rule) => rule.omitsZeroCounts) ? 0 : null
  if (integerAt(status, 'desiredNumberScheduled') !== null) return daemonSetCounts(status)
  return {
    desired: integerAt(spec, 'replicas'),
    current: integerAt(status, 'replicas'),
    updated: integerAt(status, 'updatedReplicas'),
    ready: integerAt(status, 'readyReplicas') ?? (integerAt(status, 'availableReplicas') === null ? zero : null),
    available: integerAt(status, 'availableReplicas') ?? zero,
  }
}

/** `rules` come from {@link rulesFor}. */
export function customHealth(object: JsonObject, rules: readonly HealthRule[]): HealthAssessment {
  const [metadata, spec, status] = [metadataOf(object), objectAt(object, 'spec'), objectAt(object, 'status')]
  if (metadata.deletionTimestamp) return assessment('Progressing', ['Terminating'], 'The object is being deleted.')
  // Suspension is checked before the generation, because a suspended controller does not observe new generations.
  const pause = ['suspend', 'suspended', 'paused'].find((name) => spec[name] === true)
  if (pause !== undefined) return assessment('Suspended', ['Suspended'], `spec.${pause} is true.`)

  const conditions = relevantConditions(object, rules)
  const generation = integerAt(metadata, 'generation')
  // Use the newest observed generation, because a condition that has not changed may keep an older one.
  const conditionGenerations = conditions.map((one) => one.observedGeneration ?? 0)
  const observed = Math.max(0, generationOf(status.observedGeneration) ?? 0, ...conditionGenerations)
  const lag =
    generation !== null && observed > 0 && observed < generation
      ? assessment(
          'Progressing',
          ['LatestGenerationNotObserved'],
          `The status describes generation ${observed}, but the object is at generation ${generation}.`,
        )
      : null

  const counts = customReplicaCounts(object, rules)
  const found =
    firstMatch(object, rules, conditions) ??
    conventionalHealth(object, conditions, isPartitioned(spec) ? { ...counts, updated: null } : counts)
  // A failing controller may stop updating observedGeneration. Append its last error, so that the lag does not hide it.
  if (lag !== null)
    return found?.health === 'Degraded' && found.message
      ? { ...lag, message: `${lag.message} It reported: ${found.message}` }
      : lag
  if (found !== null) return found
  const hasStatus = Object.keys(status).some((name) => name !== 'observedGeneration' && name !== 'replicas')
  if (hasStatus) {
    const message = 'The status follows no known convention. Add a health rule for this kind.'
    return assessment('Unknown', ['UnrecognizedStatus'], message)
  }
  const expectsStatus = rules.some((rule) => rule.kinds !== undefined)
  return assessment(expectsStatus ? 'Progressing' : 'Unknown', [noStatus], 'No controller has reported a status.')
}

/** Prefers the script's result to etcdscope's (`own`), unless the object is terminating or a user's check matches. */
export function withScriptResult(
  own: HealthAssessment,
  scripted: HealthAssessment | null,
  object: JsonObject,
  userRules: readonly HealthRule[],
): HealthAssessment {
  if (scripted === null || metadataOf(object).deletionTimestamp) return own
  const rules = matchingRules(object, userRules)
  if (firstMatch(object, rules, relevantConditions(object, rulesFor(object, userRules))) !== undefined) return own
  // A script reports no specific reason. Use the reason from `own` if both agree on the health.
  const agrees = own.health === scripted.health && own.health !== 'Unknown'
  return { ...scripted, reason: agrees ? own.reason : scripted.reason, isScripted: true }
}

function relevantConditions(object: JsonObject, rules: readonly HealthRule[]): StatusCondition[] {
  const ignored = rules.flatMap((rule) => rule.ignoreConditions ?? [])
  return statusConditions(objectAt(object, 'status')).filter(({ type }) => !ignored.includes(type))
}

const firstMatch = (object: JsonObject, rules: readonly HealthRule[], conditions: readonly StatusCondition[]) =>
  rules.flatMap((rule) => rule.checks ?? []).flatMap((check) => applyCheck(check, object, conditions) ?? [])[0]

/** A partition keeps some replicas on the old version on purpose. */
function isPartitioned(spec: JsonObject): boolean {
  const strategy = objectAt(spec, 'updateStrategy')
  return Boolean(strategy.partition ?? objectAt(strategy, 'rollingUpdate').partition)
}

function applyCheck(
  check: HealthCheck,
  object: JsonObject,
  conditions: readonly StatusCondition[],
): HealthAssessment | null {
  const isWanted = (value: unknown, wanted = check.in) =>
    wanted?.some((one) => String(one).toLowerCase() === String(value).toLowerCase())
  if (check.field === undefined) {
    const found = conditions.find(
      ({ type, status }) => type === check.condition && isWanted(status, check.in ?? ['True']),
    )
    return found === undefined || (check.unlessReason !== undefined && found.reason === check.unlessReason)
      ? null
      : assessment(check.health, [check.reason, found.reason, found.type], found.message)
  }
  const path = check.field.replace(/^\./, '').replaceAll('[*]', '').split('.')
  const value = valuesAt(object, path).find((one) => isWanted(one) !== false)
  if (value === undefined) return null
  const message = [
    ...valuesAt(object, [...path.slice(0, -1), 'message']),
    ...valuesAt(object, ['status', 'message']),
  ].find((one) => typeof one === 'string')
  const stated = typeof value === 'object' ? null : `${check.field} is ${String(value).slice(0, 200)}.`
  return assessment(check.health, [check.reason, typeof value === 'string' ? value : null], message ?? stated)
}

/** A list on the path is expanded to its items. */
const valuesAt = (object: JsonObject, path: readonly string[]): unknown[] =>
  path.reduce<unknown[]>(
    (parents, name) =>
      parents.flatMap((parent) => (isJsonObject(parent) && Object.hasOwn(parent, name) ? (parent[name] ?? []) : [])),
    [object],
  )
