'use client'

import { useAlerts } from '@/app/_client/queries'
import { useSharedSearch } from '@/app/_client/useUrlState'
import { Panel } from '@/app/_ui/Panel'
import { queryState } from '@/app/_ui/States'
import { alertsHref } from '@/lib/contract/plain'
import { endExplanationOf } from '@/lib/format/endReasons'
import { AlertRows } from './AlertRows'
import { alertSummaryText } from './prepareAlerts'

const SHOWN = 8

export function ResolvedPanel({ cluster }: { cluster: string }) {
  const search = useSharedSearch()
  const query = useAlerts({ state: 'resolved', cluster, notices: 'false', limit: SHOWN })
  const alerts = query.data?.items ?? []
  if (alerts.length === 0 && !query.isError) return null
  const blocked = queryState(query, { failed: 'Resolved alerts could not be loaded' })
  return (
    <Panel
      title="Recently resolved"
      flush
      actions={
        <a className="link" href={`${alertsHref(cluster, 'history')}${search}`}>
          History
        </a>
      }
    >
      {blocked ?? (
        <AlertRows
          alerts={alerts}
          toneOf={(alert) => (endExplanationOf(alert) ? 'unknown' : 'ok')}
          noteOf={alertSummaryText}
        />
      )}
    </Panel>
  )
}
