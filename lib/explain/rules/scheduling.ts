import { maxBigInt } from '../../core/int64'
import type { JsonObject } from '../../kubernetes/decode/decodeObject'
import { withDefaults } from '../../kubernetes/dependencies/limitRange'
import { fitsNode, matchesTerms, withRuntimeClass } from '../../kubernetes/dependencies/nodeFit'
import { isSame, numberIn, objectsIn, textIn, textsIn, valuesAt } from '../../kubernetes/dependencies/paths'
import { demandOf, podSpecOf, replicasOf } from '../../kubernetes/dependencies/podSpec'
import { type Chain, firstRooted, noCause, type ObjectFinding, problem } from '../chain'
import { originOf } from '../follow'
import { editsOf, lastBreak, type Objects, specOf, specsUnder } from '../lastBreak'
import type { ObjectHistory } from '../objectHistory'
import { createdAt, healthStepsOf, livePodsOf, podsOf, templateSourceOf, workloadOf } from '../ownership'
import { lastingChanges, soleCause } from '../suspects'
import type { ObjectVersion } from '../version'
import { largestGrowth, latentMs } from './demand'
import { injectionCause } from './mutation'
import { affinityCause, antiAffinityCause, repels } from './podAffinity'
import { lostPodCause } from './podRemoval'
import { volumeSuspects } from './storage'

/** Explains why the scheduler finds no Node for a Pod. */

/** Maps the scheduler messages that involve other Pods to the template field that sets the constraint. */
const constraints: readonly (readonly [RegExp, string])[] = [
  [/match pod anti-affinity/, 'affinity.podAntiAffinity'],
  [/pod affinity/, 'affinity.podAffinity'],
  [/topology spread/, 'topologySpreadConstraints'],
  [/free ports/, 'containers.ports.hostPort'],
]

/** `pod` is the version in which the Pod became unschedulable. */
export async function schedulingCause(history: ObjectHistory, pod: ObjectVersion, message: string): Promise<Chain> {
  if (!(await history.canSee('nodes', null))) return noCause
  const at = pod.revision
  const nodes = { key: history.keyOf('nodes', null), isPrefix: true }
  const template = await templateSourceOf(history, pod)
  const volumes = await volumeAffinities(history, pod)
  // Cache the result per Node. `lastBreak` checks thousands of Nodes after each change, but only one has changed.
  const results = new Map<JsonObject, Map<JsonObject, boolean>>()
  const fitting = (spec: JsonObject, { under }: Pick<Objects, 'under'>) => {
    const known = results.get(spec) ?? new Map<JsonObject, boolean>()
    results.set(spec, known)
    return under(nodes.key).filter((node) => {
      if (known.has(node)) return known.get(node)
      const fits = fitsNode(spec, node) && volumes.every((terms) => matchesTerms(terms, node))
      known.set(node, fits)
      return fits
    })
  }
  const spec = podSpecOf(pod.object)
  const listed = await history.list(nodes.key, at)
  if (listed === null) return noCause
  const present = { under: () => listed.map(({ object }) => object) }
  const candidates = fitting(spec, present).map((node) => textIn(node, 'metadata.name'))
  const nodeLoss = (after = -1n) =>
    lastBreak(history, [{ ...nodes, after }], at, (objects) => fitting(spec, objects).length <= candidates.length)

  const workload = await workloadOf(history, pod, at)
  const placed = (await podsOf(history, workload, 0n, at)).findLast(({ key, node }) => key !== pod.key && node !== null)
  const success = placed?.created ?? 0n

  // Without any Node, every template would fit none. Only the loss of the Nodes can then be proven.
  if (listed.length === 0) return originOf(history, await nodeLoss())

  if (candidates.length === 0) {
    // If no Node ever suited the Pod's volumes, its other constraints and their authors are not to blame.
    const isUnreachable = ({ under }: Pick<Objects, 'under'>) =>
      !under(nodes.key).some((node) => volumes.every((terms) => matchesTerms(terms, node)))
    if (volumes.length > 0 && isUnreachable(present))
      return firstRooted(
        async () => originOf(history, await lastBreak(history, [nodes], at, isUnreachable)),
        () => volumeSuspects(history, pod),
      )
    const original = await history.at(template.key, template.until)
    // If the template fits a Node but the Pod does not, admission or a controller added the constraint.
    const written = podSpecOf(original?.object ?? null)
    if (fitting(written, present).length > 0) {
      const until = await createdAt(history, pod)
      const runtime = history.keyOf('runtimeclasses', null, textIn(spec, 'runtimeClassName'))
      const ranges = history.keyOf('limitranges', pod.namespace)
      const sources = [nodes, { ...specOf({ key: runtime }), until }, { ...specsUnder(ranges), until }]
      // Reuse one object for equal specs, because `fitting` caches its results by object identity.
      const specs = new Map<string, JsonObject>()
      const fitsNone = (objects: Objects) => {
        const admitted = withRuntimeClass(withDefaults(written, objects.under(ranges)), objects.get(runtime))
        const id = JSON.stringify(admitted)
        if (!specs.has(id)) specs.set(id, admitted)
        return fitting(specs.get(id) ?? admitted, objects).length === 0
      }
      return firstRooted(
        async () => originOf(history, await lastBreak(history, sources, at, fitsNone)),
        async () => originOf(history, await nodeLoss()),
        () => injectionCause(history, pod, success),
      )
    }
    const isBroken = (objects: Objects) =>
      objects.get(template.key) !== null && fitting(podSpecOf(objects.get(template.key)), objects).length === 0
    const change = await lastBreak(history, [template, nodes], at, isBroken)
    // A Pod that got a Node since the creation of its workload refutes that no Node ever fitted.
    return change?.before === null && change.revision < success ? noCause : originOf(history, change)
  }

  // Some Nodes would fit if they were empty, so the Pod competes with other Pods.
  const steps = await healthStepsOf(history, workload, at)
  const settled = steps.findLast(({ health }) => health === 'Healthy')?.revision ?? 0n
  const edits = await editsOf(history, workload.key, settled, template.until)
  const lacking = [...message.matchAll(/Insufficient ([\w./-]*\w)/g)].map(([, name = '']) => name)
  const paths = constraints.flatMap(([pattern, path]) => (pattern.test(message) ? [path] : []))
  const needsOf = (object: JsonObject | null | undefined) => {
    const one = podSpecOf(object ?? null)
    return {
      nodes: fitting(one, present).length,
      amounts: lacking.map((name) => demandOf(one, name)),
      constraints: paths.map((path) => valuesAt(one, path)),
    }
  }
  const tightened = lastingChanges(edits, needsOf).filter(({ before, after }) => {
    const [old, fresh] = [needsOf(before?.object), needsOf(after?.object)]
    return (
      before !== null &&
      (fresh.nodes < old.nodes ||
        fresh.amounts.some((amount, index) => amount > (old.amounts[index] ?? 0)) ||
        fresh.constraints.some((values, index) => values.length > 0 && !isSame(values, old.constraints[index])))
    )
  })
  const onCandidates = async (other: ObjectVersion) =>
    other.resource === 'pods'
      ? candidates.includes(textIn(other.object, 'spec.nodeName'))
      : (await livePodsOf(history, other, at)).some(({ node }) => candidates.includes(node ?? ''))
  const evaluated = await firstRooted(
    async () => (/pod affinity/.test(message) ? affinityCause(history, pod, template) : noCause),
    async () =>
      /anti-affinity/.test(message) ? antiAffinityCause(history, pod, template, success, onCandidates) : noCause,
  )
  if (evaluated.isRooted) return evaluated
  if (tightened.length > 0) return soleCause(history, tightened)
  const good = placed && (await history.at(placed.key, placed.created))
  if (good && lacking.some((name) => demandOf(spec, name) > demandOf(podSpecOf(good.object), name)))
    return injectionCause(history, pod, success, good)
  return firstRooted(
    () => lostPodCause(history, workload, settled, at),
    async () => {
      // Losing a Node is not the cause if the Pod is waiting for another Pod because of pod affinity.
      if (/pod affinity/.test(message)) return noCause
      const loss = await nodeLoss(
        maxBigInt(await createdAt(history, workload), await history.revisionBefore(pod, latentMs + 1)),
      )
      return loss === null ? noCause : originOf(history, loss)
    },
    async () => {
      const resource = lacking[0] ?? (message.includes('Too many pods') ? 'pods' : null)
      if (resource !== null)
        return soleCause(
          history,
          await largestGrowth(history, workload, resource, { after: 0n, onset: pod, competes: onCandidates }),
        )
      // Scaling up is the cause only if the workload's own Pods are in the way.
      const isOwnLimit =
        /topology spread|free ports/.test(message) || (/anti-affinity/.test(message) && repels(pod.object, pod.object))
      if (!isOwnLimit || /existing pods/.test(message) || !(await onCandidates(workload))) return noCause
      const scaleUps = lastingChanges(edits, replicasOf).filter(
        ({ before, after }) => replicasOf(after?.object ?? null) > replicasOf(before?.object ?? null),
      )
      return soleCause(history, scaleUps)
    },
  )
}

/** The Node selector terms of each volume that the Pod is bound to. */
async function volumeAffinities(history: ObjectHistory, { object, namespace, revision }: ObjectVersion) {
  return Promise.all(
    textsIn(object, 'spec.volumes.persistentVolumeClaim.claimName').map(async (name) => {
      const claim = await history.get('persistentvolumeclaims', namespace, name, revision)
      const volume = await history.get('persistentvolumes', null, textIn(claim?.object, 'spec.volumeName'), revision)
      return objectsIn(volume?.object, 'spec.nodeAffinity.required.nodeSelectorTerms')
    }),
  )
}

/** Reports a DaemonSet that used to select Nodes but now selects none. Its status still looks healthy. */
export async function noNodesFinding(
  history: ObjectHistory,
  daemonSet: ObjectVersion,
  at: bigint,
): Promise<ObjectFinding | null> {
  if (daemonSet.resource !== 'daemonsets' || (numberIn(daemonSet.object, 'status.desiredNumberScheduled') ?? 0) > 0)
    return null
  const nodes = history.keyOf('nodes', null)
  const change = await lastBreak(
    history,
    [specOf(daemonSet), specsUnder(nodes)],
    at,
    ({ get, under }) =>
      get(daemonSet.key) !== null && !under(nodes).some((node) => fitsNode(podSpecOf(get(daemonSet.key)), node)),
  )
  if (!change?.before || !(await history.canSee('nodes', null))) return null
  return problem(daemonSet, change.revision, 'NoNodes', 'no longer runs on any Node', () => originOf(history, change))
}
