import type { JsonObject } from '../../kubernetes/decode/decodeObject'
import { isSame, labelsOf, objectIn, objectsIn, textIn, textsIn } from '../../kubernetes/dependencies/paths'
import { containersOf, entriesOf, podSpecOf, serviceAccountOf, templateOf } from '../../kubernetes/dependencies/podSpec'
import { deniedRequestIn } from '../../kubernetes/dependencies/rbac'
import {
  type Chain,
  firstRooted,
  noCause,
  type Reason,
  rootedAt,
  rootOf,
  suspectsOf,
  unproven,
  weightOf,
} from '../chain'
import { originOf } from '../follow'
import { DependencyWalk } from '../inference/dependencyWalk'
import { failedAt, workedAt } from '../inference/exposure'
import { lastBreakOf } from '../lastBreak'
import type { ObjectHistory } from '../objectHistory'
import { changeAt } from '../operation'
import { createdAt, healthStepsOf, type PodLifetime, podsOf, templateSourceOf, workloadOf } from '../ownership'
import { isReverted, ranked, soleCause, suspecting, suspectsIn } from '../suspects'
import type { ObjectVersion } from '../version'
import { latentMs } from './demand'
import { injectionCause } from './mutation'
import { calledServiceCause } from './network'
import { isOnDownNode } from './nodeState'
import { denialFinding, permissionCause } from './permissions'

/**
 * Explains containers that cannot be pulled, crash or are not ready. Such a failure can have a cause outside the
 * cluster, so a change is only a suspect unless the error itself points to it.
 */

/** A rival with at least this weight keeps a decisive change from being called the cause. */
const rivalWeight = 5

/** Returns the newest Pod that worked before `at`, in the version in which it started to work. */
async function lastWorkingPod(history: ObjectHistory, pods: readonly PodLifetime[], at: bigint) {
  const life = pods.findLast((one) => (workedAt(one)?.revision ?? at) < at)
  return life === undefined ? null : history.at(life.key, workedAt(life)?.revision ?? at)
}

async function siblingsOf(history: ObjectHistory, pod: ObjectVersion): Promise<PodLifetime[]> {
  return podsOf(history, await workloadOf(history, pod, pod.revision), 0n, history.now.revision)
}

/** `pod` is the version in which the failure began. `message` has all that is known about the failure. */
export async function programCause(
  history: ObjectHistory,
  pod: ObjectVersion,
  message: string,
  isAfterRestart: boolean,
): Promise<Chain> {
  const pods = await siblingsOf(history, pod)
  const workload = await workloadOf(history, pod, pod.revision)
  const created = await createdAt(history, pod)
  const failureOf = (life: PodLifetime) => failedAt(life, history.now.atMs)?.revision
  const good = await lastWorkingPod(
    history,
    pods.filter((one) => one.created !== created && failureOf(one) === undefined),
    pod.revision,
  )

  async function causeFrom(first: ObjectVersion): Promise<Chain> {
    const [after, through] = [await history.revisionBefore(first, latentMs), first.revision]
    const denied = deniedRequestIn(message)
    const worked = (await lastWorkingPod(history, pods, through))?.revision ?? after
    const evaluated = await firstRooted(
      async () => (denied === null ? noCause : permissionCause(history, denied, through)),
      () => calledServiceCause(history, first, message, worked),
    )
    if (evaluated.isRooted) return evaluated
    const walk = new DependencyWalk(history, { onset: first, pod: first, after, through, message, isAfterRestart })
    await walk.workload(workload)
    await walk.clusterNetwork(pod.namespace)
    const denial = await denialFinding(history, first, serviceAccountOf(podSpecOf(first.object)), through)
    const isAltered = good !== null && !isSame(programOf(good), programOf(first))
    const injection = isAltered ? await injectionCause(history, first, await createdAt(history, good), good) : noCause
    const suspects = await ranked(history, [
      ...suspectsOf(evaluated, 'The error names a Service that fails.'),
      ...(denial && denial.since >= worked ? suspectsOf(await denial.cause(), `The Pod ${denial.summary}.`) : []),
      ...suspectsOf(injection, 'It alters new Pods at admission, and this Pod differs from the last one that worked.'),
      ...walk.suspects,
    ])
    const [top, rival] = suspects
    return top?.isDecisive && weightOf(rival?.reasons ?? []) < rivalWeight
      ? rootedAt(top.step)
      : { ...evaluated, suspects }
  }

  // This Pod may have replaced one that was already failing. What changed in between did not start the failure.
  const settled = (await healthStepsOf(history, workload, created)).findLast(({ health }) => health === 'Healthy')
  const failures = pods
    .filter(({ ended }) => ended === null || ended > (settled?.revision ?? 0n))
    .map((life) => ({ key: life.key, revision: failureOf(life) ?? pod.revision }))
    .filter(({ revision }) => revision > (good?.revision ?? 0n) && revision < created)
    .sort((a, b) => Number(a.revision - b.revision))
  for (const { key, revision } of failures) {
    const predecessor = await history.at(key, revision)
    // The Node controller marks every Pod of a silent Node as not ready, which says nothing about its program.
    if (predecessor === null || (await isOnDownNode(history, predecessor))) continue
    const chain = await causeFrom(predecessor)
    const blamed = rootOf(chain) ?? chain.suspects?.[0]?.step
    return blamed !== undefined && (await isReverted(history, blamed, created)) ? causeFrom(pod) : chain
  }
  return causeFrom(pod)
}

/** Explains a Pod that the kubelet cannot set up. Any field of the template can cause that, except for the program's. */
export async function setupCause(history: ObjectHistory, pod: ObjectVersion, message: string): Promise<Chain> {
  const chain = await programCause(history, pod, message, false)
  // The kubelet can report a failed pull before it updates the Pod's status.
  if (/image/i.test(message)) return chain
  const suspects = []
  for (const suspect of chain.suspects ?? []) {
    const change = await changeAt(history, suspect.step)
    const [before, after] = [change?.before, change?.after].map((version) => templateOf(version?.object ?? null))
    const isProgramOnly = before && after && !isSame(before, after) && isSame(setupOf(before), setupOf(after))
    if (!isProgramOnly) suspects.push(suspect)
  }
  return { ...chain, suspects }
}

const programFields = ['image', 'command', 'args', 'env', 'envFrom', 'livenessProbe', 'readinessProbe', 'startupProbe']

function setupOf(template: JsonObject) {
  const spec = objectIn(template, 'spec')
  const containers = containersOf(spec).map((one) =>
    Object.entries(one).filter(([name]) => !programFields.includes(name)),
  )
  const annotations = { ...objectIn(template, 'metadata.annotations'), 'kubectl.kubernetes.io/restartedAt': '' }
  return [{ ...spec, initContainers: null, containers }, annotations, labelsOf(template)]
}

const programOf = ({ object }: ObjectVersion) =>
  containersOf(podSpecOf(object)).map(({ name, image, resources, env }) => ({ name, image, resources, env }))

/** Explains a failed image pull. The registry's answer decides between the image, the credentials and the registry. */
export async function imageCause(
  history: ObjectHistory,
  pod: ObjectVersion,
  container: string,
  message: string,
): Promise<Chain> {
  const at = pod.revision
  const containerIn = (object: JsonObject | null) =>
    containersOf(podSpecOf(object)).find(({ name }) => name === container)
  const image = containerIn(pod.object)?.image
  const template = await templateSourceOf(history, pod)
  const hasImage = (object: JsonObject | null) => containerIn(object)?.image === image
  const good = await lastWorkingPod(history, await siblingsOf(history, pod), at)
  const after = good === null ? 0n : await createdAt(history, good)
  const isDenied = /\b40[13] |authoriz|credentials|access denied/i.test(message)
  const isMissing =
    !isDenied && /not ?found|manifest unknown|InvalidImageName|no match for platform|NeverPull/i.test(message)
  const credentials = async () => {
    if (good === null) return noCause
    const [had = [], has = []] = [good, pod].map(({ object }) => textsIn(object, 'spec.imagePullSecrets.name'))
    const names = new Set([...has, ...had])
    // The kubelet tries every pull Secret, so adding one cannot deny a pull. If any were removed, consider only those.
    const lost = isDenied ? had.filter((name) => !has.includes(name)) : []
    const listedIn = (parent: JsonObject | null) => {
      const listed = textsIn(parent, 'imagePullSecrets.name')
      return lost.length === 0 ? listed : lost.map((name) => listed.includes(name))
    }
    const account = history.keyOf('serviceaccounts', pod.namespace, serviceAccountOf(podSpecOf(pod.object)))
    const pullSettings = (object: JsonObject | null) => [
      ['.dockerconfigjson', '.dockercfg'].map((name) => entriesOf(object)[name]),
      listedIn(object),
      listedIn(podSpecOf(object)),
      // A Pod inherits the pull Secrets of its ServiceAccount only if its template lists none.
      objectsIn(podSpecOf(object), 'imagePullSecrets').length === 0,
      lost.length > 0 && serviceAccountOf(podSpecOf(object)),
      textIn(containerIn(object), 'imagePullPolicy'),
    ]
    const keys = [template.key, account, ...[...names].map((name) => history.keyOf('secrets', pod.namespace, name))]
    const edits = await Promise.all(keys.map((key) => suspectsIn(history, key, after, at, pullSettings)))
    const changes = edits.flat()
    // A registry can also revoke credentials, so only their removal is proof.
    if (isDenied && (lost.length > 0 || changes.every((one) => one.after === null))) return soleCause(history, changes)
    const verdict: Reason = isDenied ? [4, 'The registry denies access.'] : [-1, 'The registry reports no denial.']
    return unproven(suspecting(changes, [3, 'It changed how the image is pulled.'], verdict))
  }
  if (good !== null && hasImage(good.object)) return credentials()
  const isInjected = !hasImage((await history.at(template.key, template.until))?.object ?? null)
  const edit = await lastBreakOf(history, { key: pod.key }, at, hasImage)
  const named = edit?.before
    ? await originOf(history, edit)
    : isInjected
      ? await injectionCause(history, pod, after)
      : await originOf(history, await lastBreakOf(history, template, at, hasImage))
  if (isMissing) return named
  return firstRooted(credentials, async () => unproven(suspectsOf(named, 'It set the image that cannot be pulled.')))
}
