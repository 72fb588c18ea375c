'use client'

import { Time } from '@/app/_ui/Figures'
import { Panel } from '@/app/_ui/Panel'
import type { WorkloadItem } from '@/lib/contract'

/** Shows a CronJob's schedule, last success and next run, in its row and on its page. */

interface ScheduleProps {
  readonly schedule: NonNullable<WorkloadItem['schedule']>
  readonly endMs: number
}

function LastSuccess({ schedule: { lastSuccessAt }, endMs }: ScheduleProps) {
  return lastSuccessAt === null ? 'none recorded' : <Time value={lastSuccessAt} nowMs={endMs} />
}

function NextRun({ schedule: { nextRunAt, nextRunLatestAt }, endMs }: ScheduleProps) {
  if (nextRunAt === null) return 'none known'
  const earliest = <Time value={nextRunAt} nowMs={endMs} />
  if (nextRunLatestAt === undefined) return earliest
  return (
    <span title="It depends on the time zone of the controller manager">
      {earliest} to <Time value={nextRunLatestAt} nowMs={endMs} />
    </span>
  )
}

export function ScheduleLine(props: ScheduleProps) {
  const { expression, timeZone } = props.schedule
  return (
    <small className="workload-schedule">
      <span className="mono" title={timeZone ?? undefined}>
        {expression}
      </span>{' '}
      <span>
        Last success: <LastSuccess {...props} />
      </span>{' '}
      <span>
        Next: <NextRun {...props} />
      </span>
    </small>
  )
}

export function SchedulePanel(props: ScheduleProps) {
  const { expression, timeZone } = props.schedule
  return (
    <Panel title="Schedule">
      <dl className="kv">
        <dt>Schedule</dt>
        <dd className="mono">{expression}</dd>
        <dt>Time zone</dt>
        <dd>{timeZone ?? 'That of the controller manager'}</dd>
        <dt>Last success</dt>
        <dd>
          <LastSuccess {...props} />
        </dd>
        <dt>Next run</dt>
        <dd>
          <NextRun {...props} />
        </dd>
      </dl>
    </Panel>
  )
}
