import { hourMs } from '../../core/time/lengths'
import type { JsonObject } from '../decode/decodeObject'
import { integerAt, objectAt, objectsAt, textAt } from '../decode/fields'
import { metadataOf, timeAt } from '../decode/identity'
import { type DueRange, isDueAt, isTimeZone, nextRunInAnyZone, nextRunMs } from './cronSchedule'
import { type CronFacts, type Kind, noPodCounts } from './kind'
import { alwaysReady } from './objectStatus'

export const cronJob: Kind = {
  kind: 'CronJob',
  resource: 'cronjobs',
  groups: ['batch'],
  listing: 'always',
  status: alwaysReady,
  replicaCounts: ({ status }) => ({ ...noPodCounts, current: Array.isArray(status.active) ? status.active.length : 0 }),
  facts: ({ object, spec, status }) => ({ cron: cronFactsOf(object, spec, status) }),
}

function cronFactsOf(object: JsonObject, spec: JsonObject, status: JsonObject): CronFacts {
  const deadline = integerAt(spec, 'startingDeadlineSeconds')
  const ttlSeconds = integerAt(objectAt(objectAt(spec, 'jobTemplate'), 'spec'), 'ttlSecondsAfterFinished')
  // A zone in the schedule takes precedence. Newer API servers allow it only in existing CronJobs.
  const [, zone, schedule = ''] = /^(?:(?:CRON_)?TZ=(\S+) +)?(.*)/s.exec(textAt(spec, 'schedule') ?? '') ?? []
  return {
    schedule,
    timeZone: zone === 'Local' ? null : (zone ?? textAt(spec, 'timeZone')),
    suspended: spec.suspend === true,
    lastScheduledMs: timeAt(status, 'lastScheduleTime'),
    isBlocked: textAt(spec, 'concurrencyPolicy') === 'Forbid' && objectsAt(status, 'active').length > 0,
    deadlineMs: deadline === null ? null : deadline * 1000,
    editedMs: editedMs(object),
    lastSuccessMs: timeAt(status, 'lastSuccessfulTime'),
    // The field is as old as batch/v1. A Job with a short time to live can be gone before the controller has seen it.
    recordsSuccess: object.apiVersion === 'batch/v1' && (ttlSeconds === null || ttlSeconds >= 60),
    replacesRuns: textAt(spec, 'concurrencyPolicy') === 'Replace',
  }
}

/** Returns the time of the last edit. Status entries are skipped because the controller writes them. */
function editedMs(object: JsonObject): number | null {
  const times = objectsAt(metadataOf(object), 'managedFields')
    .filter((entry) => textAt(entry, 'subresource') !== 'status')
    .flatMap((entry) => timeAt(entry, 'time') ?? [])
  return times.length === 0 ? null : Math.max(...times)
}

/** Warns if the schedule's time zone does not exist, or is evidently not UTC although it names none. */
export function timeZoneWarning(cron: CronFacts): string | null {
  const { schedule, timeZone, lastScheduledMs } = cron
  if (timeZone !== null) return isTimeZone(timeZone) ? null : `The time zone ${timeZone} is unknown, so no Job starts`
  if (lastScheduledMs === null || mayBeInUtc(cron)) return null
  return `The schedule ${schedule} uses the time zone of the controller manager, which is unknown`
}

function mayBeInUtc({ schedule, lastScheduledMs }: CronFacts): boolean {
  if (lastScheduledMs === null || schedule.startsWith('@every')) return true
  return nextRunMs(schedule, null, lastScheduledMs) === null || isDueAt(schedule, null, lastScheduledMs)
}

/** Returns the latest time at which the first run after `afterMs` can be due. Null if it cannot be determined. */
export function latestDueMs(cron: CronFacts, afterMs: number): number | null {
  const range = dueRangeOf(cron, afterMs)
  // In an unknown zone, the clocks may be set back before the run.
  const isExact = cron.timeZone !== null || /^(@every|@hourly|\S+(\s+[*?]){4}$)/.test(cron.schedule.trim())
  return range && range.latestMs + (isExact ? 0 : hourMs)
}

/** Returns when the first run after `afterMs` is due. That is a range if it depends on the controller's time zone. */
export function dueRangeOf(cron: CronFacts, afterMs: number): DueRange | null {
  if (cron.timeZone === null) return nextRunInAnyZone(cron.schedule, lastRunOfSchedule(cron), afterMs)
  const dueMs = nextRunMs(cron.schedule, cron.timeZone, afterMs)
  return dueMs === null ? null : { earliestMs: dueMs, latestMs: dueMs }
}

/** A run before the last edit may have followed another schedule. */
const lastRunOfSchedule = ({ lastScheduledMs, editedMs }: CronFacts) =>
  (editedMs ?? 0) > (lastScheduledMs ?? 0) ? null : lastScheduledMs
