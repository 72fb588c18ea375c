import type { JsonObject } from '../decode/decodeObject'
import { integerAt, objectAt, objectsAt, textAt } from '../decode/fields'
import { metadataOf, timeAt } from '../decode/identity'
import { isDueAt, isTimeZone, nextRunMs } from './cronSchedule'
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
  const unblockTimes = [editedMs(object), timeAt(status, 'lastSuccessfulTime')].filter((ms) => ms !== null)
  // A zone in the schedule takes precedence. Newer API servers allow it only in existing CronJobs.
  const [, zone, schedule = ''] = /^(?:(?:CRON_)?TZ=(\S+) +)?(.*)/s.exec(textAt(spec, 'schedule') ?? '') ?? []
  return {
    schedule,
    timeZone: zone === 'Local' ? null : (zone ?? textAt(spec, 'timeZone')),
    suspended: spec.suspend === true,
    lastScheduledMs: timeAt(status, 'lastScheduleTime'),
    isBlocked: textAt(spec, 'concurrencyPolicy') === 'Forbid' && objectsAt(status, 'active').length > 0,
    prunesFailures:
      spec.failedJobsHistoryLimit === 0 ||
      integerAt(objectAt(objectAt(spec, 'jobTemplate'), 'spec'), 'ttlSecondsAfterFinished') !== null,
    deadlineMs: deadline === null ? null : deadline * 1000,
    unblockedMs: unblockTimes.length === 0 ? null : Math.max(...unblockTimes),
  }
}

/** Returns the time of the last edit. Status entries are skipped because the controller writes them. */
function editedMs(object: JsonObject): number | null {
  const times = objectsAt(metadataOf(object), 'managedFields')
    .filter((entry) => textAt(entry, 'subresource') !== 'status')
    .flatMap((entry) => timeAt(entry, 'time') ?? [])
  return times.length === 0 ? null : Math.max(...times)
}

/** Warns that late runs cannot be detected because the schedule's time zone is unknown. Null if it is known. */
export function timeZoneWarning(cron: CronFacts): string | null {
  const { schedule, timeZone, lastScheduledMs } = cron
  if (timeZone !== null) return isTimeZone(timeZone) ? null : `The time zone ${timeZone} is unknown, so no Job starts`
  if (lastScheduledMs === null || isTimeZoneKnown(cron)) return null
  return `The schedule ${schedule} uses the time zone of the controller manager, which is unknown`
}

/**
 * Whether the schedule's time zone is known. A CronJob without a zone uses the controller's zone. That is assumed to be
 * UTC, unless the last run does not match the schedule in UTC.
 */
export function isTimeZoneKnown({ schedule, timeZone, lastScheduledMs }: CronFacts): boolean {
  if (timeZone !== null || lastScheduledMs === null || schedule.startsWith('@every')) return true
  return nextRunMs(schedule, null, lastScheduledMs) === null || isDueAt(schedule, null, lastScheduledMs)
}
