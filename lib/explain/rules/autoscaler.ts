import type { JsonObject } from '../../kubernetes/decode/decodeObject'
import { apiGroupOf } from '../../kubernetes/decode/identity'
import { conditionIn, isGone, numberIn, objectIn, objectsIn, textIn } from '../../kubernetes/dependencies/paths'
import { demandOf, podSpecOf, replicasOf } from '../../kubernetes/dependencies/podSpec'
import { type Chain, chainTo, firstRooted, leadingTo, noCause, type ObjectFinding, problem, stateOf } from '../chain'
import { deletionOf, originOf } from '../follow'
import { lastBreak, lastBreakOf, type Objects, onsetOf, specOf } from '../lastBreak'
import type { ObjectHistory } from '../objectHistory'
import { autoscalerOf, keyOfKind, podsOf } from '../ownership'
import { soleCause, suspectsIn } from '../suspects'
import type { ObjectVersion } from '../version'
import { latentMs } from './demand'
import { dependencyFinding } from './dependencies'
import { injectionCause } from './mutation'

/** Explains a HorizontalPodAutoscaler that cannot scale its target. */

const metricsGroups = {
  Resource: 'metrics.k8s.io',
  ContainerResource: 'metrics.k8s.io',
  External: 'external.metrics.k8s.io',
}

/** Whether a container lacks the resource request that a Utilization target needs to compute its percentage. */
const lacksRequest = (autoscaler: JsonObject | null, target: JsonObject | null) =>
  objectsIn(autoscaler, 'spec.metrics.resource')
    .filter((metric) => textIn(metric, 'target.type') === 'Utilization')
    .some((metric) =>
      objectsIn(podSpecOf(target), 'containers').some(
        (one) => demandOf({ containers: [one] }, textIn(metric, 'name')) === 0,
      ),
    )

export const failureIn = (object: JsonObject) =>
  conditionIn(object, 'AbleToScale', 'False') ??
  conditionIn(object, 'ScalingActive', 'False') ??
  objectsIn(object, 'status.conditions').find(({ status, reason }) => status === 'True' && reason === 'TooManyReplicas')

export async function autoscalerFinding(
  history: ObjectHistory,
  autoscaler: ObjectVersion,
): Promise<ObjectFinding | null> {
  const failure = failureIn(autoscaler.object)
  if (failure === undefined) return null
  const [reason, message] = [textIn(failure, 'reason'), textIn(failure, 'message')]
  const isSameFailure = (object: JsonObject) =>
    failureIn(object)?.reason === reason &&
    /missing request/.test(textIn(failureIn(object), 'message')) === /missing request/.test(message)
  const onset = await onsetOf(history, autoscaler, isSameFailure)
  const { revision } = onset
  const reference = objectIn(autoscaler.object, 'spec.scaleTargetRef')
  const named = {
    kind: textIn(reference, 'kind'),
    group: apiGroupOf(reference.apiVersion),
    name: textIn(reference, 'name'),
  }
  const cause = async (): Promise<Chain> => {
    const target = await keyOfKind(history, named, autoscaler.namespace)
    const when = async (isBroken: (scaler: JsonObject | null, target: JsonObject | null) => boolean) => {
      const applies = ({ get }: Objects) =>
        textIn(get(autoscaler.key), 'spec.scaleTargetRef.name') === named.name &&
        isBroken(get(autoscaler.key), get(target))
      return originOf(
        history,
        await lastBreak(history, [specOf(autoscaler), specOf({ key: target })], revision, applies),
      )
    }
    if (reason === 'FailedGetScale') return when((_, object) => isGone(object))
    if (reason === 'ScalingDisabled') return when((_, object) => replicasOf(object) === 0)
    if (/missing request/.test(message))
      return firstRooted(
        () => when(lacksRequest),
        () => injectedCause(history, autoscaler, target, revision),
      )
    if (reason !== 'TooManyReplicas') return metricsCause(history, autoscaler, revision)
    const maximumOf = (object: JsonObject | null) => numberIn(object, 'spec.maxReplicas') ?? 0
    // Only a recent edit of maxReplicas is blamed. If the maximum is older, growing load is the cause.
    const recent = await history.revisionBefore(onset, latentMs)
    const edits = await suspectsIn(history, autoscaler.key, recent, revision, maximumOf)
    return soleCause(
      history,
      edits.filter(({ before }) => maximumOf(before?.object ?? null) > maximumOf(autoscaler.object)),
    )
  }
  return problem(autoscaler, revision, reason, `cannot scale: ${message}`, cause)
}

/** Explains Pods that lack a request although their template has it, because admission added a container. */
async function injectedCause(
  history: ObjectHistory,
  autoscaler: ObjectVersion,
  key: string,
  at: bigint,
): Promise<Chain> {
  const target = await history.at(key, at)
  if (target === null || lacksRequest(autoscaler.object, target.object)) return noCause
  const lives = (await podsOf(history, target, 0n, at)).slice(-50)
  const pods = await Promise.all(lives.map((life) => history.at(life.key, life.created)))
  const good = pods.findLast((one) => one !== null && !lacksRequest(autoscaler.object, one.object))
  const bad = pods.at(-1)
  if (!bad || bad === good) return noCause
  const cause = await injectionCause(history, bad, good?.revision ?? 0n, good ?? undefined)
  return leadingTo(cause, stateOf(bad, bad.revision, 'was admitted with a container that has no resource request'))
}

/** Reports a workload whose autoscaler does not work. */
export async function brokenAutoscalerFinding(
  history: ObjectHistory,
  workload: ObjectVersion,
  at: bigint,
): Promise<ObjectFinding | null> {
  const autoscaler = await autoscalerOf(history, workload, at)
  const finding = autoscaler && (await autoscalerFinding(history, autoscaler))
  if (!finding?.reason.startsWith('Failed')) return null
  return problem(workload, finding.since, 'AutoscalerFailing', 'is not autoscaled', () => chainTo(finding))
}

async function metricsCause(history: ObjectHistory, autoscaler: ObjectVersion, at: bigint): Promise<Chain> {
  const type = textIn(autoscaler.object, 'spec.metrics.type') || 'Resource'
  const group = Object.entries(metricsGroups).find(([name]) => name === type)?.[1] ?? 'custom.metrics.k8s.io'
  const key = history.keyOf('apiservices', null, `v1beta1.${group}`)
  const api = await history.at(key, at)
  if (api === null) return deletionOf(history, key, at)
  const outage = await dependencyFinding(history, api, at)
  return outage === null ? noCause : chainTo(outage)
}

/** Reports a workload scaled below its autoscaler's minimum, for example by a manifest that omits `replicas`. */
export async function belowMinimumFinding(
  history: ObjectHistory,
  workload: ObjectVersion,
  at: bigint,
): Promise<ObjectFinding | null> {
  const minimum = numberIn((await autoscalerOf(history, workload, at))?.object, 'spec.minReplicas') ?? 0
  const isBelow = (object: JsonObject | null) => object !== null && replicasOf(object) < minimum
  const change = isBelow(workload.object) ? await lastBreakOf(history, specOf(workload), at, isBelow) : null
  // Report nothing if the minimum was raised above the replica count, because the autoscaler will scale up soon.
  if (!change?.before) return null
  const summary = `has replicas ${replicasOf(workload.object)}, below the minimum of ${minimum} of its autoscaler`
  return problem(workload, change.revision, 'BelowMinimum', summary, () => originOf(history, change))
}
