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
import { ruleTitle } from '@/lib/format/ruleTitle'
import { eventColumns } from './eventColumns'
import '../alerts.css'

const PAGE = 200

/** Lists the events of all alerts: pending, firing, acknowledged and resolved. */
export function AlertHistoryScreen({ cluster }: { cluster: string }) {
  const { nowMs } = useRange()
  const [rule, setRule] = useUrlParam('rule')
  const query = useApiPages('alertHistory', { cluster, rule: rule ?? undefined, limit: PAGE })
  const events = useMemo(() => query.data?.pages.flatMap(({ items }) => items) ?? [], [query.data])
  const columns = useMemo(() => eventColumns(nowMs, setRule), [nowMs, setRule])
  const blocked = queryState(query, {
    failed: 'The alert history could not be loaded',
    isEmpty: events.length === 0,
    empty: {
      title:
        rule === null
          ? 'No alert has been pending or firing yet'
          : `${ruleTitle(rule)} has not been pending or firing yet`,
    },
  })
  const fired = events.filter(({ kind }) => kind === 'firing').length
  return (
    <div className="stack">
      <Headline
        sentence={query.data === undefined ? 'Alert history' : `Alerts fired ${plural(fired, 'time')}`}
        reasons={
          query.hasNextPage ? `Among the newest ${events.length} events. Older events load as you scroll.` : undefined
        }
      />
      {rule !== null && (
        <Chips>
          <FilterChip name="rule" value={ruleTitle(rule)} onRemove={() => setRule(null)} />
        </Chips>
      )}
      <Panel title="History" flush>
        {blocked ?? (
          <DataTable
            id="alert-events"
            label="Alert events"
            rows={events}
            columns={columns}
            rowKey={({ id }) => id}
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
