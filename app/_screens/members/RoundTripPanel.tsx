'use client'

import { memo, useMemo } from 'react'
import { exactNumber, formatDuration } from '@/app/_client/format'
import { useSeries } from '@/app/_client/queries'
import { Panel } from '@/app/_ui/Panel'
import { EmptyState, queryState } from '@/app/_ui/States'
import { memberName } from '@/lib/core/cluster/memberName'
import { memberMetrics, recentRange } from './memberMetrics'
import { type NamedMember, shortNames } from './memberNames'
import { type MatrixCell, prepareMatrix } from './prepareMatrix'

const STEP_MS = 60_000

interface RoundTripPanelProps {
  readonly cluster: string
  readonly members: readonly NamedMember[]
  /** The IDs of the members that do not respond. Their last round trips are outdated. */
  readonly silent: readonly string[]
}

export const RoundTripPanel = memo(function RoundTripPanel({ cluster, members, silent }: RoundTripPanelProps) {
  const query = useSeries(cluster, { metric: memberMetrics.roundTrip, ...recentRange, stepMs: STEP_MS, agg: 'p99' })
  const rows = useMemo(() => prepareMatrix(query.data, members), [query.data, members])
  const shorts = shortNames(members.map(memberName))
  const fallback = queryState(query, { failed: 'Round trips could not be loaded' })
  return (
    <Panel title="Peer round trip" note="p99, worst of the last 5 min" flush>
      {fallback ??
        (members.length < 2 ? (
          <EmptyState title="One member has no peers" />
        ) : (
          <div className="overflow-x-auto">
            <table className="plain-table matrix">
              <thead>
                <tr>
                  <th scope="col">From \ to</th>
                  {members.map((member, index) => (
                    <th key={member.id} scope="col" className="num mono" title={memberName(member)}>
                      {shorts[index]}
                    </th>
                  ))}
                </tr>
              </thead>
              <tbody>
                {rows.map(({ member, cells }) => (
                  <tr key={member.id}>
                    <th scope="row" className="mono">
                      {memberName(member)}
                    </th>
                    {cells.map((cell) => (
                      <Cell
                        key={cell.toId}
                        cell={
                          silent.includes(member.id) || silent.includes(cell.toId) ? { ...cell, seconds: null } : cell
                        }
                      />
                    ))}
                  </tr>
                ))}
              </tbody>
            </table>
          </div>
        ))}
    </Panel>
  )
})

function Cell({ cell: { self, seconds, shade, tone } }: { cell: MatrixCell }) {
  if (self) return <td className="num dim">self</td>
  if (seconds === null) return <td className="num dim">No data</td>
  const ms = seconds * 1000
  return (
    <td className="num" data-heat={shade} title={`${exactNumber(Number(ms.toFixed(3)))} ms`}>
      <span className={tone === undefined ? undefined : `tone-${tone} strong`}>{formatDuration(ms)}</span>
    </td>
  )
}
