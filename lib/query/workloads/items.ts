import type { WorkloadItem } from '../../contract'
import { isTroubled, seriesId } from '../../core/cluster/runs'
import { groupBy } from '../../core/groupBy'
import { timeOf, timeOrNull } from '../../core/time/instant'
import { minuteMs } from '../../core/time/lengths'
import { keptValueAt } from '../../history/common/keptValue'
import { readInBatches } from '../../history/common/readInBatches'
import type { Scope } from '../../history/common/scope'
import { knownUntil, withDeadlineSteps } from '../../history/workloads/deadlines'
import { insightItem, insightMessage } from '../../history/workloads/insightItems'
import { seriesIdOf } from '../../history/workloads/seriesFailures'
import type { TimedPoint } from '../../history/workloads/span'
import { decodeStored } from '../../kubernetes/decode/decodedObjectCache'
import { isJsonObject, type JsonObject } from '../../kubernetes/decode/decodeObject'
import { conditionsOf, objectAt, textAt } from '../../kubernetes/decode/fields'
import { controllerOf, metadataOf, timeAt } from '../../kubernetes/decode/identity'
import { dueRangeOf, timeZoneWarning } from '../../kubernetes/kinds/cronJob'
import { factsOf } from '../../kubernetes/kinds/facts'
import { degradingInsights } from '../../kubernetes/kinds/health/assessment'
import { statusConditions } from '../../kubernetes/kinds/health/conventions'
import type { CronFacts } from '../../kubernetes/kinds/kind'
import { rejectionCondition } from '../../kubernetes/kinds/podRejection'
import { statusOf } from '../../kubernetes/kinds/statusOf'
import {
  type FailedRun,
  insightsAt,
  type StoredInsight,
  stepAt,
  type TrackedRow,
  type WorkloadStepRow,
} from '../../store/interfaces/workloads'
import type { ClusterRow } from '../../store/store'
import { briefIntervals, thinnedSteps } from './brief'
import { convergedBy, isScaling, rolloutsAsOf, spanOfRollout, usualDuration } from './rolloutSpans'

const maxSteps = 200

interface StepsStart {
  readonly revision: bigint
  readonly atMs: number
  readonly isBrief: boolean
}

export async function workloadItems(
  scope: Scope,
  cluster: ClusterRow,
  point: TimedPoint,
  storedRows: readonly TrackedRow[],
  stepsFrom: StepsStart | null,
  runs?: { readonly counts: ReadonlyMap<number, number>; readonly failures: readonly FailedRun[] },
): Promise<WorkloadItem[]> {
  const { reader } = scope
  const { epoch, revision, atMs } = point
  const knownUntilMs = await knownUntil(reader, cluster, point)
  const rows = storedRows.map((row) => ({ ...row, step: stepAt(row.step, knownUntilMs) }))
  const relatedKeyIds = rows.flatMap(({ step }) => insightsAt(step.insights, atMs).flatMap(({ keyIds }) => keyIds))
  const names = await reader.keyNames(cluster, relatedKeyIds)
  const rollouts = await reader.latestRollouts(
    cluster,
    epoch,
    rows.map(({ keyId }) => keyId),
    revision,
  )
  const rolloutsByKey = groupBy(rollouts, ({ keyId }) => keyId)
  const resumedAt = new Set(cluster.gaps.filter((gap) => gap.epoch === epoch).map((gap) => gap.atMs))
  const resultsBySeries = new Map(runs?.failures.map((failure) => [seriesIdOf(failure), failure.results]))
  const itemOf = async (row: TrackedRow): Promise<WorkloadItem> => {
    const ownRollouts = rolloutsAsOf(rolloutsByKey.get(row.keyId) ?? [], revision)
    const last = ownRollouts.findLast((rollout) => !isScaling(rollout))
    const { run, healthSinceMs } = row.step
    const parts = await objectParts(
      scope,
      cluster,
      row.isRemembered ? { ...point, revision: row.step.revision } : point,
      row,
    )
    const results = run && resultsBySeries.get(seriesId(row.kind, row.namespace, run))
    const steps =
      stepsFrom === null ? { steps: null } : await shownSteps(scope, cluster, point, row, stepsFrom, knownUntilMs)
    // The stored time of a repeated failure is that of its series, which can precede the run.
    const createdMs = run?.state === 'repeated' ? Date.parse(parts.createdAt ?? '') || 0 : 0
    return {
      ...identityOf(row),
      ...stepReplicaCounts(row.step),
      generation: textOrNull(row.step.generation),
      observedGeneration: textOrNull(row.step.observedGeneration),
      status: shownStatus(row.step.status),
      reason: row.step.reason,
      health: row.step.health,
      healthReason: row.step.healthReason,
      healthSince: timeOf(Math.max(healthSinceMs, createdMs)),
      ...(resumedAt.has(healthSinceMs) && { healthSinceIsBound: true as const }),
      ...parts,
      ...(run && {
        run: {
          series: run.series,
          isProblem: isTroubled(row.step, atMs),
          failingSince: run.state === 'repeated' ? timeOf(healthSinceMs) : undefined,
          count: runs?.counts.get(row.keyId),
          ...(results && results.failed > 0 && { lastDay: results }),
        },
      }),
      insights: insightsAt(row.step.insights, atMs).map((one) => insightItem(one, names)),
      since: timeOf(row.step.sinceMs),
      usualConvergeMs: usualDuration(convergedBy(ownRollouts, revision)),
      revision: String(row.step.revision),
      lastRollout: last === undefined ? null : spanOfRollout(last),
      ...steps,
    }
  }
  const items: WorkloadItem[] = []
  for await (const item of readInBatches(rows, itemOf)) items.push(item)
  return items
}

export function identityOf({ kind, group, resource, namespace, name, key }: Omit<TrackedRow, 'step' | 'keyId'>) {
  return { kind, group, resource: resource ?? '', namespace, name: name ?? '', key: Buffer.from(key).toString('utf8') }
}

export function stepReplicaCounts({ desired, current, updated, ready, available }: WorkloadStepRow) {
  return { desired, current, updated, ready, available }
}

/** A deleted or unrecorded workload is reported as Unknown. */
export function shownStatus(status: WorkloadStepRow['status']): WorkloadItem['status'] {
  return status === 'gone' || status === 'unrecorded' ? 'Unknown' : status
}

/** The API's int64 values cannot be negative, so a negative generation is treated as unreadable. */
export function textOrNull(value: number | null): string | null {
  return value === null || value < 0 ? null : String(value)
}

/** Reads the fields that are available only in the object itself. */
async function objectParts(
  { reader }: Scope,
  cluster: ClusterRow,
  { epoch, revision, atMs }: TimedPoint,
  row: TrackedRow,
): Promise<Pick<WorkloadItem, 'message' | 'healthMessage' | 'createdAt' | 'owner' | 'schedule'>> {
  const version = (await keptValueAt(reader, cluster, epoch, row.key, revision)) ?? null
  const object = version?.value ? decodeStored(version.value).object : null
  if (version === null || !isJsonObject(object))
    return { message: null, healthMessage: null, createdAt: null, owner: null }
  const owner = controllerOf(object)
  const identity = {
    createdAt: timeOrNull(timeAt(metadataOf(object), 'creationTimestamp')),
    owner: owner && { kind: owner.kind, name: owner.name },
  }
  if (version.isApproximate) return { message: null, healthMessage: null, ...identity }
  const cron = row.resource === 'cronjobs' ? factsOf(row.resource, object, version.atMs, null)?.cron : null
  // The controller misses the success of a Job with a short time to live.
  const seenSuccessMs =
    cron?.recordsSuccess === false ? await reader.lastSuccessMs(cluster, epoch, row.keyId, revision) : null
  return {
    message:
      podRejectionOf(object, row.step.insights) ??
      (cron && timeZoneWarning(cron)) ??
      statusOf(object, version.atMs).message,
    healthMessage: healthMessageOf(row, object, version.atMs, insightsAt(row.step.insights, atMs)),
    ...identity,
    ...(cron && { schedule: scheduleOf(cron, seenSuccessMs, atMs) }),
  }
}

function scheduleOf(
  cron: CronFacts,
  seenSuccessMs: number | null,
  atMs: number,
): NonNullable<WorkloadItem['schedule']> {
  const { schedule, timeZone, suspended, lastScheduledMs, lastSuccessMs } = cron
  // An interval counts from the last run. Other schedules are asked by the minute, so that the answer is cached.
  const afterMs = schedule.startsWith('@every') ? lastScheduledMs : atMs - (atMs % minuteMs)
  const next = suspended || afterMs === null ? null : dueRangeOf(cron, afterMs)
  return {
    expression: schedule,
    timeZone,
    lastSuccessAt: timeOrNull(Math.max(lastSuccessMs ?? 0, seenSuccessMs ?? 0) || null),
    nextRunAt: timeOrNull(next?.earliestMs ?? null),
    ...(next && next.latestMs > next.earliestMs && { nextRunLatestAt: timeOf(next.latestMs) }),
  }
}

/** Describes the root cause. For example, a failing Pod is reported instead of the missed deadline that it causes. */
function healthMessageOf(
  { resource, step }: TrackedRow,
  object: JsonObject,
  atMs: number,
  insights: readonly StoredInsight[],
): string | null {
  const { health, healthReason } = step
  if (health === 'Healthy') return null
  const causes = [
    ...(health === 'Suspended' ? [] : [...degradingInsights, 'ComponentStopped', 'CronJobFailing', healthReason]),
    'HealthCheck',
    ...(health === 'Progressing' ? ['PodsNotReady'] : []),
  ]
  const [cause] = causes.flatMap((kind) => insights.filter((one) => one.kind === kind))
  if (cause !== undefined) return insightMessage(cause)
  if (healthReason === 'NoSuccessYet') return 'No run is known to have succeeded'
  const builtIn = factsOf(resource ?? '', object, atMs, null)?.health
  if (builtIn?.health === health && builtIn.reason === healthReason) return builtIn.message
  // The built-in check disagrees, so the health came from a rule in the configuration file.
  const status = objectAt(object, 'status')
  const condition = statusConditions(status).find(
    ({ type, reason }) => reason === healthReason || type === healthReason,
  )
  return condition?.message || textAt(status, 'message')
}

/** Returns why Pod creation is rejected, such as by a webhook or quota. Missing Pods are only the symptom. */
function podRejectionOf(object: JsonObject, insights: readonly StoredInsight[]): string | null {
  const failure = rejectionCondition(conditionsOf(object))
  return failure?.message || insights.find(({ kind }) => kind === 'PodsRefused')?.detail || null
}

async function shownSteps(
  { reader }: Scope,
  cluster: ClusterRow,
  { epoch, revision, atMs }: TimedPoint,
  { keyId, step: { insights } }: TrackedRow,
  start: StepsStart,
  knownUntilMs: number,
): Promise<Pick<WorkloadItem, 'steps' | 'stepsTruncated'>> {
  const range = { from: start.revision, to: revision, limit: maxSteps, withEarlierInsights: true }
  const stored = await reader.workloadSteps(cluster, epoch, keyId, range)
  const isTruncated = stored.length >= maxSteps && (stored[0]?.revision ?? 0n) > start.revision
  const all = withDeadlineSteps(cluster, stored, { epoch, atMs: knownUntilMs, insights })
  const shown = start.isBrief ? thinnedSteps(all, { fromMs: start.atMs, toMs: atMs }, briefIntervals.row) : all
  const steps = shown.map((step) => ({
    t: step.atMs,
    revision: String(step.revision),
    desired: step.desired,
    available: step.available,
    status: shownStatus(step.status),
    health: step.health,
  }))
  return { steps, ...(isTruncated && { stepsTruncated: true }) }
}
