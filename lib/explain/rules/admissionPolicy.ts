import { isJsonObject, type JsonObject } from '../../kubernetes/decode/decodeObject'
import { apiGroupOf } from '../../kubernetes/decode/identity'
import { labelsOf, objectIn, objectsIn, textIn, textsIn } from '../../kubernetes/dependencies/paths'
import { templateOf } from '../../kubernetes/dependencies/podSpec'
import { matchesSelector } from '../../kubernetes/dependencies/selectors'
import { type Chain, noCause } from '../chain'
import { lastBreak, specOf } from '../lastBreak'
import type { ObjectHistory } from '../objectHistory'
import { keyOfKind } from '../ownership'
import { type Projection, suspectsIn } from '../suspects'
import { policyOrTemplate } from './policy'
import type { PodRejection } from './rejection'
import { coversCreation } from './webhookMatch'

/** Explains a denial by a ValidatingAdmissionPolicy. The CEL is not run, only searched for the fields that it reads. */

/** The field paths that the expressions read from `params`. A path ends before a method call or a computed index. */
const parameterPaths = (code: string): string[][] =>
  [...code.matchAll(/\bparams\b((?:\.\??\w+\b(?!\()|\[\??(?:'[^']*'|"[^"]*")\])*)/g)].map(([, path = '']) =>
    [...path.matchAll(/'([^']*)'|"([^"]*)"|(\w+)/g)].map((parts) => parts[1] ?? parts[2] ?? parts[3] ?? ''),
  )

function valueAt(object: JsonObject | null, path: readonly string[]): unknown {
  // An empty path means that the CEL uses `params` without a field, in a null check or an alias.
  // Return the whole object except for its metadata and status, which change constantly.
  if (path.length === 0) return object && { ...object, metadata: null, status: null }
  return path.reduce<unknown>((value, name) => (isJsonObject(value) ? value[name] : undefined), object)
}

export async function admissionPolicyCause(
  history: ObjectHistory,
  rejection: PodRejection,
  [policyName = '', bindingName = '']: readonly string[],
): Promise<Chain> {
  const { workload, onset, message } = rejection
  const at = onset.revision
  const policy = await history.get('validatingadmissionpolicies', null, policyName, at)
  const binding = await history.get('validatingadmissionpolicybindings', null, bindingName, at)
  if (!(await history.canSee('validatingadmissionpolicies', null)) || policy === null) return noCause
  const namespace = history.keyOf('namespaces', null, workload.namespace ?? '')
  const sources = [policy.key, namespace, ...(binding ? [binding.key] : [])].map((key) => specOf({ key }))
  const start = await lastBreak(history, sources, at, ({ get }) => {
    const bound = binding && get(binding.key)
    const selects = (match: JsonObject) =>
      matchesSelector(objectIn(match, 'namespaceSelector'), labelsOf(get(namespace))) &&
      matchesSelector(objectIn(match, 'objectSelector'), labelsOf(templateOf(workload.object))) &&
      (match.resourceRules === undefined || objectsIn(match, 'resourceRules').some((rule) => coversCreation(rule)))
    return (
      get(policy.key) !== null &&
      (binding === null || textsIn(bound, 'spec.validationActions').includes('Deny')) &&
      [objectIn(bound, 'spec.matchResources'), objectIn(get(policy.key), 'spec.matchConstraints')].every(selects)
    )
  })

  const validations = objectsIn(policy.object, 'spec.validations')
  const failed = validations.filter((one) => message.endsWith(textIn(one, 'message') || textIn(one, 'expression')))
  const expressions = textsIn({ validations: failed.length > 0 ? failed : validations }, 'validations.expression')
  const helpersOf = (object: JsonObject | null) =>
    ['variables', 'matchConditions'].flatMap((field) => textsIn(object, `spec.${field}.expression`))
  const code = [...expressions, ...helpersOf(policy.object)].join('\n')
  const excluded = (object: JsonObject | null, field: string) => objectsIn(object, `spec.${field}.excludeResourceRules`)
  const projections: [string, Projection][] = [
    [
      policy.key,
      (object) => [
        expressions.map((one) => textsIn(object, 'spec.validations.expression').includes(one)),
        helpersOf(object),
        excluded(object, 'matchConstraints'),
        /resulted in error|failed to configure/.test(message) && textIn(object, 'spec.failurePolicy'),
      ],
    ],
  ]
  if (binding !== null)
    projections.push([binding.key, (one) => [objectIn(one, 'spec.paramRef'), excluded(one, 'matchResources')]])
  const reference = objectIn(binding?.object, 'spec.paramRef')
  if (reference.name !== undefined) {
    const type = objectIn(policy.object, 'spec.paramKind')
    const named = { kind: textIn(type, 'kind'), group: apiGroupOf(type.apiVersion), name: textIn(reference, 'name') }
    const key = await keyOfKind(history, named, textIn(reference, 'namespace') || workload.namespace)
    projections.push([key, (object) => object && parameterPaths(code).map((path) => valueAt(object, path))])
  } else if (reference.selector !== undefined) history.isIncomplete = true
  return policyOrTemplate(history, rejection, {
    start,
    edits: async (after) =>
      (await Promise.all(projections.map(([key, project]) => suspectsIn(history, key, after, at, project)))).flat(),
    // A container's field counts only if the CEL also mentions it, such as `image` in `containers[web].image`.
    reads: ({ path }) =>
      code.includes(path[0] ?? '') && (!/^(initC|c)ontainers$/.test(path[0] ?? '') || code.includes(path[2] ?? '')),
  })
}
