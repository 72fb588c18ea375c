import { groupBy } from '../../core/groupBy'
import { minBigInt } from '../../core/int64'
import type { JsonObject } from '../../kubernetes/decode/decodeObject'
import { labelsOf, objectIn, objectsIn } from '../../kubernetes/dependencies/paths'
import {
  containersOf,
  entriesOf,
  podSpecOf,
  type Reference,
  referencesOf,
  templateOf,
} from '../../kubernetes/dependencies/podSpec'
import { crashLoopMs } from '../../kubernetes/kinds/podState'
import { type Reason, reasonIf, type Suspicion } from '../chain'
import type { ObjectHistory } from '../objectHistory'
import { type PodLifetime, podsOf, templateSourceOf } from '../ownership'
import { netEdits, type Projection, type Suspect } from '../suspects'
import type { ObjectVersion } from '../version'
import { type Failure, type Moment, timed } from './failure'
import { fieldReasons, isDecisive, limitsBelowRequest } from './fieldEvidence'
import { survivingAt } from './survivingAt'

/** Suspects the edits of a workload's template and configuration, but only those that reached a container. */

/** A Pod counts as working if it stays ready this long. A Pod without a probe is briefly ready even before a crash. */
export const provenMs = 30_000
/** A busy kubelet reports a program that fails at its start within this time. */
const startupMs = 15_000
const maxPods = 30
const crashReason = /^(CrashLoopBackOff|OOMKilled|(RunContainer|Start|PostStartHook)?Error)$/

type Step = PodLifetime['steps'][number]
const works = ({ phase }: Step) => phase === 'ready' || phase === 'succeeded'
export const workedAt = ({ steps }: PodLifetime) => steps.find(works)

/** The step at which a Pod's program began to fail for good. Undefined if it works, or was still starting. */
export function failedAt({ steps }: PodLifetime, nowMs: number): Step | undefined {
  let first: Step | undefined
  for (const [index, step] of steps.entries()) {
    const { phase, reason, restarts, atMs } = step
    if (phase === 'terminating' || reason === 'Evicted') break
    const [previous, next] = [steps[index - 1], steps[index + 1]]
    const lastedMs = (next?.atMs ?? nowMs) - atMs
    const isRestart = restarts > (previous?.restarts ?? 0)
    const isCrash = phase === 'failed' || isRestart || crashReason.test(reason ?? '')
    if (works(step) && (restarts === 0 || lastedMs >= (next === undefined ? provenMs : crashLoopMs))) first = undefined
    else if (isCrash || (phase === 'notReady' && (previous?.phase === 'ready' || lastedMs >= 2 * provenMs)))
      first ??= step
  }
  return first
}

/** A Pod without a probe is ready for a moment even if its program fails at once. */
function outlivedItsStart({ life, failed }: { life: PodLifetime; failed: Moment | undefined }): boolean {
  const worked = workedAt(life)
  return worked !== undefined && (failed === undefined || failed.atMs - worked.atMs > startupMs)
}

/** The steps at which a Pod's containers started, and so read their variables. */
function startsOf({ steps }: PodLifetime): Step[] {
  const first = steps.find(
    ({ phase, reason }) => !['pending', 'unknown', 'waiting'].includes(phase) || crashReason.test(reason ?? ''),
  )
  return steps.filter((step, index) => step === first || step.restarts > (steps[index - 1]?.restarts ?? 0))
}

/** The references whose files the kubelet updates in a running container. It does not update a `subPath` mount. */
function liveReferences(spec: JsonObject): Reference[] {
  const mounts = containersOf(spec).flatMap((one) => objectsIn(one, 'volumeMounts'))
  const isLive = ({ name }: JsonObject) => mounts.some((one) => one.name === name && !one.subPath && !one.subPathExpr)
  return referencesOf({ volumes: objectsIn(spec, 'volumes').filter(isLive) })
}

/** The parts of a template that can affect a program. Annotations that only trigger a rollout cannot. */
function programIn(workload: JsonObject | null) {
  const [template, spec] = [templateOf(workload), podSpecOf(workload)]
  const annotations = Object.entries(objectIn(template, 'metadata.annotations'))
  // With an empty list in place of a missing one, the first variable is reported by its name.
  const listed = (field: string) => objectsIn(spec, field).map((one) => ({ env: [], ...one }))
  return {
    ...spec,
    containers: listed('containers'),
    initContainers: listed('initContainers'),
    labels: labelsOf(template),
    annotations: Object.fromEntries(annotations.filter(([name]) => !/restartedAt|checksum|hash|reloaded/i.test(name))),
  }
}

export async function exposedEdits(
  history: ObjectHistory,
  workload: ObjectVersion,
  failure: Failure,
): Promise<Suspicion[]> {
  const { pod, onset, through, message } = failure
  const all = (await podsOf(history, workload, 0n, history.now.revision)).filter(({ created }) => created <= through)
  const own = all.findLast(({ key }) => key === pod?.key)
  // Whatever the last Pod from before the range had read is known to work.
  const baseline = all.findLast((one) => (workedAt(one)?.revision ?? through) <= failure.after)
  const pods = await Promise.all(
    all
      .filter((one, index) => one === own || one === baseline || index >= all.length - maxPods)
      .map(async (life) => {
        const version = await history.at(life.key, life.created)
        const template = version === null ? life.created : (await templateSourceOf(history, version)).until
        const failed = life === own ? onset : failedAt(life, history.now.atMs)
        // A restart after the failure began is its effect, so what the container read then did not cause it.
        const isEffect = ({ revision }: Moment) =>
          pod && failed && revision >= failed.revision && !failure.isAfterRestart
        const starts: Moment[] = startsOf(life).filter((start, index) => index === 0 || !isEffect(start))
        return { life, template, failed, starts: starts.length === 0 && life === own ? [onset] : starts }
      }),
  )
  const after = minBigInt(failure.after, pods.find(({ life }) => life === baseline)?.template ?? 0n)
  const statuses = ['initContainerStatuses', 'containerStatuses'].flatMap((list) =>
    objectsIn(pod?.object, `status.${list}`),
  )
  const fine = statuses.filter(
    (one) => !one.restartCount && (one.ready || objectIn(one, 'state.waiting').reason === 'PodInitializing'),
  )

  /** The Pods in which a container started with a part of the edit, with the first such start. */
  async function readersOf(edit: Suspect, project: Projection) {
    const readers = pods.map(async (one) => {
      for (const start of one.starts) {
        const at = edit.change.key === workload.key ? one.template : start.revision
        const parts = await survivingAt(history, edit, project, at)
        if (parts.length > 0) return [{ ...one, start, parts }]
      }
      return []
    })
    return (await Promise.all(readers)).flat()
  }

  async function judge(edit: Suspect, project: Projection, isLive: boolean): Promise<Suspicion[]> {
    const { change } = edit
    const isTemplate = change.key === workload.key
    const readers = await readersOf(edit, project)
    const relevant = readers.filter(({ life }) => own === undefined || life === own)
    const isRead = all.length === 0 || relevant.length > 0
    // A mounted file reaches only the Pods that already existed when it changed.
    const mayBeReloaded = isLive && (own ? [own] : all).some(({ created }) => created < change.revision)
    if (!isRead && !mayBeReloaded) return []
    const found =
      relevant.length === 0 ? edit.found : edit.found.filter((one) => relevant.some(({ parts }) => parts.includes(one)))
    const hasWorked = readers.some(
      ({ life, start, failed }) =>
        (workedAt(life)?.revision ?? through) < through &&
        (failed === undefined || failed.atMs - start.atMs >= provenMs),
    )
    const [first = change] = readers.map(({ start }) => start).sort((a, b) => a.atMs - b.atMs)
    const isReloaded = isLive && (!isRead || Math.abs(change.atMs - onset.atMs) < Math.abs(first.atMs - onset.atMs))
    const effect = isReloaded ? change : first
    const isUntested = pod !== undefined && isRead && !hasWorked
    if (effect.revision <= failure.after && !isUntested) return []
    // Creating what a workload needs is suspect only if the workload was already running, or has never worked.
    const isSetup = change.before === null && all.every(({ created }) => created > change.revision)
    if (isSetup && (!isTemplate || (pod !== undefined && pods.some(outlivedItsStart)))) return []
    const inFailing = found.filter(({ path }) => !fine.some(({ name }) => path[1] === `[${name}]`))
    const reasons: Reason[] = [
      relevant.length > 0
        ? [1, `Containers of ${workload.name} started with this change.`]
        : isRead
          ? [1, `Containers of ${workload.name} may have started with this change.`]
          : [1, `Pods of ${workload.name} mount the changed file, and may have reloaded it.`],
      ...reasonIf(isUntested, 3, 'No container has worked with it.'),
      ...reasonIf(pod && hasWorked, -2, 'A container worked with it before the failure.'),
      ...reasonIf(isSetup, -3, 'It created the workload, so there is no earlier version to compare.'),
      ...reasonIf(inFailing.length === 0, -2, 'It changed only containers that do not fail.'),
      ...reasonIf(limitsBelowRequest(change), 1, 'It set a limit below what the container had requested.'),
      ...fieldReasons(inFailing, message),
    ]
    // A Pod works until it has used up a limit, and the kubelet names that limit.
    const isProof =
      isTemplate &&
      (isUntested || (isRead && / exceed/.test(message))) &&
      inFailing.some((one) => isDecisive(message, one))
    return [{ ...timed(failure, change, reasons, effect.atMs), isDecisive: isProof }]
  }

  // In a reported failure, a change that was reverted after the onset is still the answer.
  const editsIn = async (key: string, project: Projection, until = through) =>
    (
      await Promise.all(
        [...new Set([minBigInt(onset.revision, until), until])].map((end) =>
          netEdits(history, key, after, end, project),
        ),
      )
    ).flat()
  const template = await editsIn(workload.key, programIn, pods.find(({ life }) => life === own)?.template)
  const suspects = (await Promise.all(template.map((edit) => judge(edit, programIn, false)))).flat()
  // A Pod can be edited itself, as by a resize or a new image. No other Pod has such an edit.
  const containersIn = (object: JsonObject | null) => ({ containers: podSpecOf(object).containers })
  for (const { change, found } of own ? await netEdits(history, own.key, own.created, through, containersIn) : []) {
    const reasons: Reason[] = [[4, 'It changed the running Pod that fails.'], ...fieldReasons(found, message)]
    suspects.push({ ...timed(failure, change, reasons), isDecisive: found.some((one) => isDecisive(message, one)) })
  }
  const spec = podSpecOf((pod ?? workload).object)
  const keyOf = ({ resource, name }: Reference) => history.keyOf(resource, workload.namespace, name)
  const configs = referencesOf(spec).filter(
    ({ resource, name }) => resource !== 'persistentvolumeclaims' && name !== 'kube-root-ca.crt',
  )
  for (const [key, used] of groupBy(configs, keyOf)) {
    const covers = (references: readonly Reference[], name: string | undefined) =>
      references.some((one) => keyOf(one) === key && (one.entry === null || one.entry === name))
    const read = (config: JsonObject | null) =>
      Object.fromEntries(Object.entries(entriesOf(config)).filter(([name]) => covers(used, name)))
    for (const edit of await editsIn(key, read)) {
      const isLive = edit.found.some(({ path }) => covers(liveReferences(spec), path[0]))
      suspects.push(...(await judge(edit, read, isLive)))
    }
  }
  return suspects
}
