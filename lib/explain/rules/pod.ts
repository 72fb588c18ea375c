import { maxBigInt, minBigInt } from '../../core/int64'
import type { JsonObject } from '../../kubernetes/decode/decodeObject'
import { conditionsOf } from '../../kubernetes/decode/fields'
import {
  conditionIn,
  isGone,
  isSame,
  isTerminating,
  numberIn,
  objectsIn,
  textIn,
  textsIn,
} from '../../kubernetes/dependencies/paths'
import { podSpecOf } from '../../kubernetes/dependencies/podSpec'
import { podStateOf } from '../../kubernetes/kinds/podState'
import { type Chain, firstRooted, noCause, type ObjectFinding, problem } from '../chain'
import { originOf } from '../follow'
import { failedAt } from '../inference/exposure'
import { lastBreakOf, onsetOf } from '../lastBreak'
import type { ObjectHistory } from '../objectHistory'
import { podsOf, templateSourceOf, workloadOf } from '../ownership'
import type { ObjectVersion } from '../version'
import { deadlockFinding } from './blockedRollout'
import { evictionFinding } from './eviction'
import { keptPodFinding } from './keptPod'
import { isNodeDown, nodeFailureCause } from './nodeState'
import { podEventsOf } from './podEvents'
import { unmetReference } from './references'
import { imageCause, programCause, setupCause } from './runtime'
import { scalingSuspects } from './scaling'
import { schedulingCause } from './scheduling'
import { stoppedComponentFinding } from './stoppedComponent'
import { sharedClaimCause, volumeSuspects } from './storage'

/** Reads the symptom of a Pod from its status, and selects the rule that explains it. */

/** The kubelet retries a failed mount within this time. */
const retryMs = 180_000

const stateIn = (pod: JsonObject) => podStateOf(pod, conditionsOf(pod) ?? [])
const statusesOf = (pod: JsonObject) => [
  ...objectsIn(pod, 'status.initContainerStatuses'),
  ...objectsIn(pod, 'status.containerStatuses'),
]
const exitCodeOf = (pod: JsonObject) =>
  statusesOf(pod)
    .filter(({ ready, restartCount }) => !ready || restartCount)
    .map((one) => numberIn(one, 'state.terminated.exitCode') ?? numberIn(one, 'lastState.terminated.exitCode'))
    .find((code) => code !== null)
const isFine = (pod: JsonObject) => ['ready', 'succeeded'].includes(stateIn(pod).phase)

export async function podFinding(
  history: ObjectHistory,
  pod: ObjectVersion,
  at: bigint,
): Promise<ObjectFinding | null> {
  const { object } = pod
  const { phase, problem: found } = stateIn(object)
  if (phase === 'succeeded') return null
  if (found?.evictedMs !== undefined) return evictionFinding(history, pod)
  const isBetweenCrashes = (found?.untilMs ?? 0) > history.now.atMs
  const isFailing = (!isFine(object) || isBetweenCrashes) && !isTerminating(object)
  const failure = isFailing ? await ownFinding(history, pod, at) : null
  const own = failure && {
    ...failure,
    cause: () => firstRooted(failure.cause, () => scalingSuspects(history, pod, failure.since)),
  }
  const nodeName = textIn(object, 'spec.nodeName')
  const node = nodeName === '' ? null : await history.get('nodes', null, nodeName, at)
  if (node === null || !isNodeDown(node.object)) return own && ((await keptPodFinding(history, pod, own, at)) ?? own)
  // If the Pod's problem began before the Node failed, report that problem instead.
  const down = await onsetOf(history, node, isNodeDown)
  if (own?.state === 'problem' && own.since < down.revision) return own
  const summary = `is on Node ${node.name}, which is not ready`
  return problem(pod, down.revision, 'NodeNotReady', summary, () => nodeFailureCause(history, node))
}

async function ownFinding(history: ObjectHistory, pod: ObjectVersion, at: bigint): Promise<ObjectFinding> {
  const waiting = await stoppedComponentFinding(history, pod, at)
  if (waiting !== null) return waiting
  const { object } = pod
  const { phase, reason, problem: found } = stateIn(object)
  const detail = found?.detail ?? ''
  const onset = (isInState: (object: JsonObject) => boolean) => onsetOf(history, pod, isInState)
  const templateField = async (field: string): Promise<Chain> => {
    const isSet = (one: JsonObject | null) => isSame(podSpecOf(one)[field], podSpecOf(object)[field])
    return originOf(history, await lastBreakOf(history, await templateSourceOf(history, pod), at, isSet))
  }

  if (found?.kind === 'PodsImage') {
    const since = await onset((one) => stateIn(one).problem?.kind === 'PodsImage')
    const failing = statusesOf(object).find((one) => textIn(one, 'state.waiting.reason') === reason)
    const messages = [
      ...[since.object, object].flatMap(statusesOf).map((one) => textIn(one, 'state.waiting.message')),
      ...(await history.events(pod, at))
        .map((event) => textIn(event.object, 'message'))
        .filter((text) => text.startsWith('Failed to pull')),
    ]
    const cause = () => imageCause(history, since, textIn(failing, 'name'), [reason, ...messages].join(' '))
    // The registry's answer is the last part of a long chain of wrapped errors.
    const answer = messages
      .find((text) => text.includes(': '))
      ?.split(': ')
      .at(-1)
    return problem(
      pod,
      since.revision,
      'PodsImage',
      `cannot pull image ${detail} (${reason})${answer ? `: ${answer}` : ''}`,
      cause,
    )
  }
  if (found?.kind === 'PodsGated') {
    const since = await onset((one) => stateIn(one).problem?.kind === 'PodsGated')
    return problem(pod, since.revision, 'PodsGated', `waits for scheduling gates: ${detail}`, () =>
      templateField('schedulingGates'),
    )
  }
  // A Pod is Pending while its init container runs between two crashes.
  const hasRun = (one: JsonObject) =>
    !['pending', 'unknown'].includes(stateIn(one).phase) || stateIn(one).restarts > 0 || Boolean(exitCodeOf(one))
  const lastTry = maxBigInt(pod.revision, await history.revisionBefore(history.now, retryMs))
  const unmet =
    !hasRun(object) || (phase === 'waiting' && found?.kind !== 'PodsCrashing')
      ? ((await unmetReference(history, pod, at)) ??
        (lastTry < at ? await unmetReference(history, pod, lastTry) : null))
      : null
  const unscheduled = conditionIn(object, 'PodScheduled', 'False')
  if (unscheduled !== undefined) {
    const since = await onset((one) => conditionIn(one, 'PodScheduled', 'False') !== undefined)
    const message = textIn(conditionIn(since.object, 'PodScheduled', 'False'), 'message')
    const claim = /persistentvolumeclaim/i.test(message) ? await unmetReference(history, pod, since.revision) : null
    // The text after "preemption:" repeats the Node counts.
    const summary = `cannot be scheduled: ${textIn(unscheduled, 'message').replace(/ (no new claims|preemption:).*/, '')}`
    const finding = problem(
      pod,
      since.revision,
      'PodsUnschedulable',
      summary,
      claim?.cause ??
        (() =>
          /ReadWriteOncePod/.test(message)
            ? sharedClaimCause(history, since)
            : schedulingCause(history, since, message)),
    )
    return (await deadlockFinding(history, pod, finding, textIn(unscheduled, 'message'), at)) ?? finding
  }

  const since = await onset((one) => !isFine(one))
  if (unmet !== null) {
    const first = await unmetReference(history, pod, since.revision)
    return problem(
      pod,
      first === null ? pod.revision : since.revision,
      'PodsNotStarted',
      `cannot start: ${unmet.summary}`,
      (first ?? unmet).cause,
    )
  }
  const events = await podEventsOf(history, pod, at)
  const warningsAfter = (revision: bigint) => events.blocking(revision, hasRun(object))
  const warnings = warningsAfter(since.revision)
  const isLate = found !== null && (found.fromMs ?? 0) <= history.now.atMs
  const state = isLate || warnings.length > 0 || exitCodeOf(object) ? 'problem' : 'progressing'
  if (!hasRun(object)) {
    const scheduler = textIn(object, 'spec.schedulerName')
    if (textIn(object, 'spec.nodeName') === '' && scheduler !== '' && scheduler !== 'default-scheduler')
      return problem(pod, since.revision, 'PodsUnschedulable', `is not handled by scheduler ${scheduler}`, () =>
        templateField('schedulerName'),
      )
    const loss = async () => {
      const key = history.keyOf('nodes', null, textIn(object, 'spec.nodeName'))
      return originOf(history, await lastBreakOf(history, { key }, since.revision, isGone))
    }
    const summary = warnings[0] === undefined ? 'has not started' : `has not started: ${warnings[0]}`
    const isInitializing = statusesOf(object).some((one) => objectsIn(one, 'state.running').length > 0)
    const cause = () =>
      firstRooted(
        loss,
        async () => (/Multi-Attach/.test(warnings.join()) ? sharedClaimCause(history, since) : noCause),
        async () => (/volume/i.test(warnings.join()) ? volumeSuspects(history, since) : noCause),
        async () => {
          if (isInitializing) return programCause(history, pod, warnings.join(' '), false)
          return warnings.length > 0 ? setupCause(history, pod, warnings.join(' ')) : noCause
        },
      )
    const finding = problem(pod, since.revision, 'PodsNotStarted', summary, cause)
    return (await deadlockFinding(history, pod, finding, warnings.join(), at)) ?? { ...finding, state }
  }

  const statuses = { statuses: statusesOf(object) }
  const reports = ['state.waiting', 'state.terminated', 'lastState.terminated'].flatMap((part) =>
    ['reason', 'message'].flatMap((field) => textsIn(statuses, `statuses.${part}.${field}`)),
  )
  // A crashing container can be ready for a moment between its restarts, which does not end the failure.
  const lives = await podsOf(history, await workloadOf(history, pod, at), at, at)
  const life = lives.findLast(({ key }) => key === pod.key)
  // Waiting for an image or a Secret is an earlier failure, during which the program had read nothing.
  const isBlocked = (one: JsonObject) =>
    stateIn(one).phase === 'waiting' && stateIn(one).problem?.kind !== 'PodsCrashing'
  const latest = await onset((one) => hasRun(one) && !isFine(one) && isBlocked(one) === isBlocked(object))
  const began = (life && failedAt(life, pod.atMs)?.revision) ?? latest.revision
  const failed = began < latest.revision ? ((await history.at(pod.key, began)) ?? latest) : latest
  const isAfterRestart = (exitCodeOf(failed.object) ?? exitCodeOf(object)) !== exitCodeOf(object)
  const message = [...reports, ...warningsAfter(minBigInt(failed.revision, since.revision))].join('\n')
  // These messages contain only the names of the Pod and its container, which would look like mentions of a setting.
  const cause = () => programCause(history, failed, message.replace(/^back-off .*restarting.*/gim, ''), isAfterRestart)
  const [killed] = statusesOf(object).flatMap((one) => events.killReason(textIn(one, 'name')) ?? [])
  // The runtime wraps its error several times, and the cause is in the last parts.
  const [, startError] =
    /(?:error during container init|unable to start container process): (?!error during)(.*?)(: unknown)?$/m.exec(
      message,
    ) ?? []
  const crash = `${exitCodeOf(object) === 0 ? 'keeps exiting' : 'is crashing'}: ${detail}${startError ? `: ${startError}` : ''}`
  const summary =
    found?.kind === 'PodsCrashing'
      ? killed && !detail.includes('OOMKilled')
        ? `keeps being restarted: ${killed}`
        : crash
      : phase === 'failed'
        ? `has failed: ${[reason, detail].filter(Boolean).join(', ')}`
        : isBlocked(object) && detail !== ''
          ? `cannot start: ${detail.replace(/ \(pod: .*/, '')}`
          : `is not ready: ${warnings[0] ?? detail.replace(/^not ready: /, 'container ')}`
  return { ...problem(pod, failed.revision, found?.kind ?? 'PodsNotReady', summary, cause), state }
}
