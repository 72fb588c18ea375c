import { maxBigInt } from '../../core/int64'
import type { JsonObject } from '../../kubernetes/decode/decodeObject'
import { selectsNode, tolerates } from '../../kubernetes/dependencies/nodeFit'
import {
  conditionIn,
  isGone,
  isSame,
  labelsOf,
  numberIn,
  objectsIn,
  textIn,
  valuesAt,
} from '../../kubernetes/dependencies/paths'
import { podSpecOf, replicasOf } from '../../kubernetes/dependencies/podSpec'
import { type Chain, firstRooted, leadingTo, noCause, stateOf } from '../chain'
import { originOf } from '../follow'
import { editsOf, lastBreak, lastBreakOf, readObjectChange, specOf } from '../lastBreak'
import type { ObjectHistory } from '../objectHistory'
import { createdAt, hasSameTemplate, healthStepsOf, ownerOf, podsOf, workloadOf } from '../ownership'
import { soleCause } from '../suspects'
import type { ObjectChange, ObjectVersion } from '../version'
import { cordonOf, nodeFailureCause } from './nodeState'

/** Explains why a Pod was removed: by a drain, a taint, preemption, the loss of its Node, or its own controller. */

/** A drain evicts Pods within this time after the cordon. */
const drainMs = 600_000
/** The scheduler nominates the preempting Pod within this many revisions of removing its victims. */
const nominationRevisions = 500n
/** The template fields that can make a Pod displace another. */
const preemptingFields = [
  'priorityClassName',
  'containers.resources.requests.cpu',
  'containers.resources.requests.memory',
  'containers.ports.hostPort',
]

export async function disruptionCause(
  history: ObjectHistory,
  pod: ObjectVersion,
  removal: ObjectChange,
): Promise<Chain> {
  const nodeName = textIn(pod.object, 'spec.nodeName')
  if (nodeName === '') return noCause
  const node = { key: history.keyOf('nodes', null, nodeName) }
  const at = removal.revision - 1n
  const reason = (
    conditionIn(removal.after?.object, 'DisruptionTarget', 'True') ??
    conditionIn(pod.object, 'DisruptionTarget', 'True')
  )?.reason
  if (reason === 'PreemptionByScheduler') return preemptionCause(history, pod, at)
  if (reason === 'TerminationByKubelet') return nodeFailureCause(history, await history.at(node.key, at))
  if (reason === 'DeletionByTaintManager') {
    const lasting = objectsIn(pod.object, 'spec.tolerations').filter((one) => one.tolerationSeconds === undefined)
    const evicts = (taint: JsonObject) => taint.effect === 'NoExecute' && !lasting.some((one) => tolerates(one, taint))
    return originOf(history, await lastBreakOf(history, node, at, (one) => objectsIn(one, 'spec.taints').some(evicts)))
  }
  const loss = await lastBreakOf(history, node, at, isGone)
  if (loss !== null) return originOf(history, loss)
  const cordon = await cordonOf(history, node, at)
  if (cordon === null) return noCause
  const [cordoner, remover] = await Promise.all([cordon, removal].map(({ revision }) => history.requestOf(revision)))
  const isRecent = removal.atMs - cordon.atMs <= drainMs
  const isEviction = reason === 'EvictionByEvictionAPI'
  const isDrain =
    cordoner && remover
      ? cordoner.user === remover.user && (isEviction || isRecent)
      : isEviction || (isRecent && !(await replacementCause(history, pod, removal)).isRooted)
  return isDrain ? originOf(history, cordon) : noCause
}

/** Explains a preemption. The cause is the change that led to the creation of the higher-priority Pod. */
async function preemptionCause(history: ObjectHistory, victim: ObjectVersion, at: bigint): Promise<Chain> {
  const node = textIn(victim.object, 'spec.nodeName')
  const rows = await history.changes(
    { resources: ['pods'], fromRevision: at, toRevision: at + nominationRevisions },
    200,
    'asc',
  )
  const preemptor = (await Promise.all(rows.map((row) => readObjectChange(history, row))))
    .map(({ after }) => after)
    .find(
      (one) =>
        one !== null &&
        textIn(one.object, 'status.nominatedNodeName') === node &&
        (numberIn(one.object, 'spec.priority') ?? 0) > (numberIn(victim.object, 'spec.priority') ?? 0),
    )
  if (!preemptor) return noCause
  const created = await createdAt(history, preemptor)
  const workload = await workloadOf(history, preemptor, preemptor.revision)
  const pod = (await history.at(preemptor.key, created)) ?? preemptor
  const needsMore = ({ before, after }: ObjectChange) =>
    replicasOf(after?.object ?? null) > replicasOf(before?.object ?? null) ||
    preemptingFields.some(
      (path) =>
        !isSame(valuesAt(podSpecOf(before?.object ?? null), path), valuesAt(podSpecOf(after?.object ?? null), path)),
    )
  // Ignore edits from before the workload was last healthy. The Pods that those edits created were already scheduled.
  const steps = await healthStepsOf(history, workload, created)
  const settled = steps.findLast(({ health }) => health === 'Healthy')?.revision ?? 0n
  const since = maxBigInt(settled, await history.revisionBefore(pod, drainMs))
  const edits = await editsOf(history, workload.key, since, created)
  const cause = await soleCause(history, edits.filter(needsMore))
  return leadingTo(cause, stateOf(preemptor, created, `has a higher priority and needs room on Node ${node}`))
}

/** The Pod's controller removed it to scale down, to roll out a template, or because its Node is no longer selected. */
export async function replacementCause(
  history: ObjectHistory,
  pod: ObjectVersion,
  removal: ObjectChange,
): Promise<Chain> {
  const at = removal.revision - 1n
  const owner = await ownerOf(history, pod, at)
  if (owner === null) return noCause
  const request = await history.requestOf(removal.revision)
  const isByOwner = /(replicaset|statefulset|daemon-set|replication)-controller/.test(
    `${request?.user} ${request?.agent}`,
  )
  const replicas = replicasOf(owner.object)
  const isSurplus =
    owner.resource === 'statefulsets'
      ? Number(pod.name.split('-').at(-1)) >= replicas + (numberIn(owner.object, 'spec.ordinals.start') ?? 0)
      : owner.resource !== 'daemonsets' && (isByOwner || (numberIn(owner.object, 'status.replicas') ?? 0) > replicas)
  if (isSurplus) {
    const hasSameSize = (object: JsonObject | null) => object !== null && replicasOf(object) === replicas
    return originOf(history, await lastBreakOf(history, { key: owner.key }, at, hasSameSize))
  }
  if (owner.resource !== 'statefulsets' && owner.resource !== 'daemonsets') return noCause
  const node = history.keyOf('nodes', null, textIn(pod.object, 'spec.nodeName'))
  const unselected = async () => {
    if (owner.resource !== 'daemonsets') return noCause
    const change = await lastBreak(history, [specOf(owner), specOf({ key: node })], at, ({ get }) => {
      const host = get(node)
      return host !== null && !selectsNode(podSpecOf(get(owner.key)), host)
    })
    return originOf(history, change)
  }
  const rollout = async () => {
    const isCurrent = labelsOf(pod.object)['controller-revision-hash'] === textIn(owner.object, 'status.updateRevision')
    if (textIn(owner.object, 'spec.updateStrategy.type') === 'OnDelete' || (isCurrent && !isByOwner)) return noCause
    const original = (await history.at(owner.key, await createdAt(history, pod)))?.object ?? null
    return originOf(
      history,
      await lastBreakOf(history, specOf(owner), at, (one) => one !== null && !hasSameTemplate(one, original)),
    )
  }
  return firstRooted(unselected, rollout)
}

/** The drain, taint, preemption or Node loss that removed one of the workload's Pods in [from, to]. */
export async function lostPodCause(
  history: ObjectHistory,
  workload: ObjectVersion,
  from: bigint,
  to: bigint,
): Promise<Chain> {
  // Read past `to`, because a replacement Pod can appear a few revisions before the old Pod's deletion completes.
  const pods = await podsOf(history, workload, from, history.now.revision)
  const left = pods.filter(
    ({ created, ended, steps }) => created < to && (ended !== null || steps.at(-1)?.phase === 'terminating'),
  )
  const end = ({ ended }: (typeof pods)[number]) => ended ?? history.now.revision
  for (const life of left.sort((a, b) => Number(end(a) - end(b))).slice(0, 10)) {
    const removal = await lastBreakOf(history, { key: life.key }, end(life), isGone)
    if (!removal?.before || removal.revision < from || removal.revision > to) continue
    const cause = await disruptionCause(history, removal.before, removal)
    if (cause.isRooted || cause.suspects?.length)
      return leadingTo(cause, { key: removal.key, revision: removal.revision })
  }
  return noCause
}
