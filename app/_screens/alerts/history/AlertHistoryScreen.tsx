'use client'

import { useMemo } from 'react'
import { plural } from '@/app/_client/format'
import { useRange } from '@/app/_client/range'
import { useApiPages } from '@/app/_client/useApi'
import { useUrlParam } from '@/app/_client/useUrlState'
import { Chips, FilterChip } from '@/app/_ui/Chip'
import { DataTable } from '@/app/_ui/DataTable'
import { Headline } from '@/app/_ui/Headline'
import { Panel } from '@/app/_ui/Panel'
import { queryState } from '@/app/_ui/States'
import type { Alert } from '@/lib/contract'
import { isNotice } from '@/lib/contract/plain'
import { ruleTitle } from '@/lib/format/ruleTitle'
import { alertColumns } from './alertColumns'
import '../alerts.css'

const PAGE = 200

/** An operation keeps its row when it gets a newer notice. */
const rowKey = ({ id, ruleId, severity, operation }: Alert) =>
  operation === undefined ? id : `${ruleId} ${severity} ${operation.changeId}`

/** Lists the alerts that fired in the page's range, each with its duration, and one notice per operation. */
export function AlertHistoryScreen({ cluster }: { cluster: string }) {
  const { nowMs, params, isSettled } = useRange()
  const [rule, setRule] = useUrlParam('rule')
  const query = useApiPages(
    'alerts',
    { cluster, rule: rule ?? undefined, ...params, perOperation: 'true', limit: PAGE },
    { enabled: isSettled },
  )
  // The server orders alerts by the start of their pending period, which the table does not show.
  const alerts = useMemo(
    () => (query.data?.pages.flatMap(({ items }) => items) ?? []).sort((a, b) => b.startsAt.localeCompare(a.startsAt)),
    [query.data],
  )
  const columns = useMemo(() => alertColumns(nowMs, setRule), [nowMs, setRule])
  const blocked = queryState(query, {
    failed: 'The alert history could not be loaded',
    isEmpty: alerts.length === 0,
    empty: {
      title: rule === null ? 'No alert fired in this range' : `${ruleTitle(rule)} did not fire in this range`,
      children: 'Try a longer time range.',
    },
  })
  const notices = alerts.filter(isNotice).length
  const counts = `${plural(alerts.length - notices, 'alert')}${notices === 0 ? '' : ` and ${plural(notices, 'notice')}`}`
  const count = `${query.hasNextPage ? 'At least ' : ''}${counts}`
  return (
    <div className="stack">
      <Headline sentence={query.data === undefined ? 'Alert history' : `${count} fired in this range`} />
      {rule !== null && (
        <Chips>
          <FilterChip name="rule" value={ruleTitle(rule)} onRemove={() => setRule(null)} />
        </Chips>
      )}
      <Panel title="History" flush>
        {blocked ?? (
          <DataTable
            id="past-alerts"
            label="Alerts"
            rows={alerts}
            columns={columns}
            rowKey={rowKey}
            twoLines
            deferNewRows
            hasMore={query.hasNextPage}
            onEnd={() => {
              if (query.hasNextPage && !query.isFetchingNextPage) void query.fetchNextPage()
            }}
          />
        )}
      </Panel>
    </div>
  )
}
