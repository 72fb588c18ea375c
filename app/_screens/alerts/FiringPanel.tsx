'use client'

import type { UseQueryResult } from '@tanstack/react-query'
import { useState } from 'react'
import { useAlerts } from '@/app/_client/queries'
import { useRange } from '@/app/_client/range'
import { useSharedSearch } from '@/app/_client/useUrlState'
import { Panel } from '@/app/_ui/Panel'
import { queryState } from '@/app/_ui/States'
import { StatusMark } from '@/app/_ui/StatusMark'
import type { Alert } from '@/lib/contract'
import { alertHref } from '@/lib/contract/plain'
import { withAsOf } from '@/lib/format/heldAlert'
import { ruleTitle } from '@/lib/format/ruleTitle'
import { severityTone, unsuppressed } from '@/lib/format/severity'
import { formatCount, plural } from '@/lib/format/units'
import { AlertActions } from './AlertActions'
import { deliveryText } from './deliveryText'
import { type AlertGroup, groupAlerts } from './groupAlerts'
import { alertDurationText, findingOf, sortAlerts, withSimilar } from './prepareAlerts'

/** The number of alerts per rule that are shown before the list is expanded. */
const ROWS_SHOWN = 3

interface FiringPanelProps {
  readonly query: UseQueryResult<unknown>
  readonly alerts: readonly Alert[]
  /** This alert cannot be stored, so it is not among `alerts`. */
  readonly isStorageFailing: boolean
}

/** Lists the firing alerts with one entry per rule, because one problem can affect many objects. */
export function FiringPanel({ query, alerts, isStorageFailing }: FiringPanelProps) {
  const active = unsuppressed(alerts)
  const suppressed = alerts.filter((alert) => !active.includes(alert))
  const blocked = queryState(query, {
    failed: 'The alerts could not be loaded',
    isEmpty: active.length === 0 && !isStorageFailing,
    empty: { title: 'No firing alerts', children: 'Alerts appear here when a rule fires.' },
  })
  return (
    <div className="stack">
      <Panel title="Firing" flush>
        {blocked ?? <GroupList alerts={active}>{isStorageFailing && storageAlert}</GroupList>}
      </Panel>
      {suppressed.length > 0 && (
        <Panel
          title="Silenced or superseded"
          note={`${plural(withSimilar(suppressed).length, 'alert')}, not counted above`}
          flush
        >
          <GroupList alerts={suppressed} />
        </Panel>
      )}
    </div>
  )
}

const storageAlert = (
  <li>
    <StatusMark tone="critical" />
    <div>
      <b>{ruleTitle('etcdscopeStorageFailing')}</b>
      <p className="alert-summary">Changes are not recorded, and other alerts may not be sent.</p>
    </div>
  </li>
)

function GroupList({ alerts, children }: { alerts: readonly Alert[]; children?: React.ReactNode }) {
  return (
    <ul className="alert-list alert-firing">
      {children}
      {groupAlerts(alerts).map((group) => (
        <FiringGroup key={group.id} group={group} />
      ))}
    </ul>
  )
}

const isSuppressed = (alert: Alert) => unsuppressed([alert]).length === 0

function FiringGroup({ group }: { group: AlertGroup }) {
  const { nowMs } = useRange()
  const [isOpen, setOpen] = useState(false)
  const [needsAll, setNeedsAll] = useState(false)
  const listed = withSimilar(group.alerts).length
  const { cluster, rule, ruleId } = group
  // A large group is read only to be listed or acknowledged.
  const wantsAll = listed > group.alerts.length && (isOpen || needsAll)
  const all = useAlerts({ state: 'firing', cluster, rule, notices: 'false' }, undefined, wantsAll).data?.items
  const isAlike = (alert: Alert) => alert.ruleId === ruleId && isSuppressed(alert) === isSuppressed(group.newest)
  const alerts = wantsAll && all ? sortAlerts(all.filter(isAlike)) : group.alerts
  const count = withSimilar(alerts).length
  const [only] = count === 1 ? alerts : []
  const title = ruleTitle(group.rule)
  return (
    <li>
      <StatusMark tone={severityTone[group.severity]} />
      <div>
        <div className="alert-head">
          <b>
            <bdi title={group.rule}>{only === undefined ? title : <AlertLink alert={only}>{title}</AlertLink>}</bdi>
            {only === undefined && <span className="alert-count">{formatCount(count)}</span>}
          </b>
          <span className="visually-hidden">{group.severity}</span>
          <time dateTime={group.since}>{alertDurationText({ startsAt: group.since, endsAt: null }, nowMs)}</time>
        </div>
        {only === undefined ? (
          <GroupRows alerts={alerts} count={count} all={isOpen} setAll={setOpen} />
        ) : (
          <p className="alert-summary">{withAsOf(findingOf(only), only, nowMs)}</p>
        )}
        <AlertActions alerts={alerts} onAcknowledge={() => setNeedsAll(true)} />
      </div>
    </li>
  )
}

function AlertLink({ alert, children }: { alert: Alert; children: React.ReactNode }) {
  const shared = useSharedSearch()
  return <a href={alertHref(alert, shared)}>{children}</a>
}

interface GroupRowsProps {
  readonly alerts: readonly Alert[]
  readonly count: number
  readonly all: boolean
  readonly setAll: (all: boolean) => void
}

function GroupRows({ alerts, count, all, setAll }: GroupRowsProps) {
  const { nowMs } = useRange()
  const shown = all ? alerts : alerts.slice(0, ROWS_SHOWN)
  const statusesDiffer = count > alerts.length || new Set(alerts.map((alert) => deliveryText(alert, nowMs))).size > 1
  return (
    <ul className="alert-places">
      {shown.map((alert) => (
        <li key={alert.id}>
          <AlertLink alert={alert}>{withAsOf(findingOf(alert), alert, nowMs)}</AlertLink>
          {statusesDiffer && <span className="alert-delivery">{deliveryText(alert, nowMs)}</span>}
          <time dateTime={alert.startsAt}>{alertDurationText(alert, nowMs)}</time>
        </li>
      ))}
      {count > ROWS_SHOWN && (
        <li>
          <button type="button" className="link" aria-expanded={all} onClick={() => setAll(!all)}>
            {all ? 'Show fewer' : plural(count - ROWS_SHOWN, 'more alert')}
          </button>
        </li>
      )}
    </ul>
  )
}
