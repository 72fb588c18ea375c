'use client'

import type { UseQueryResult } from '@tanstack/react-query'
import { useState } from 'react'
import { useRange } from '@/app/_client/range'
import { useSharedSearch } from '@/app/_client/useUrlState'
import { Panel } from '@/app/_ui/Panel'
import { queryState } from '@/app/_ui/States'
import { StatusMark } from '@/app/_ui/StatusMark'
import type { Alert } from '@/lib/contract'
import { alertHref } from '@/lib/contract/plain'
import { severityTone, unsuppressed } from '@/lib/format/severity'
import { formatRoundedDuration, plural } from '@/lib/format/units'
import { AlertActions } from './AlertActions'
import { AlertChart } from './AlertChart'
import { type AlertGroup, groupAlerts } from './groupAlerts'
import { alertDurationText, alertSummaryText } from './prepareAlerts'

/** Only this many rules get a chart, because each chart costs a backtest request. */
const CHARTS_LIMIT = 6
/** The number of alerts per rule that are shown before the list is expanded. */
const ROWS_SHOWN = 4

interface FiringPanelProps {
  readonly query: UseQueryResult<unknown>
  readonly alerts: readonly Alert[]
}

/** Lists the firing alerts with one entry per rule, because one problem can affect many objects. */
export function FiringPanel({ query, alerts }: FiringPanelProps) {
  const blocked = queryState(query, {
    failed: 'The alerts could not be loaded',
    isEmpty: alerts.length === 0,
    empty: { title: 'No firing alerts', children: 'Alerts appear here when a rule fires.' },
  })
  const active = unsuppressed(alerts)
  const groups = [...groupAlerts(active), ...groupAlerts(alerts.filter((alert) => !active.includes(alert)))]
  return (
    <Panel title="Firing" flush>
      {blocked ?? (
        <ul className="alert-list">
          {groups.map((group, index) => (
            <FiringGroup key={`${group.id} ${group.newest.id}`} group={group} withChart={index < CHARTS_LIMIT} />
          ))}
        </ul>
      )}
    </Panel>
  )
}

function FiringGroup({ group, withChart }: { group: AlertGroup; withChart: boolean }) {
  const { nowMs } = useRange()
  const { newest, alerts } = group
  const isSuppressed = unsuppressed(alerts).length === 0
  const [only] = alerts.length === 1 ? alerts : []
  return (
    <li data-quiet={isSuppressed}>
      <StatusMark tone={severityTone[group.severity]} />
      <div>
        <div className="alert-head">
          <b>
            {only === undefined ? group.rule : <AlertLink alert={only}>{group.rule}</AlertLink>}
            {only === undefined && <span className="alert-count">{alerts.length}</span>}
          </b>
          <span className="visually-hidden">{group.severity}</span>
          <time dateTime={group.since}>{formatRoundedDuration(nowMs - Date.parse(group.since))}</time>
        </div>
        {only === undefined ? <GroupRows alerts={alerts} /> : <p className="alert-summary">{alertSummaryText(only)}</p>}
        {withChart && <AlertChart alert={newest} />}
        <AlertActions alert={newest} wholeRule={only === undefined} />
      </div>
    </li>
  )
}

function AlertLink({ alert, children }: { alert: Alert; children: React.ReactNode }) {
  const shared = useSharedSearch()
  return <a href={alertHref(alert, shared)}>{children}</a>
}

function GroupRows({ alerts }: { alerts: readonly Alert[] }) {
  const { nowMs } = useRange()
  const [all, setAll] = useState(false)
  const shown = all ? alerts : alerts.slice(0, ROWS_SHOWN)
  return (
    <ul className="alert-places">
      {shown.map((alert) => (
        <li key={alert.id}>
          <AlertLink alert={alert}>{alertSummaryText(alert)}</AlertLink>
          <time dateTime={alert.startsAt}>{alertDurationText(alert, nowMs)}</time>
        </li>
      ))}
      {alerts.length > ROWS_SHOWN && (
        <li>
          <button type="button" className="link" aria-expanded={all} onClick={() => setAll(!all)}>
            {all ? 'Fewer' : `${plural(alerts.length - ROWS_SHOWN, 'more alert')}`}
          </button>
        </li>
      )}
    </ul>
  )
}
