import type { JsonObject } from '../../kubernetes/decode/decodeObject'
import { isGone, isSame } from '../../kubernetes/dependencies/paths'
import { entriesOf, podSpecOf, type Reference, referencesOf } from '../../kubernetes/dependencies/podSpec'
import { type Chain, chainTo, firstRooted, noCause } from '../chain'
import { originOf } from '../follow'
import { type KeySource, lastBreak } from '../lastBreak'
import type { ObjectHistory } from '../objectHistory'
import { templateSourceOf } from '../ownership'
import type { ObjectVersion } from '../version'
import { claimFinding } from './storage'

/** Explains a reference to a missing object. Blames the later change: adding the reference or deleting the object. */

export interface Dependency {
  readonly resource: string
  readonly namespace: string | null
  readonly name: string
  /** Whether the target cannot be used. By default, whether it is deleted or terminating. */
  readonly isUnusable?: (target: JsonObject | null) => boolean
}

export async function brokenReferenceCause(
  history: ObjectHistory,
  referrer: KeySource,
  refers: (object: JsonObject) => boolean,
  { resource, namespace, name, isUnusable = isGone }: Dependency,
  at: bigint,
): Promise<Chain> {
  if (!(await history.canSee(resource, namespace))) return noCause
  const key = history.keyOf(resource, namespace, name)
  const original = await history.at(
    referrer.key,
    referrer.until !== undefined && referrer.until < at ? referrer.until : at,
  )
  // A controller or an admission plugin can add a reference that the template does not have.
  const isAdded = original === null || !refers(original.object)
  const change = await lastBreak(history, isAdded ? [{ key }] : [referrer, { key }], at, ({ get }) => {
    const object = get(referrer.key)
    return (isAdded || (object !== null && refers(object))) && isUnusable(get(key))
  })
  return originOf(history, change)
}

/** Whether the target or the referenced entry is missing. An encrypted target is assumed to have the entry. */
const lacks =
  ({ entry }: Reference) =>
  (target: JsonObject | null) =>
    isGone(target) || (entry !== null && target?.kind !== undefined && !Object.hasOwn(entriesOf(target), entry))

/** The first ConfigMap, Secret or claim without which the Pod cannot start. */
export async function unmetReference(history: ObjectHistory, pod: ObjectVersion, at: bigint) {
  const { namespace } = pod
  for (const reference of referencesOf(podSpecOf(pod.object)).filter(({ isOptional }) => !isOptional)) {
    const { resource, name, entry } = reference
    // A controller publishes this ConfigMap in every namespace.
    if (name === 'kube-root-ca.crt') continue
    const target = await history.get(resource, namespace, name, at)
    const kind = { configmaps: 'ConfigMap', secrets: 'Secret' }[resource] ?? 'PersistentVolumeClaim'
    if (lacks(reference)(target?.object ?? null) && (await history.canSee(resource, namespace))) {
      const refers = (object: JsonObject) => referencesOf(podSpecOf(object)).some((one) => isSame(one, reference))
      const dependency = { resource, namespace, name, isUnusable: lacks(reference) }
      const summary = isGone(target?.object ?? null)
        ? `${kind} ${name} is missing`
        : `${kind} ${name} has no key ${entry}`
      const cause = async () =>
        brokenReferenceCause(history, await templateSourceOf(history, pod), refers, dependency, at)
      return { summary, cause }
    }
    const claim = target?.resource === 'persistentvolumeclaims' ? await claimFinding(history, target, at) : null
    if (claim !== null) {
      const refers = (object: JsonObject) => referencesOf(podSpecOf(object)).some((one) => isSame(one, reference))
      const isBroken = { resource, namespace, name, isUnusable: () => true }
      const cause = () =>
        firstRooted(
          () => chainTo(claim),
          async () => {
            const chain = await brokenReferenceCause(
              history,
              await templateSourceOf(history, pod),
              refers,
              isBroken,
              at,
            )
            return (chain.steps[0]?.revision ?? 0n) > claim.since ? chain : noCause
          },
        )
      return { summary: `${kind} ${name} is not bound`, cause }
    }
  }
  return null
}
