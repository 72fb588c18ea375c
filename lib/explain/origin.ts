import type { JsonObject } from '../kubernetes/decode/decodeObject'
import { isGone, isSame, labelsOf, numberIn, objectsIn } from '../kubernetes/dependencies/paths'
import { replicasOf } from '../kubernetes/dependencies/podSpec'
import { matchesSelector } from '../kubernetes/dependencies/selectors'
import { type Chain, firstRooted, leadingTo, noCause, rootedAt } from './chain'
import { isByPerson, originOf } from './follow'
import { editsOf, lastBreakOf, readObjectChange, specOf } from './lastBreak'
import type { ObjectHistory } from './objectHistory'
import { autoscalerOf, hasSameTemplate, ownerOf } from './ownership'
import { deletionCause } from './rules/deletion'
import { taintCause } from './rules/nodeState'
import { soleCause, suspectsIn } from './suspects'
import type { ObjectChange, ObjectVersion } from './version'

/** A controller is assumed to react to a change, such as an edit of an object's owner, within this time. */
const reactionMs = 120_000

/** Traces a controller's write back to the change that triggered it. Any other change is its own root cause. */
export async function traceChange(history: ObjectHistory, change: ObjectChange): Promise<Chain> {
  if (history.isRelisted(change.row)) {
    history.isIncomplete = true
    return noCause
  }
  const step = { key: change.key, revision: change.revision }
  const isDeletion = change.before !== null && !isGone(change.before.object) && isGone(change.after?.object ?? null)
  const earlier = isDeletion
    ? await deletionCause(history, change)
    : (await isByPerson(history, change))
      ? noCause
      : await firstRooted(
          ...[taintCause, autoscalerCause, aggregationCause, ownerCause].map((rule) => () => rule(history, change)),
        )
  return earlier.isRooted && (earlier.steps[0]?.revision ?? 0n) < change.revision
    ? leadingTo(earlier, step)
    : rootedAt(step)
}

/** Blames an edit of an autoscaler's minimum or maximum that forced this scaling. Scaling due to load has no author. */
async function autoscalerCause(history: ObjectHistory, { before, after, revision }: ObjectChange): Promise<Chain> {
  if (before === null || after === null || replicasOf(before.object) === replicasOf(after.object)) return noCause
  const autoscaler = await autoscalerOf(history, after, revision)
  if (autoscaler === undefined) return noCause
  const [from, to] = [replicasOf(before.object), replicasOf(after.object)]
  const forcesIt = (object: JsonObject | null) =>
    object !== null && numberIn(object, to > from ? 'spec.minReplicas' : 'spec.maxReplicas') === to
  const bound = await lastBreakOf(history, specOf(autoscaler), revision, forcesIt)
  const reached = await lastBreakOf(history, specOf(before), revision - 1n, (object) => replicasOf(object) === from)
  return bound !== null && bound.revision > (reached?.revision ?? 0n) ? originOf(history, bound) : noCause
}

/** Finds why an aggregated ClusterRole lost a rule: a change to one of the roles that its rules are copied from. */
async function aggregationCause(
  history: ObjectHistory,
  { before, after, revision, atMs }: ObjectChange,
): Promise<Chain> {
  const selectors = objectsIn(after?.object, 'aggregationRule.clusterRoleSelectors')
  if (selectors.length === 0) return noCause
  const filter = { resources: ['clusterroles'], fromMs: atMs - reactionMs, toRevision: revision - 1n }
  const changes = await Promise.all((await history.changes(filter, 20)).map((row) => readObjectChange(history, row)))
  const lacks = (rules: readonly JsonObject[]) => (rule: JsonObject) => !rules.some((one) => isSame(one, rule))
  const lost = objectsIn(before?.object, 'rules').filter(lacks(objectsIn(after?.object, 'rules')))
  const suppliedBy = (role: ObjectVersion | null) =>
    role && selectors.some((one) => matchesSelector(one, labelsOf(role.object))) ? objectsIn(role.object, 'rules') : []
  const withdraws = (part: ObjectChange) =>
    lost.some((rule) => !lacks(suppliedBy(part.before))(rule) && lacks(suppliedBy(part.after))(rule))
  return soleCause(history, changes.filter(withdraws))
}

/** Traces a controller's write to an owned object, such as a ReplicaSet, back to a spec change of the owner. */
async function ownerCause(history: ObjectHistory, change: ObjectChange): Promise<Chain> {
  const { after, revision } = change
  const owner = after && after.resource !== 'pods' ? await ownerOf(history, after, revision) : null
  if (after === null || owner === null) return noCause
  if (after.resource === 'replicasets' && owner.resource === 'deployments') {
    const isReplaced = (object: JsonObject | null) => object !== null && !hasSameTemplate(object, after.object)
    const hasSameSize = (object: JsonObject | null) => replicasOf(object) === replicasOf(owner.object)
    const isBroken = isReplaced(owner.object) ? isReplaced : hasSameSize
    return originOf(history, await lastBreakOf(history, specOf(owner), revision, isBroken))
  }
  // The controller has already handled the owner's edits from before its previous write of this object. Ignore them.
  const since = await history.revisionBefore(change, reactionMs)
  const previous = change.before && (await editsOf(history, after.key, since, revision - 1n)).at(-1)
  const edits = await suspectsIn(history, owner.key, previous?.revision ?? since, revision, (object) => object?.spec)
  return soleCause(history, edits)
}
