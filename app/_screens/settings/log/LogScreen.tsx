'use client'

import { useMemo } from 'react'
import { exactTimestamp, plural } from '@/app/_client/format'
import { useRange } from '@/app/_client/range'
import { useApiPages } from '@/app/_client/useApi'
import { useUrlParam } from '@/app/_client/useUrlState'
import { type Column, DataTable } from '@/app/_ui/DataTable'
import { Time } from '@/app/_ui/Figures'
import { Headline } from '@/app/_ui/Headline'
import { Panel } from '@/app/_ui/Panel'
import { SidePanel, WithSide } from '@/app/_ui/SidePanel'
import { queryState } from '@/app/_ui/States'
import type { OperatorLogEntry, OperatorLogResponse } from '@/lib/contract'
import { changedFields, summarizeEntry, verbOf } from './prepareLog'
import './log.css'

const none: readonly OperatorLogEntry[] = []
const pageSize = 200

/** Shows who changed rules, silences, channels, retention, users and tokens, and whether the log is intact. */
export function LogScreen() {
  const { nowMs } = useRange()
  const query = useApiPages('operatorLog', { limit: pageSize })
  const [open, setOpen] = useUrlParam('entry')
  const entries = useMemo(() => query.data?.pages.flatMap(({ items }) => items) ?? none, [query.data])
  const columns = useMemo(() => columnsOf(nowMs), [nowMs])
  const chosen = entries.find(({ seq }) => String(seq) === open) ?? null
  const fallback = queryState(query, {
    failed: 'The log could not be loaded',
    isEmpty: entries.length === 0,
    empty: { title: 'The operator log is empty' },
  })
  return (
    <WithSide side={chosen && <EntryPanel entry={chosen} onClose={() => setOpen(null)} />} wide>
      <Headline {...headlineOf(query.data?.pages[0]?.proof ?? null)} />
      <Panel title="Operator log" note="of all clusters" flush>
        {fallback ?? (
          <DataTable
            id="operator-log"
            label="Operator log entries"
            rows={entries}
            columns={columns}
            rowKey={({ seq }) => String(seq)}
            selectedKey={open}
            onOpen={({ seq }) => setOpen(String(seq))}
            hasMore={query.hasNextPage}
            onEnd={() => void (query.hasNextPage && !query.isFetchingNextPage && query.fetchNextPage())}
            twoLines
          />
        )}
      </Panel>
    </WithSide>
  )
}

function EntryPanel({ entry, onClose }: { entry: OperatorLogEntry; onClose: () => void }) {
  return (
    <SidePanel title={entry.name} label="Change" onClose={onClose} takesFocus={false}>
      <p className="mid">
        {entry.kind} {verbOf(entry)} by {entry.by ?? 'anonymous user'}, {exactTimestamp(Date.parse(entry.at))}
      </p>
      {entry.note !== null && <p>{entry.note}</p>}
      <dl className="log-fields">
        {changedFields(entry).map(({ field, from, to }) => (
          <div key={field}>
            <dt>{field}</dt>
            {from !== null && <dd data-side="from">{from}</dd>}
            {to !== null && <dd data-side="to">{to}</dd>}
          </div>
        ))}
      </dl>
    </SidePanel>
  )
}

function columnsOf(nowMs: number): readonly Column<OperatorLogEntry>[] {
  return [
    {
      id: 'at',
      narrow: 'side',
      head: 'When',
      width: '130px',
      sort: ({ seq }) => seq,
      text: ({ at }) => at,
      cell: ({ at }) => <Time value={at} nowMs={nowMs} />,
    },
    {
      id: 'by',
      narrow: 'title',
      head: 'Who',
      width: 'minmax(110px, 1fr)',
      sort: ({ by }) => by ?? '',
      cell: ({ by }) => by ?? <span className="dim">not signed in</span>,
    },
    {
      id: 'what',
      narrow: 'line',
      head: 'Change',
      width: 'minmax(200px, 3fr)',
      sort: ({ kind, name }) => `${kind} ${name}`,
      text: (entry) => `${entry.kind} ${entry.name} ${verbOf(entry)} ${summarizeEntry(entry)}`,
      cell: (entry) => (
        <div>
          <span title={entry.name}>
            <span className="mid">{entry.kind}</span> {entry.name} {verbOf(entry)}
          </span>
          <small title={summarizeEntry(entry)}>{summarizeEntry(entry)}</small>
        </div>
      ),
    },
  ]
}

function headlineOf(proof: OperatorLogResponse['proof']) {
  if (proof === null) return { sentence: 'Who changed what' }
  if (proof.firstBad !== null) {
    return {
      tone: 'critical' as const,
      sentence: `The log was modified at entry ${proof.firstBad.seq}`,
      reasons: `${proof.firstBad.reason}.`,
    }
  }
  return {
    tone: 'ok' as const,
    sentence: `${plural(proof.entries, 'change')} logged`,
    reasons: 'The hash chain of the log is intact.',
  }
}
