import { isDeepStrictEqual } from 'node:util'
import { needsAttention } from '../../core/cluster/healthRule'
import { isRunningInTime, isTroubled } from '../../core/cluster/runs'
import { bytesOfText, prefixRange } from '../../core/text/keyBytes'
import type { JsonObject } from '../../kubernetes/decode/decodeObject'
import { conditionsOf } from '../../kubernetes/decode/fields'
import { controllerOf } from '../../kubernetes/decode/identity'
import { conditionIn, isTerminating, numberIn, objectIn, objectsIn, textIn } from '../../kubernetes/dependencies/paths'
import { podSpecOf, serviceAccountOf } from '../../kubernetes/dependencies/podSpec'
import { degradingInsights } from '../../kubernetes/kinds/health/assessment'
import { rejectionCondition, rejectionEvents } from '../../kubernetes/kinds/podRejection'
import { podStateOf } from '../../kubernetes/kinds/podState'
import {
  type CausalStep,
  type Chain,
  chainTo,
  firstRooted,
  noCause,
  type ObjectFinding,
  problem,
  unproven,
} from '../chain'
import { originOf } from '../follow'
import { lastBreakOf, onsetOf, readObjectChange, specOf } from '../lastBreak'
import type { ObjectHistory } from '../objectHistory'
import { createdAt, currentStepOf, healthStepsOf, livePodsOf, type PodLifetime, podsOf, workloadOf } from '../ownership'
import { suspecting, suspectsIn } from '../suspects'
import type { ObjectVersion } from '../version'
import { admissionCause, obstacleIn } from './admission'
import { belowMinimumFinding, brokenAutoscalerFinding } from './autoscaler'
import { controllerOutageCause } from './controller'
import { evictionLoopFinding, ownPressureFinding } from './eviction'
import { missingReferenceSuspects } from './missingReference'
import { runawayFinding } from './mutation'
import { isNodeDown } from './nodeState'
import { denialFinding } from './permissions'
import { podFinding } from './pod'
import { lostPodCause } from './podRemoval'
import { noNodesFinding } from './scheduling'
import { detachedFinding } from './service'
import { terminatingFinding } from './terminating'

/** Finds a workload's symptom. If there are several, explains the earliest, as later ones cannot have caused it. */

const maxExaminedPods = 12
/** A custom resource has no progress deadline. The built-in rule waits as long. */
const stuckAfterMs = 900_000
const timingFields = ['schedule', 'timeZone', 'startingDeadlineSeconds', 'concurrencyPolicy']

export async function workloadFinding(
  history: ObjectHistory,
  workload: ObjectVersion,
  at: bigint,
): Promise<ObjectFinding | null> {
  const account = serviceAccountOf(podSpecOf(workload.object))
  const own =
    (await runawayFinding(history, workload, at)) ??
    (await suspension(history, workload, at)) ??
    (await (workload.resource === 'cronjobs' ? cronJobFinding : podsFinding)(history, workload, at))
  if (own?.state === 'problem') return own
  // These problems do not show in the workload's status.
  return (
    (await detachedFinding(history, workload, at)) ??
    (await belowMinimumFinding(history, workload, at)) ??
    (await noNodesFinding(history, workload, at)) ??
    (account === 'default' ? null : await denialFinding(history, workload, account, at)) ??
    own ??
    (await brokenAutoscalerFinding(history, workload, at))
  )
}

function isHeld({ object }: ObjectVersion, nowMs: number): boolean {
  const isLate = (podStateOf(object, []).problem?.fromMs ?? nowMs) < nowMs
  return isTerminating(object) && (isLate || textIn(object, 'metadata.finalizers') !== '')
}

async function suspension(history: ObjectHistory, workload: ObjectVersion, at: bigint): Promise<ObjectFinding | null> {
  const field = ['suspend', 'paused'].find((name) => objectIn(workload.object, 'spec')[name] === true)
  if (field === undefined || conditionIn(workload.object, 'Complete', 'True')) return null
  const failure = await podsFinding(history, workload, at)
  if (failure?.state === 'problem') return failure
  const isSet = (object: JsonObject | null) => objectIn(object, 'spec')[field] === true
  const change = await lastBreakOf(history, specOf(workload), at, isSet)
  const summary = field === 'paused' ? 'is paused' : 'is suspended'
  return problem(workload, change?.revision ?? workload.revision, 'Suspended', summary, () => originOf(history, change))
}

/** Each run fails separately, but the problem lasts from the first failure until a run succeeds. */
async function cronJobFinding(
  history: ObjectHistory,
  cronJob: ObjectVersion,
  at: bigint,
): Promise<ObjectFinding | null> {
  const finding = await lastJobFinding(history, cronJob, at)
  const step = finding && (await currentStepOf(history, cronJob, at))
  if (finding === null || step?.health !== 'Degraded') return finding
  const began = await history.revisionBefore({ atMs: step.healthSinceMs }, 0)
  const dated = began < finding.since || finding.since === step.revision ? { sinceMs: step.healthSinceMs } : {}
  if (finding.reason === 'CronJobMissed') return { ...finding, ...dated }
  const cause = () => firstRooted(finding.cause, () => templateEditCause(history, cronJob, began))
  return { ...finding, ...dated, cause }
}

/** Returns the creations of a CronJob's latest Jobs, newest first. */
async function createdJobs(history: ObjectHistory, cronJob: ObjectVersion, at: bigint) {
  const keyRange = prefixRange(history.keyOf('jobs', cronJob.namespace, `${cronJob.name}-`))
  const rows = await history.changes({ keyRange, ops: ['create'], toRevision: at }, 10)
  return (await Promise.all(rows.map((row) => readObjectChange(history, row)))).filter(
    ({ after }) => after !== null && controllerOf(after.object)?.name === cronJob.name,
  )
}

async function templateEditCause(history: ObjectHistory, cronJob: ObjectVersion, began: bigint): Promise<Chain> {
  const [failed, previous] = await createdJobs(history, cronJob, began)
  if (failed === undefined) return noCause
  const after = previous?.revision ?? (await createdAt(history, cronJob))
  const jobTemplateOf = (object: JsonObject | null) => objectIn(object, 'spec.jobTemplate')
  const edits = await suspectsIn(history, cronJob.key, after, failed.revision, jobTemplateOf)
  return unproven(suspecting(edits, [5, 'It changed the template of the first run that did not succeed.']))
}

/** A Job's Pods are deleted when it reaches a limit, so they are examined as they were while they failed. */
async function deletedPodCause(
  history: ObjectHistory,
  cronJob: ObjectVersion,
  runs: readonly CausalStep[],
  at: bigint,
): Promise<Chain> {
  const step = (await healthStepsOf(history, cronJob, at)).findLast(({ healthReason }) =>
    [...degradingInsights, 'PodsNotReady'].includes(healthReason ?? ''),
  )
  const run = step && runs.find(({ revision }) => revision <= step.revision)
  if (step === undefined || run === undefined) return noCause
  const job = await history.at(run.key, step.revision)
  const finding = job && (await podsFinding(history, job, step.revision))
  return finding?.state === 'problem' ? chainTo(finding) : noCause
}

async function lastJobFinding(
  history: ObjectHistory,
  cronJob: ObjectVersion,
  at: bigint,
): Promise<ObjectFinding | null> {
  const created = await createdJobs(history, cronJob, at)
  const rejection = await rejectionFinding(history, cronJob, at, created[0]?.revision ?? null)
  if (rejection !== null) return rejection
  // The newest Job may have only just started, so the one before it counts too.
  for (const [index, { key, revision }] of created.slice(0, 2).entries()) {
    const job = await history.at(key, at)
    if (job === null || conditionIn(job.object, 'Complete', 'True')) break
    const finding = await podsFinding(history, job, at)
    if (finding?.state !== 'problem') continue
    const blocks =
      objectIn(cronJob.object, 'spec').concurrencyPolicy === 'Forbid' && !conditionIn(job.object, 'Failed', 'True')
    const then = blocks ? await history.at(cronJob.key, revision) : null
    const summary =
      then !== null && !isDeepStrictEqual(podSpecOf(then.object), podSpecOf(cronJob.object))
        ? 'has a new template, but does not run until its old, failing Job ends or is deleted'
        : `has a Job that fails${blocks ? ' and blocks further runs' : ''}`
    const earlier = async () =>
      finding.reason === 'JobFailed' ? deletedPodCause(history, cronJob, created.slice(0, index + 1), at) : noCause
    return problem(cronJob, finding.since, finding.reason, summary, () => firstRooted(() => chainTo(finding), earlier))
  }
  const step = await currentStepOf(history, cronJob, at)
  if (step?.health !== 'Degraded') return null
  if (step.healthReason === 'JobOverdue') return overdueFinding(history, cronJob, at)
  if (step.healthReason !== 'CronJobMissed') {
    const isGone = step.insights.some(({ kind, count }) => kind === 'CronJobFailing' && count === 0)
    const summary = isGone ? 'has a run that did not succeed and left no Job' : 'has a Job that fails'
    const cause = () => deletedPodCause(history, cronJob, created.slice(0, 2), at)
    return problem(cronJob, step.revision, step.healthReason ?? step.health, summary, cause)
  }
  const isNeverDue = step.insights.some(({ kind, detail }) => kind === 'CronJobMissed' && detail !== '')
  const summary = isNeverDue ? 'has a schedule that never starts a run' : 'has missed a scheduled run'
  return problem(cronJob, step.revision, step.healthReason, summary, async () => {
    const timingOf = (object: JsonObject | null) =>
      Object.fromEntries(timingFields.map((field) => [field, objectIn(object, 'spec')[field]]))
    const lastRun = created[0]?.revision ?? (await createdAt(history, cronJob))
    const edits = await suspectsIn(history, cronJob.key, lastRun, step.revision, timingOf)
    return unproven(suspecting(edits, [3, 'It changed when a run may start, and none has started since.']))
  })
}

async function overdueFinding(
  history: ObjectHistory,
  workload: ObjectVersion,
  at: bigint,
): Promise<ObjectFinding | null> {
  if (!['jobs', 'cronjobs'].includes(workload.resource) && !workload.resource.includes('.')) return null
  const step = await currentStepOf(history, workload, at)
  const expiredMs = step?.insights.find(({ kind }) => kind === 'CertificateExpired')?.fromMs
  if (step?.healthReason === 'CertificateExpired' && expiredMs != null) {
    const since = (await history.revisionBefore({ atMs: expiredMs }, 0)) || step.revision
    const cause = () => customCause(history, workload, since)
    return { ...problem(workload, since, step.healthReason, 'has expired', cause), sinceMs: expiredMs }
  }
  if (step?.healthReason !== 'JobOverdue') return null
  const blocks = objectIn(workload.object, 'spec').concurrencyPolicy === 'Forbid' ? ' and blocks further runs' : ''
  const summary =
    workload.resource === 'jobs' ? 'has not finished in time' : `has a Job that has not finished in time${blocks}`
  return problem(workload, step.revision, step.healthReason, summary)
}

/** The problem that keeps a workload from having all of its Pods ready. */
export async function podsFinding(
  history: ObjectHistory,
  workload: ObjectVersion,
  at: bigint,
): Promise<ObjectFinding | null> {
  const isJob = workload.resource === 'jobs'
  if (isJob && conditionIn(workload.object, 'Complete', 'True')) return null
  const steps = await healthStepsOf(history, workload, at)
  const step = steps.at(-1)
  if (!isJob && step?.health === 'Healthy') return overdueFinding(history, workload, at)
  const loop = step?.healthReason === 'PodsEvicted' ? await evictionLoopFinding(history, workload, at) : null
  if (loop !== null) return loop
  const pods = await livePodsOf(history, workload, at)
  const hasFailed = isJob && conditionIn(workload.object, 'Failed', 'True') !== undefined
  // A failed Pod of a running workload has already been replaced.
  const ignored = ['ready', 'succeeded', ...(hasFailed ? [] : ['failed'])]
  // A StatefulSet cannot replace a terminating Pod until it is gone. Other workloads need not wait, but some do.
  const awaitsRemoval = workload.resource === 'statefulsets' || step?.healthReason === 'PodsTerminating'
  if (!awaitsRemoval) ignored.push('terminating')
  // Include Pods on failed Nodes in any phase. A failed Node reports nothing, so its Pods stay ready or terminating.
  const stranded = step?.healthReason === 'NodeNotReady' ? await podsOnFailedNodes(history, pods, at) : []
  const mayCrashAgain = ({ steps }: PodLifetime) =>
    (isJob || step?.healthReason === 'PodsCrashing') &&
    steps.at(-1)?.phase === 'ready' &&
    (steps.at(-1)?.restarts ?? 0) > 1
  const unready = pods
    .filter((one) => stranded.includes(one) || mayCrashAgain(one) || !ignored.includes(one.steps.at(-1)?.phase ?? ''))
    .sort((a, b) => Number(mayCrashAgain(a)) - Number(mayCrashAgain(b)))
    .map(({ key }) => key)
  const versions = await Promise.all(unready.slice(0, maxExaminedPods).map((key) => history.at(key, at)))
  const found = await Promise.all(
    versions.map((pod) =>
      pod === null || (!hasFailed && podStateOf(pod.object, []).phase === 'failed')
        ? null
        : (awaitsRemoval && isHeld(pod, history.now.atMs) ? terminatingFinding : podFinding)(history, pod, at),
    ),
  )
  const template = await workloadOf(history, workload, at)
  const wanted =
    numberIn(workload.object, 'status.desiredNumberScheduled') ?? numberIn(workload.object, 'spec.replicas') ?? 1
  const mayLackPods =
    workload.resource === 'deployments' ||
    (!hasFailed && pods.filter(({ steps }) => steps.at(-1)?.phase !== 'failed').length < wanted)
  const lastPod = async () => (await podsOf(history, template, 0n, at)).at(-1)?.created ?? null
  const rejection = mayLackPods ? await rejectionFinding(history, workload, at, await lastPod()) : null
  const [first] = [rejection, ...found]
    .filter((one) => one !== null)
    .sort((a, b) => Number(a.state !== 'problem') - Number(b.state !== 'problem') || Number(a.since - b.since))
  if (rejection !== null && first === rejection) return rejection

  const settled = steps.findLastIndex(({ health }) => !needsAttention(health))
  const since = steps[settled + 1]?.revision ?? workload.revision
  const lostPod = (until: bigint) => lostPodCause(history, template, steps[settled]?.revision ?? 0n, until)
  const failure = (first?.reason === 'PodsUnschedulable' && (await ownPressureFinding(history, pods, at))) || first
  if (failure?.state === 'problem')
    return { ...failure, subject: workload, summary: `has a Pod that ${failure.summary}` }
  if (hasFailed) {
    const failed = await onsetOf(history, workload, (object) => conditionIn(object, 'Failed', 'True') !== undefined)
    return problem(
      workload,
      failed.revision,
      'JobFailed',
      `has failed: ${textIn(conditionIn(workload.object, 'Failed', 'True'), 'message')}`,
    )
  }
  const overdue = await overdueFinding(history, workload, at)
  if (overdue !== null || step === undefined || !needsAttention(step.health)) return overdue
  if (isRunningInTime(step)) return { ...problem(workload, since, 'Running', 'is running'), state: 'progressing' }
  // The message of a custom resource's health script is not in `steps`, so read it from the database.
  const { scope, cluster, now } = history
  const isStuck = at === now.revision && isTroubled(step, now.atMs) && now.atMs - step.healthSinceMs >= stuckAfterMs
  const isStalled = step.health === 'Degraded' || (isStuck && workload.resource.includes('.'))
  const stored = workload.resource.includes('.')
    ? await scope.reader.trackedStep(cluster, now.epoch, step.keyId, at)
    : null
  const detail =
    stored?.insights.find(({ kind }) => kind === 'HealthCheck')?.detail ??
    objectsIn(workload.object, 'status.conditions').find(({ reason }) => reason === step.healthReason)?.message
  // A notification withholds what follows the colon.
  const reason = [null, step.health, 'HealthCheck'].includes(step.healthReason) ? '' : ` (${step.healthReason})`
  const summary = `is ${step.health.toLowerCase()}${reason}${typeof detail === 'string' && detail !== '' ? `: ${detail}` : ''}`
  const cause = () =>
    firstRooted(
      () => lostPod(since),
      async () => (first === undefined ? noCause : chainTo(first)),
      async () => (workload.resource.includes('.') ? customCause(history, workload, since) : noCause),
    )
  const finding = problem(
    workload,
    first && first.since > since ? first.since : since,
    step.healthReason ?? step.health,
    summary,
    cause,
  )
  return { ...finding, state: isStalled ? 'problem' : 'progressing' }
}

async function podsOnFailedNodes(
  history: ObjectHistory,
  pods: readonly PodLifetime[],
  at: bigint,
): Promise<PodLifetime[]> {
  const nodes = await Promise.all(pods.map(({ node }) => (node === null ? null : history.get('nodes', null, node, at))))
  return pods.filter((_pod, index) => isNodeDown(nodes[index]?.object ?? {}))
}

/** Explains an unhealthy custom resource: its controller is down, rejected a spec edit or misses an object. */
async function customCause(history: ObjectHistory, resource: ObjectVersion, since: bigint): Promise<Chain> {
  const [written] = await history.changes(
    { key: bytesOfText(resource.key), significances: ['status'], toRevision: since },
    1,
  )
  return firstRooted(
    async () => (written === undefined ? noCause : controllerOutageCause(history, written, since)),
    async () => {
      // Consider only spec edits between the previous status write and the one that reported the failure.
      const [previous] = await history.changes(
        { key: bytesOfText(resource.key), significances: ['status'], toRevision: since - 1n },
        1,
      )
      const after = previous?.revision ?? since
      const edits = await suspectsIn(history, resource.key, after, since, (object) => object?.spec)
      return unproven(suspecting(edits, [4, 'The next status that the controller wrote reports the failure.']))
    },
    async () => unproven(await missingReferenceSuspects(history, resource, since)),
  )
}

const rejectionIn = (object: JsonObject): string => rejectionCondition(conditionsOf(object))?.message ?? ''

/** Reports rejected creations. Deployments and ReplicaSets show them in a condition, other kinds only in an Event. */
async function rejectionFinding(
  history: ObjectHistory,
  workload: ObjectVersion,
  at: bigint,
  lastCreated: bigint | null,
): Promise<ObjectFinding | null> {
  let message = rejectionIn(workload.object)
  let onset: Pick<ObjectVersion, 'revision' | 'atMs'> | undefined
  if (message !== '') {
    const obstacle = obstacleIn(message)
    onset = await onsetOf(
      history,
      workload,
      (object) => rejectionIn(object) !== '' && obstacleIn(rejectionIn(object)) === obstacle,
    )
  } else if (workload.resource !== 'deployments') {
    const all = (await history.events(workload, at)).map((event) => ({ ...event, reason: event.object.reason }))
    const events = rejectionEvents(all, history.now.atMs).filter(({ revision }) => revision > (lastCreated ?? 0n))
    message = textIn(events[0]?.object, 'message')
    const first = events.findLast(({ object }) => obstacleIn(textIn(object, 'message')) === obstacleIn(message))
    if (first !== undefined)
      [onset] = await history.changes({ key: bytesOfText(first.key), fromRevision: lastCreated ?? 0n }, 1, 'asc')
  }
  if (onset === undefined) return null
  const began = onset
  const what = workload.resource === 'cronjobs' ? 'Jobs' : 'Pods'
  return problem(workload, began.revision, 'PodsRefused', `cannot create ${what}: ${message}`, async () => {
    const template = await workloadOf(history, workload, at)
    const admitted = (await podsOf(history, template, 0n, began.revision)).at(-1)?.created ?? null
    return admissionCause(history, { workload: template, message, onset: began, admitted })
  })
}
