import type { JsonObject } from '../../kubernetes/decode/decodeObject'
import { fitsNode } from '../../kubernetes/dependencies/nodeFit'
import { isTerminating, labelsOf, objectIn, objectsIn, textIn, textsIn } from '../../kubernetes/dependencies/paths'
import { podSpecOf, replicasOf } from '../../kubernetes/dependencies/podSpec'
import { type ObjectFinding, problem, rootedAt, stateOf } from '../chain'
import type { ObjectHistory } from '../objectHistory'
import { livePodsOf, workloadOf } from '../ownership'
import type { ObjectVersion } from '../version'
import { repels } from './podAffinity'

/**
 * Recognizes a Deployment whose new Pod waits for something that an old Pod holds, while the old Pod waits for the new
 * one. Any edit of the template would end like this, so the cause is the strategy and not the edit.
 */

const maxReplicas = 200

const hashOf = ({ object }: ObjectVersion) => labelsOf(object)['pod-template-hash']
const nodeOf = ({ object }: ObjectVersion) => textIn(object, 'spec.nodeName')
const claimsOf = ({ object }: ObjectVersion) => textsIn(object, 'spec.volumes.persistentVolumeClaim.claimName')
const hostPortsOf = ({ object }: ObjectVersion) =>
  objectsIn(object, 'spec.containers.ports').flatMap(({ hostPort, protocol = 'TCP' }) =>
    hostPort ? `${hostPort}/${protocol}` : [],
  )

/** Whether the strategy stops no old Pod before a new one is available. */
function startsNewPodFirst(deployment: JsonObject): boolean {
  if (textIn(deployment, 'spec.strategy.type') === 'Recreate') return false
  const { maxUnavailable = '25%', maxSurge = '25%' } = objectIn(deployment, 'spec.strategy.rollingUpdate')
  const countOf = (limit: unknown) =>
    typeof limit === 'string' ? (Number.parseInt(limit, 10) * replicasOf(deployment)) / 100 : Number(limit)
  // Kubernetes rounds the first down and the second up. If both are zero, it allows one unavailable Pod.
  return countOf(maxUnavailable) < 1 && countOf(maxSurge) > 0
}

/** `message` has what the scheduler or the volume controller says about the Pod of `waiting`. */
export async function deadlockFinding(
  history: ObjectHistory,
  pod: ObjectVersion,
  waiting: ObjectFinding,
  message: string,
  at: bigint,
): Promise<ObjectFinding | null> {
  if (!/Multi-Attach|ReadWriteOncePod|free ports|anti-affinity/.test(message)) return null
  const deployment = await workloadOf(history, pod, at)
  const replicas = replicasOf(deployment.object)
  if (deployment.resource !== 'deployments' || !startsNewPodFirst(deployment.object) || replicas > maxReplicas)
    return null
  const lives = (await livePodsOf(history, deployment, at)).filter(({ steps }) => steps.at(-1)?.phase === 'ready')
  // With fewer, the workload needs more room than it ever had, which no strategy provides.
  if (lives.length < replicas) return null
  const old = (await Promise.all(lives.map(({ key }) => history.at(key, at))))
    .filter((one) => one !== null)
    .filter((one) => hashOf(one) !== hashOf(pod) && !isTerminating(one.object))
  const held = old.length === 0 ? null : await heldBy(history, pod, old, message, at)
  // Several Pods cannot share such a claim after a rollout either.
  if (held === null || (held.isClaim && replicas > 1)) return null
  const state = `keeps its old Pods until a new one is ready, but the new one needs ${held.what}`
  const type = replicas === 1 ? 'recreate' : 'stop-first'
  return {
    ...problem(pod, waiting.since, waiting.reason, waiting.summary, async () =>
      rootedAt(stateOf(deployment, waiting.since, state)),
    ),
    remedy: { type, namespace: deployment.namespace ?? '', name: deployment.name },
  }
}

/** Names what the Pod would get if any of the old Pods stopped. */
async function heldBy(
  history: ObjectHistory,
  pod: ObjectVersion,
  old: readonly ObjectVersion[],
  message: string,
  at: bigint,
): Promise<{ what: string; isClaim: boolean } | null> {
  const shared = (of: typeof claimsOf) => of(pod).filter((one) => old.every((other) => of(other).includes(one)))
  for (const name of shared(claimsOf)) {
    const claim = (await history.get('persistentvolumeclaims', pod.namespace, name, at))?.object
    const volume = textIn(claim, 'spec.volumeName')
    const isHeld = textsIn(claim, 'spec.accessModes').includes('ReadWriteOncePod')
      ? message.includes('ReadWriteOncePod')
      : message.includes(`Multi-Attach error for volume "${volume}"`) && old.every((one) => nodeOf(one) !== nodeOf(pod))
    if (isHeld) return { what: `claim ${name}, which an old Pod holds`, isClaim: true }
  }
  const nodes = await Promise.all(old.map((one) => history.get('nodes', null, nodeOf(one), at)))
  if (!nodes.every((node) => node !== null && fitsNode(podSpecOf(pod.object), node.object))) return null
  const [port] = message.includes('free ports') ? shared(hostPortsOf) : []
  if (port !== undefined) return { what: `host port ${port}, which an old Pod holds`, isClaim: false }
  const isMutual = old.every(({ object }) => repels(pod.object, object) && repels(object, pod.object))
  return isMutual && message.includes('anti-affinity')
    ? { what: 'a Node from which the anti-affinity of an old Pod excludes it', isClaim: false }
    : null
}
