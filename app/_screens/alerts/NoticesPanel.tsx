'use client'

import { useState } from 'react'
import { useAlerts } from '@/app/_client/queries'
import { useRange } from '@/app/_client/range'
import { useSharedSearch } from '@/app/_client/useUrlState'
import { Time } from '@/app/_ui/Figures'
import { Panel } from '@/app/_ui/Panel'
import { queryState } from '@/app/_ui/States'
import { StatusMark } from '@/app/_ui/StatusMark'
import type { Alert } from '@/lib/contract'
import { hiddenRuleName } from '@/lib/contract/plain'
import { ruleTitle } from '@/lib/format/ruleTitle'
import { AlertActions } from './AlertActions'
import { deliveryText } from './deliveryText'
import { type AlertGroup, groupAlerts } from './groupAlerts'
import { entryHref, findingOf } from './prepareAlerts'

/** The number of entries per rule that are shown before the list is expanded. */
const ROWS_SHOWN = 5

/** Lists what the rules about changes have just reported, with one entry per operation. Renders nothing without any. */
export function NoticesPanel({ notices }: { notices: readonly Alert[] }) {
  if (notices.length === 0) return null
  return (
    <Panel title="Notices" note="changes that a rule has just reported" flush>
      <ul className="alert-list alert-firing">
        {groupAlerts(notices).map((group) => (
          <RuleNotices key={group.id} group={group} />
        ))}
      </ul>
    </Panel>
  )
}

function RuleNotices({ group: { cluster, rule, ruleId, alerts: some } }: { group: AlertGroup }) {
  const { nowMs } = useRange()
  const shared = useSharedSearch()
  const [isOpen, setOpen] = useState(false)
  const [needsAll, setNeedsAll] = useState(false)
  // The API cannot filter by a name that is hidden from the viewer.
  const isNamed = rule !== hiddenRuleName
  const filter = { cluster, state: 'firing', notices: 'true', ...(isNamed && { rule }) } as const
  const ofRule = (alerts: readonly Alert[] | undefined) => alerts?.filter((alert) => alert.ruleId === ruleId)
  const query = useAlerts({ ...filter, perOperation: 'true', ...(isNamed && !isOpen && { limit: ROWS_SHOWN }) })
  const entries = ofRule(query.data?.items) ?? []
  // Each alert is read only to be acknowledged.
  const all = ofRule(useAlerts(filter, undefined, needsAll).data?.items)
  const alerts = (needsAll && all) || some
  const isPartial = alerts.some(({ similar }) => similar !== undefined)
  const statusesDiffer = isPartial || new Set(alerts.map((alert) => deliveryText(alert, nowMs))).size > 1
  return (
    <li>
      <StatusMark tone="info" />
      <div>
        <div className="alert-head">
          <b>
            <bdi title={rule}>{ruleTitle(rule)}</bdi>
          </b>
        </div>
        {queryState(query, { failed: 'The notices could not be loaded' }) ?? (
          <ul className="alert-places">
            {entries.map((entry) => (
              <li key={entry.id}>
                <a href={entryHref(entry, shared)} className="alert-notice">
                  {findingOf(entry)}
                </a>
                {statusesDiffer && <span className="alert-delivery">{deliveryText(entry, nowMs)}</span>}
                <Time value={entry.change?.at ?? entry.startsAt} as="moment" nowMs={nowMs} />
              </li>
            ))}
            {(isOpen || query.data?.nextCursor) && (
              <li>
                <button type="button" className="link" aria-expanded={isOpen} onClick={() => setOpen(!isOpen)}>
                  {isOpen ? 'Show fewer' : 'Show all'}
                </button>
              </li>
            )}
          </ul>
        )}
        <AlertActions alerts={alerts} onAcknowledge={() => setNeedsAll(true)} />
      </div>
    </li>
  )
}
