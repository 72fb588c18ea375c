import { typeAsEdit } from '../contract/history/routine'
import type { JsonObject } from '../kubernetes/decode/decodeObject'
import { isGone, isSame, labelsOf, objectIn } from '../kubernetes/dependencies/paths'
import { type Difference, differences } from '../kubernetes/describe/differences'
import { undoPatch } from '../kubernetes/restore/undoPatch'
import { type CausalStep, type Chain, noCause, type Reason, rootOf, type Suspicion, unproven, weightOf } from './chain'
import { originOf } from './follow'
import { editsOf, readObjectChange } from './lastBreak'
import type { ObjectHistory } from './objectHistory'
import { changeAt, operationOf } from './operation'
import type { ObjectChange, ObjectVersion } from './version'

/** Collects and ranks the changes that can matter where a dependency cannot be evaluated. */

export interface Suspect {
  readonly change: ObjectChange
  readonly found: readonly Difference[]
}

/** Reduces an object to the fields that can matter. */
export type Projection = (object: JsonObject | null) => unknown

const maxDifferences = 200
const maxSuspects = 8

/** Drops the differences that were later reverted, and the reverts themselves. The input is oldest first. */
export function unreverted(suspects: readonly Suspect[]): Suspect[] {
  const byField = new Map<string, Difference[]>()
  for (const { change, found } of suspects) {
    for (const difference of found) {
      const field = JSON.stringify([change.key, difference.path])
      const earlier = byField.get(field) ?? []
      const restored = earlier.findIndex(({ before }) => isSame(before, difference.after))
      byField.set(field, restored < 0 ? [...earlier, difference] : earlier.slice(0, restored))
    }
  }
  const kept = new Set([...byField.values()].flat())
  return suspects
    .map(({ change, found }) => ({ change, found: found.filter((one) => kept.has(one)) }))
    .filter(({ found }) => found.length > 0)
}

/** Returns the changes that altered the fields that `project` selects, and that were not reverted later. */
export function lastingChanges(changes: readonly ObjectChange[], project: Projection): ObjectChange[] {
  const of = (version: ObjectVersion | null) => project(version?.object ?? null)
  return unreverted(
    changes.map((change) => ({ change, found: differences(of(change.before), of(change.after), [], maxDifferences) })),
  ).map(({ change }) => change)
}

/** {@link lastingChanges} of one object in (after, through]. */
export async function suspectsIn(
  history: ObjectHistory,
  key: string,
  after: bigint,
  through: bigint,
  project: Projection,
): Promise<ObjectChange[]> {
  return lastingChanges(await editsOf(history, key, after, through), project)
}

/** Like {@link suspectsIn}, with the differences. Deleting an object and creating it again counts as one edit. */
export async function netEdits(
  history: ObjectHistory,
  key: string,
  after: bigint,
  through: bigint,
  project: Projection,
): Promise<Suspect[]> {
  const edits: ObjectChange[] = []
  for (const change of await editsOf(history, key, after, through)) {
    const deletion = edits.at(-1)?.after === null ? edits.pop() : undefined
    edits.push(deletion === undefined ? change : { ...change, before: deletion.before })
  }
  const of = (version: ObjectVersion | null) => (version === null ? undefined : project(version.object))
  return unreverted(
    edits.map((change) => ({ change, found: differences(of(change.before), of(change.after), [], maxDifferences) })),
  )
}

/** Returns the unreverted changes in (after, at] to the selected fields of any LimitRange in the namespace. */
export async function limitRangeEdits(
  history: ObjectHistory,
  namespace: string | null,
  { after, at }: { readonly after: bigint; readonly at: bigint },
  project: Projection,
): Promise<ObjectChange[]> {
  const filter = { resources: ['limitranges'], namespaces: [namespace ?? ''], fromRevision: after + 1n, toRevision: at }
  const rows = (await history.changes(filter, 100)).toReversed()
  return lastingChanges(await Promise.all(rows.map((row) => readObjectChange(history, row))), project)
}

/** Sorts suspects, the most likely first. An operation is listed once, as its most suspect write. */
export async function ranked(history: ObjectHistory, suspects: readonly Suspicion[]): Promise<Suspicion[]> {
  const sorted = suspects.toSorted(
    (a, b) =>
      weightOf(b.reasons) - weightOf(a.reasons) ||
      (a.distanceMs ?? 0) - (b.distanceMs ?? 0) ||
      Number(b.step.revision - a.step.revision),
  )
  const seen = new Set<bigint>()
  const distinct: Suspicion[] = []
  for (const suspect of sorted) {
    if (distinct.length === maxSuspects) break
    const change = await changeAt(history, suspect.step)
    const step = change === null ? suspect.step : rootOf(await originOf(history, change))
    if (step === undefined || seen.has(step.revision)) continue
    const origin = await changeAt(history, step)
    for (const { revision } of origin === null ? [step] : await operationOf(history, origin)) seen.add(revision)
    distinct.push({ ...suspect, step })
  }
  return distinct
}

export const suspecting = (changes: readonly (ObjectChange | null)[], ...reasons: Reason[]): Suspicion[] =>
  changes.filter((one) => one !== null).map((step) => ({ step, reasons }))

/**
 * Blames the changes if they are one operation, and otherwise suspects them. Use it only if every input of the failing
 * decision is recorded, so that nothing outside the cluster can be the cause.
 */
export async function soleCause(history: ObjectHistory, changes: readonly (ObjectChange | null)[]): Promise<Chain> {
  const [first, ...others] = changes.filter((one) => one !== null)
  if (first === undefined) return noCause
  const operation = others.length === 0 ? [] : await operationOf(history, first)
  if (others.every((one) => operation.some(({ revision }) => revision === one.revision)))
    return originOf(history, first)
  return unproven(
    suspecting(changes, [4, 'It changed an input of the check that fails.'], [-1, 'Other changes did so too.']),
  )
}

/** Whether one path is a prefix of the other. Both differences must start from the same version. */
const overlap = (a: Difference, b: Difference) =>
  (a.steps ?? []).every((step, at) => {
    const other = b.steps?.[at] ?? step
    if (typeof step === 'string' || typeof other === 'string')
      // A new order concerns every element.
      return step === other || typeof step !== typeof other
    if (step.oldIndex !== -1 || other.oldIndex !== -1) return step.oldIndex === other.oldIndex
    // An added element that has no key can have been edited since.
    return a.path[at] === b.path[at] || (typeof step.item === 'object' && !step.isKeyed)
  })

/** Whether the change was undone by revision `by`, or a later one stands in the way of its undo (ADR 0078). */
export async function isSuperseded(history: ObjectHistory, change: ObjectChange, by: bigint): Promise<boolean> {
  if (await isReverted(history, change, by)) return true
  const [before, after] = [change.before?.object, change.after?.object]
  // Other values, such as a redacted Secret, have no fields to compare.
  if (before?.kind === undefined || after?.kind === undefined || isGone(after)) return false
  const live = (await history.at(change.key, by))?.object
  return live === undefined || undoPatch({ before, after, live }).conflicts.length > 0
}

/** Whether every field that a change altered has its earlier value again at revision `by`. */
export async function isReverted(
  history: ObjectHistory,
  { key, revision, state }: CausalStep,
  by = history.now.revision,
): Promise<boolean> {
  if (state !== undefined || by <= revision) return false
  const change = await changeAt(history, { key, revision })
  const replaced = change?.revision === revision ? change.before?.revision : undefined
  const versions = await Promise.all([replaced ?? revision - 1n, revision, by].map((at) => history.at(key, at)))
  // A Pod that is created again under the same name does not undo the loss of the first.
  if (versions[0]?.resource === 'pods' && isGone(versions[1]?.object ?? null)) return false
  // Tools keep rewriting annotations, so they count only for a change that altered nothing but metadata.
  const isMetadata = change != null && typeAsEdit(change.row) === 'metadata'
  const annotationsOf = ({ object }: ObjectVersion) =>
    isMetadata && {
      ...objectIn(object, 'metadata.annotations'),
      'kubectl.kubernetes.io/last-applied-configuration': '',
    }
  const [before, after, present] = versions.map((version) =>
    version === null || isGone(version.object)
      ? null
      : { ...version.object, metadata: labelsOf(version.object), annotations: annotationsOf(version), status: null },
  )
  // A restored object gets new generated fields, such as the IP address of a Service.
  if (before !== null && after === null) return present !== null
  const changed = differences(before, after, [], maxDifferences)
  const remaining = differences(before, present, [], maxDifferences)
  return changed.length > 0 && !changed.some((one) => remaining.some((other) => overlap(one, other)))
}
