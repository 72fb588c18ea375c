import { overdueRunMs } from '../core/cluster/runs'
import { median } from '../core/median'
import { latestDueMs, timeZoneWarning } from '../kubernetes/kinds/cronJob'
import { isTimeZone, namesNoDate } from '../kubernetes/kinds/cronSchedule'
import type { CronFacts } from '../kubernetes/kinds/kind'
import type { StoredInsight } from '../store'
import { insight, sorted } from './insight'
import type { Entry, WorkloadModel } from './model'

/** Finds the runs of a Job, a CronJob or another owner of Jobs that have failed, hang or have not started (ADR 0095). */

/** A run counts as missed if it has not started this long after its schedule. */
const missedAfterMs = 60_000
/** A run is long if it exceeds both `longFactor` times the median and one minute. The median needs `minRuns` runs. */
const longFactor = 3
const minRuns = 3
const minLongRunMs = 60_000

export interface RunContext {
  readonly model: WorkloadModel
  /** The durations of the earlier successful runs, oldest first. */
  readonly runs: readonly number[]
  /** When the last of those runs ended. Its Job may be deleted. */
  readonly succeededMs: number | null
  /** When a run was last seen to fail. Unlike the insights, this outlasts a gap. */
  readonly failedMs: number | null
  /** The workload's previous insights. */
  readonly previous: readonly StoredInsight[]
  readonly atMs: number
}

interface Schedule {
  readonly cronJob: Entry
  readonly cron: CronFacts
  readonly unfinished: readonly Entry[]
  /** The existing Job that ended last. */
  readonly last: Entry | undefined
  /** When a run last succeeded, or 0. */
  readonly successMs: number
}

const endOf = (job: Entry | undefined) => job?.facts.job?.endedMs ?? 0
const startOf = ({ facts }: Entry) => facts.job?.startedMs ?? facts.createdMs
const isRunning = ({ facts }: Entry) => facts.job?.outcome === 'running'

export function runInsights(workload: Entry, context: RunContext): StoredInsight[] {
  const { cron, job } = workload.facts
  if (cron === null && job === null && !workload.resource.includes('.')) return []
  const jobs = sorted(job === null ? (workload.children ?? []) : [workload]).filter(({ facts }) => facts.job !== null)
  const medianMs = usualDurationOf(jobs, context.runs)
  const running = jobs.filter(isRunning)
  // A listed Job that has not started is a problem much sooner, like any run that waits.
  if (job !== null && job.startedMs === null) return []
  if (cron === null) return [...overdueInsights(running, medianMs), ...longInsights(running, medianMs)]

  const ended = jobs.filter((job) => endOf(job) > 0).sort((a, b) => endOf(a) - endOf(b))
  const lastComplete = ended.findLast(({ facts }) => facts.job?.outcome === 'complete')
  const successMs = Math.max(cron.lastSuccessMs ?? 0, context.succeededMs ?? 0, endOf(lastComplete))
  // A Job that a queue holds back is suspended, and its work is not done either.
  const unfinished = jobs.filter((job) => isRunning(job) || job.facts.job?.outcome === 'suspended')
  const schedule = { cronJob: workload, cron, unfinished, last: ended.at(-1), successMs }
  const awaited = unfinished.filter((job) => !cron.suspended && (cron.isBlocked || (startOf(job) ?? 0) >= successMs))
  return [
    ...missedInsights(schedule),
    ...failureInsights(schedule, context),
    ...overdueInsights(awaited, medianMs),
    ...blockedInsights(schedule),
    ...longInsights(running, medianMs),
  ]
}

/** Jobs that completed before the recording began are known only while they exist. */
function usualDurationOf(jobs: readonly Entry[], recorded: readonly number[]): number | null {
  const existing = jobs
    .filter((job) => job.facts.job?.outcome === 'complete' && endOf(job) > 0)
    .map((job) => endOf(job) - (startOf(job) ?? endOf(job)))
  const durations = existing.length > recorded.length ? existing : recorded
  return durations.length < minRuns ? null : median(durations)
}

function missedInsights({ cronJob, cron, unfinished, last, successMs }: Schedule): StoredInsight[] {
  const { lastScheduledMs, deadlineMs } = cron
  if (cron.timeZone !== null && !isTimeZone(cron.timeZone))
    return [insight('CronJobMissed', timeZoneWarning(cron) ?? '', [])]
  if (!cron.suspended && namesNoDate(cron.schedule))
    return [insight('CronJobMissed', `The schedule ${cron.schedule} names no date that exists, so no Job starts`, [])]
  // A controller that has stopped leaves a finished Job in the CronJob's status.
  const isBlocked = cron.isBlocked && (unfinished.length > 0 || endOf(last) < (lastScheduledMs ?? Infinity))
  const baseMs = lastScheduledMs ?? cronJob.facts.createdMs
  if (cron.suspended || isBlocked || baseMs === null || cronJob.facts.status.status === 'Terminating') return []
  // A run that was due while the CronJob was suspended or blocked starts afterwards, unless its deadline has passed.
  const unblockedMs = Math.max(cron.editedMs ?? 0, successMs, endOf(last))
  const dueMs = latestDueMs(cron, deadlineMs === null ? baseMs : Math.max(baseMs, unblockedMs - deadlineMs))
  return dueMs === null ? [] : [insight('CronJobMissed', '', [], Math.max(dueMs, unblockedMs) + missedAfterMs)]
}

/** The controller skips these runs without a write to the CronJob. */
function blockedInsights({ cron, unfinished }: Schedule): StoredInsight[] {
  if (cron.suspended || !cron.isBlocked || unfinished.length === 0) return []
  const startedMs = Math.min(...unfinished.map((job) => startOf(job) ?? 0))
  const dueMs = latestDueMs(cron, Math.max(cron.lastScheduledMs ?? 0, startedMs))
  return dueMs === null ? [] : [insight('CronJobBlocked', '', unfinished, dueMs)]
}

function failureInsights(schedule: Schedule, context: RunContext): StoredInsight[] {
  const { cron, unfinished, last, successMs } = schedule
  const failure = context.previous.find(({ kind }) => kind === 'CronJobFailing')
  if (last?.facts.job?.outcome === 'failed' && endOf(last) >= successMs) {
    const endedMs = Math.min(context.atMs, endOf(last))
    const known = failure?.keyIds[0] === last.keyId ? failure : null
    return [insight('CronJobFailing', last.facts.status.message ?? '', [last], known?.fromMs ?? endedMs)]
  }
  if (failure?.fromMs != null && failure.fromMs > successMs) {
    const [keyId] = failure.keyIds
    if (keyId === undefined || !context.model.entries.has(keyId)) return [failure]
  }
  if (hasLostRun(schedule, context)) {
    const fromMs = Math.min(context.atMs, cron.lastScheduledMs ?? context.atMs)
    return [insight('CronJobFailing', 'A Job is gone without a success, such as one that was replaced', [], fromMs)]
  }
  // A Job whose Pods are rejected never fails. It stays active without a Pod.
  const empty = unfinished.find(
    ({ facts: { job, replicaCounts: counts }, children: pods }) =>
      job?.outcome === 'running' && !pods?.size && counts?.current === 0 && counts.available === 0,
  )
  const startedMs = empty && startOf(empty)
  return empty && startedMs
    ? [insight('CronJobFailing', 'The Job has no Pods', [empty], startedMs + missedAfterMs)]
    : []
}

/** Whether a run has started since the last success, and its Job is gone without one. */
function hasLostRun({ cronJob, cron, unfinished, successMs }: Schedule, context: RunContext): boolean {
  const { model, previous, failedMs } = context
  const { lastScheduledMs } = cron
  if (cron.suspended || lastScheduledMs === null || lastScheduledMs <= successMs) return false
  if ((failedMs ?? 0) > successMs) return true
  const awaited = previous.find(({ kind }) => kind === 'JobOverdue')?.keyIds ?? []
  if (!model.unrecorded.has('jobs') && awaited.some((keyId) => !model.entries.has(keyId))) return true
  // The deletion may not have been recorded, so the CronJob's status is read too.
  if (!cron.recordsSuccess) return false
  if (unfinished.length === 0 && cronJob.facts.replicaCounts?.current === 0) return true
  // A schedule that is being followed always has an insight with a deadline, and shows each replacement above.
  if (!cron.replacesRuns || previous.length > 0) return false
  // A Job that started late shows that the controller was away, and had started no run that it could replace.
  if (unfinished.some((job) => (startOf(job) ?? 0) > lastScheduledMs + missedAfterMs)) return false
  const firstDueMs = latestDueMs(cron, Math.max(successMs, cron.editedMs ?? 0, cronJob.facts.createdMs ?? 0))
  return firstDueMs !== null && firstDueMs < lastScheduledMs
}

const longAfterMs = (medianMs: number) => Math.max(medianMs * longFactor, minLongRunMs)

/** The detail is the time that the first Job to become overdue may take. */
function overdueInsights(jobs: readonly Entry[], medianMs: number | null): StoredInsight[] {
  const usualLimitMs = Math.max(overdueRunMs, longAfterMs(medianMs ?? 0))
  const [first] = jobs
    .flatMap((job) => {
      const limitMs = (isRunning(job) ? job.facts.job?.deadlineMs : null) ?? usualLimitMs
      const startedMs = startOf(job)
      return startedMs === null ? [] : { job, limitMs, dueMs: startedMs + limitMs }
    })
    .sort((a, b) => a.dueMs - b.dueMs)
  return first === undefined ? [] : [insight('JobOverdue', String(first.limitMs), [first.job], first.dueMs)]
}

function longInsights(running: readonly Entry[], medianMs: number | null): StoredInsight[] {
  const started = running.filter(({ facts }) => facts.job?.startedMs !== null)
  if (medianMs === null || started.length === 0) return []
  const firstMs = Math.min(...started.map((job) => startOf(job) ?? 0))
  return [insight('JobLong', String(medianMs), started, firstMs + longAfterMs(medianMs))]
}
