import type { JsonObject } from '../kubernetes/decode/decodeObject'
import { isGone, isSame, labelsOf } from '../kubernetes/dependencies/paths'
import { type Difference, differences } from '../kubernetes/describe/differences'
import { type CausalStep, type Chain, noCause } from './chain'
import { originOf } from './follow'
import { editsOf, readObjectChange } from './lastBreak'
import type { ObjectHistory } from './objectHistory'
import type { ObjectChange, ObjectVersion } from './version'

/**
 * Finds a cause when the logic involved cannot be evaluated, such as CEL, a webhook or an application. Every relevant
 * change since the last known success is a suspect. A suspect is reported as the cause only if it is the only one.
 */

export interface Suspect {
  readonly change: ObjectChange
  readonly found: readonly Difference[]
}

/** Reduces an object to the fields that can matter. */
export type Projection = (object: JsonObject | null) => unknown

const maxDifferences = 200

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

/** Blames the suspect if there is exactly one. If there are several, the response lists them as recent changes. */
export async function soleCause(history: ObjectHistory, suspects: readonly (ObjectChange | null)[]): Promise<Chain> {
  const distinct = [...new Map(suspects.filter((one) => one !== null).map((one) => [one.revision, one])).values()]
  if (distinct.length === 1) return originOf(history, distinct[0])
  history.suspects.push(...distinct.map(({ row }) => row))
  return noCause
}

const isIndex = (part: string) => /^\[\d+\]$/.test(part)

/** Whether one field path is a prefix of the other. A list index matches any name, as both may mean one element. */
const overlap = (a: Difference, b: Difference) =>
  a.path.every((part, index) => {
    const other = b.path[index] ?? part
    return part === other || isIndex(part) !== isIndex(other)
  })

/** Whether every field that a change altered has its earlier value again at `history.now`. */
export async function isReverted(history: ObjectHistory, { key, revision, state }: CausalStep): Promise<boolean> {
  if (state !== undefined) return false
  const versions = await Promise.all([revision - 1n, revision, history.now.revision].map((at) => history.at(key, at)))
  // A Pod that is created again under the same name does not undo the loss of the first.
  if (versions[0]?.resource === 'pods' && isGone(versions[1]?.object ?? null)) return false
  const [before, after, present] = versions.map((version) =>
    version === null || isGone(version.object)
      ? null
      : { ...version.object, metadata: labelsOf(version.object), status: null },
  )
  const changed = differences(before, after, [], maxDifferences)
  const remaining = differences(before, present, [], maxDifferences)
  return changed.length > 0 && !changed.some((one) => remaining.some((other) => overlap(one, other)))
}
