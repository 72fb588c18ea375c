'use client'

import { useAlerts } from '@/app/_client/queries'
import { useRange } from '@/app/_client/range'
import { AlertRows } from '@/app/_screens/alerts/AlertRows'
import { deliveryText } from '@/app/_screens/alerts/deliveryText'
import { Panel } from '@/app/_ui/Panel'
import { queryState } from '@/app/_ui/States'
import type { Alert, LeaderChange } from '@/lib/contract'
import { endExplanationOf } from '@/lib/format/endReasons'
import { severityTone } from '@/lib/format/severity'

/** An alert is related if it became active or fired this close to the change. Alerts can be pending for minutes. */
const AROUND_MS = 10 * 60_000

export function RelatedAlerts({ cluster, change }: { cluster: string; change: LeaderChange }) {
  const { nowMs } = useRange()
  const firing = useAlerts({ cluster, state: 'firing' })
  const resolved = useAlerts({ cluster, state: 'resolved', limit: 1000 })
  const alerts = [...(firing.data?.items ?? []), ...(resolved.data?.items ?? [])].filter((one) => isNear(one, change))
  const isPartial = resolved.data?.nextCursor != null
  const fallback = queryState(resolved, {
    failed: 'The alerts could not be loaded',
    isEmpty: alerts.length === 0,
    empty: { title: isPartial ? 'No alert was found' : 'No alert fired around this change' },
  })
  return (
    <Panel title="Related alerts" note={isPartial ? 'among the newest 1,000' : undefined} flush>
      {fallback ?? <AlertRows alerts={alerts} toneOf={toneOf} noteOf={(alert) => deliveryText(alert, nowMs)} />}
    </Panel>
  )
}

function toneOf(alert: Alert) {
  if (alert.endsAt === null) return severityTone[alert.severity]
  return endExplanationOf(alert) ? 'unknown' : 'ok'
}

function isNear(alert: Alert, change: LeaderChange): boolean {
  if (alert.leaderChangeTerm === change.term) return true
  const atMs = Date.parse(change.at)
  return [alert.activeAt, alert.startsAt].some((time) => Math.abs(Date.parse(time) - atMs) <= AROUND_MS)
}
