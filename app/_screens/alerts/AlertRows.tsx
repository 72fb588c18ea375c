'use client'

import { formatTimestamp } from '@/app/_client/format'
import { useRange } from '@/app/_client/range'
import { StatusMark, type StatusTone } from '@/app/_ui/StatusMark'
import type { Alert } from '@/lib/contract'
import { alertHref } from '@/lib/contract/plain'
import { ruleTitle } from '@/lib/format/ruleTitle'
import { alertDurationText } from './prepareAlerts'
import './alerts.css'

interface AlertRowsProps {
  readonly alerts: readonly Alert[]
  readonly toneOf: (alert: Alert) => StatusTone
  readonly noteOf: (alert: Alert) => string
}

export function AlertRows({ alerts, toneOf, noteOf }: AlertRowsProps) {
  const { nowMs } = useRange()
  return (
    <ul className="alert-rows">
      {alerts.map((alert) => (
        <li key={alert.id}>
          <StatusMark tone={toneOf(alert)} />
          <div>
            <a href={alertHref(alert)}>{ruleTitle(alert.rule)}</a>
            <small>{noteOf(alert)}</small>
          </div>
          <time dateTime={alert.startsAt}>
            {alertDurationText(alert, nowMs)}
            <br />
            {formatTimestamp(Date.parse(alert.startsAt), nowMs)}
          </time>
        </li>
      ))}
    </ul>
  )
}
