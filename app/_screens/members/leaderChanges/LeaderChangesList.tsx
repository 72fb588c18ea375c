'use client'

import type { UseQueryResult } from '@tanstack/react-query'
import { useMemo } from 'react'
import { leaderChangeLabel } from '@/app/_charts/leaderChangeLabels'
import { formatDuration, plural } from '@/app/_client/format'
import { useRange } from '@/app/_client/range'
import { type Column, DataTable } from '@/app/_ui/DataTable'
import { Duration, Revision } from '@/app/_ui/Figures'
import { Icon } from '@/app/_ui/Icon'
import { LeaderChangeTime } from '@/app/_ui/LeaderChangeTime'
import { MarkTag } from '@/app/_ui/MarkTag'
import { Panel } from '@/app/_ui/Panel'
import { queryState } from '@/app/_ui/States'
import type { LeaderChange } from '@/lib/contract'
import { leaderChangeId } from '@/lib/contract/plain'
import { causeTitle, electionsText, leaderChangeType, leaderlessText } from '@/lib/format/leaderChangeText'
import { leaderMoveText } from '@/lib/format/leaderMove'
import { namesakeAddresses } from '../memberNames'

export interface LeaderChangesListProps {
  readonly query: UseQueryResult<LeaderChange[]>
  readonly selectedTerm: string | null
  readonly onSelect: (term: string) => void
}

/** Six rows and half of the next, which shows that the list scrolls. They fit below the timeline in a laptop's window. */
const LIST_PX = 238
/** The side panel needs the width of these columns. */
const detailColumns = ['term', 'leaderless', 'elections', 'revision']

/** Lists the leader changes in the time range. Unlike the chart marks, the table supports the keyboard and copying. */
export function LeaderChangesList({ query, selectedTerm, onSelect }: LeaderChangesListProps) {
  const { nowMs, span } = useRange()
  const rows = query.data ?? []
  const hasSide = selectedTerm !== null
  const columns = useMemo(
    () => changeColumns(nowMs).filter(({ id }) => !hasSide || !detailColumns.includes(id)),
    [nowMs, hasSide],
  )
  const fallback = queryState(query, {
    failed: 'Leader changes could not be loaded',
    isEmpty: rows.length === 0,
    empty: {
      title: `No leader change seen in ${formatDuration(span.toMs - span.fromMs)}`,
      children: 'A longer range may include some.',
    },
  })
  return (
    <Panel
      title="Leader changes"
      note={rows.length === 0 ? undefined : `${plural(rows.length, 'change')} in this range`}
      className="leader-changes"
      flush
    >
      {fallback ?? (
        <DataTable
          id="leader-changes"
          label="Leader changes"
          rows={rows}
          columns={columns}
          rowKey={leaderChangeId}
          defaultSort={{ column: 'at', descending: true }}
          selectedKey={selectedTerm}
          onOpen={(change) => onSelect(leaderChangeId(change))}
          revealsSelected
          maxHeightPx={LIST_PX}
        />
      )}
    </Panel>
  )
}

function changeColumns(nowMs: number): readonly Column<LeaderChange>[] {
  return [
    {
      id: 'at',
      narrow: 'side',
      head: 'Time',
      width: 'minmax(128px, 0.8fr)',
      sort: (change) => change.at,
      cell: (change) => <LeaderChangeTime change={change} nowMs={nowMs} />,
    },
    {
      id: 'kind',
      head: 'Type',
      hint: 'Planned: the leader handed over. Unplanned: the leader was lost.',
      width: 'minmax(156px, 0.8fr)',
      sort: (change) => change.classification,
      cell: (change) => (
        <span className="change-kind">
          <MarkTag kind={leaderChangeLabel(change).mark} />
          {leaderChangeType(change)}
        </span>
      ),
    },
    {
      id: 'leader',
      narrow: 'title',
      head: 'Leader',
      width: 'minmax(176px, 2fr)',
      text: leaderMoveText,
      cell: (change) => <LeaderMove change={change} />,
    },
    { id: 'cause', head: 'Likely cause', width: 'minmax(150px, 1.8fr)', sort: firstCause, cell: firstCause },
    {
      id: 'term',
      head: 'Term',
      hint: 'The number of the election. It grows with each one.',
      align: 'end',
      width: 'minmax(88px, 0.6fr)',
      sort: (change) => BigInt(change.term),
      cell: (change) => (change.imported ? <span className="dim">Unknown</span> : change.term),
    },
    {
      id: 'leaderless',
      head: 'Without leader',
      align: 'end',
      width: 'minmax(128px, 0.9fr)',
      sort: (change) => change.leaderlessMs,
      cell: (change) => <LeaderlessTime change={change} />,
    },
    {
      id: 'elections',
      head: 'Elections',
      hint: 'How many elections it took to find a leader.',
      align: 'end',
      width: 'minmax(82px, 0.6fr)',
      sort: (change) => change.elections,
      cell: electionsText,
    },
    {
      id: 'revision',
      head: 'At revision',
      align: 'end',
      width: 'minmax(120px, 0.9fr)',
      narrow: 'off',
      sort: (change) => (change.revision === null ? null : BigInt(change.revision)),
      cell: (change) => <Revision value={change.revision} />,
    },
  ]
}

const firstCause = ({ causes }: LeaderChange) => causeTitle(causes[0])

export function LeaderlessTime({ change }: { change: LeaderChange }) {
  if (change.classification !== 'unplanned') return leaderlessText(change)
  return (
    <span title="Upper bound: from the last evidence of the old leader to the first poll that saw the new one">
      <span className="dim">≤ </span>
      <Duration ms={change.leaderlessMs} />
    </span>
  )
}

export function LeaderMove({ change }: { change: LeaderChange }) {
  if (change.fromName === change.toName) return <span className="leader-move mono">{leaderMoveText(change)}</span>
  const names = [change.fromName ?? 'unknown', change.toName]
  const [from, to] = namesakeAddresses(names) ?? names
  return (
    <span className="leader-move">
      <span className="mono">{from}</span>
      <Icon name="arrow" size={14} />
      <span className="visually-hidden"> to </span>
      <span className="mono">{to}</span>
    </span>
  )
}
