import type { JsonObject } from '../../kubernetes/decode/decodeObject'
import { conditionsOf } from '../../kubernetes/decode/fields'
import { isSame, isTerminating, labelsOf, numberIn, textIn } from '../../kubernetes/dependencies/paths'
import { containersOf, podSpecOf } from '../../kubernetes/dependencies/podSpec'
import { podStateOf } from '../../kubernetes/kinds/podState'
import { type ObjectFinding, rootOf } from '../chain'
import type { ObjectHistory } from '../objectHistory'
import { changeAt } from '../operation'
import { templateSourceOf, workloadOf } from '../ownership'
import { isSuperseded, ranked } from '../suspects'
import type { ObjectVersion } from '../version'

/** Recognizes a failing Pod that its StatefulSet keeps, although the template no longer has the fault. */

/** With OrderedReady, the controller waits for every Pod to be ready before it replaces any. */
function keeps(set: JsonObject, { object, name }: ObjectVersion): boolean {
  const isObserved = numberIn(set, 'status.observedGeneration') === numberIn(set, 'metadata.generation')
  const isOutdated = labelsOf(object)['controller-revision-hash'] !== textIn(set, 'status.updateRevision')
  if (!isObserved || !isOutdated || isTerminating(object)) return false
  if (textIn(set, 'spec.updateStrategy.type') === 'OnDelete') return true
  // A Pod below the partition would be created from the old template again.
  const position = Number(name.split('-').at(-1)) - (numberIn(set, 'spec.ordinals.start') ?? 0)
  const partition = numberIn(set, 'spec.updateStrategy.rollingUpdate.partition') ?? 0
  return position >= partition && textIn(set, 'spec.podManagementPolicy') !== 'Parallel'
}

export async function keptPodFinding(
  history: ObjectHistory,
  pod: ObjectVersion,
  failure: ObjectFinding,
  at: bigint,
): Promise<ObjectFinding | null> {
  const templateHash = labelsOf(pod.object)['controller-revision-hash']
  if (failure.state !== 'problem' || typeof templateHash !== 'string') return null
  const set = await workloadOf(history, pod, at)
  if (set.resource !== 'statefulsets' || !keeps(set.object, pod)) return null
  if (!(await isCorrected(history, set, pod, failure, at))) return null
  return {
    ...failure,
    summary: `is not replaced, although its template was changed since, and ${failure.summary}`,
    remedy: { type: 'delete-pod', namespace: pod.namespace ?? '', name: pod.name, templateHash },
  }
}

/** Another edit of the template does not show that a new Pod would work. */
async function isCorrected(
  history: ObjectHistory,
  set: ObjectVersion,
  pod: ObjectVersion,
  failure: ObjectFinding,
  at: bigint,
): Promise<boolean> {
  const original = await history.at(set.key, (await templateSourceOf(history, pod)).until)
  const isEdited = original !== null && !isSame(podSpecOf(original.object), podSpecOf(set.object))
  const { problem } = podStateOf(pod.object, conditionsOf(pod.object) ?? [])
  if (problem?.kind === 'PodsImage') {
    // Admission can rewrite an image, so the Pod's own is compared only if no edit of its template is recorded.
    const failing = containersOf(podSpecOf(pod.object)).find(({ image }) => image === problem.detail)?.name
    const imageOf = (version: ObjectVersion | null) =>
      containersOf(podSpecOf(version?.object ?? null)).find(({ name }) => name === failing)?.image
    if (failing !== undefined && imageOf(set) !== imageOf(isEdited ? original : pod)) return true
  }
  const chain = await failure.cause()
  const blamed = rootOf(chain) ?? (await ranked(history, chain.suspects ?? []))[0]?.step
  const change = blamed?.key === set.key ? await changeAt(history, blamed) : null
  if (change === null) return false
  // A creation sets every field, so any edit of the template can have corrected it.
  if (change.before === null) return problem?.kind !== 'PodsImage' && isEdited
  return isSuperseded(history, change, at)
}
