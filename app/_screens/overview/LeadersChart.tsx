'use client'

import { useMemo } from 'react'
import { ChartScope, useChartScope } from '@/app/_charts/ChartScope'
import { Lanes } from '@/app/_charts/Lanes'
import { MarkLegend } from '@/app/_charts/MarkLegend'
import { termOfMark } from '@/app/_charts/prepareMarks'
import { stepForSpan } from '@/app/_charts/prepareSeries'
import { goTo } from '@/app/_client/navigation'
import { useLeaderChanges, useMemberStates, useMembers } from '@/app/_client/queries'
import { useRange } from '@/app/_client/range'
import { queryState } from '@/app/_ui/States'
import { leaderChangeHref } from '@/lib/contract/plain'
import { formatTimestampShort } from '@/lib/format/units'
import { sortMembers } from '../members/memberNames'
import { unobservedStates, withLeaderless } from '../members/prepareStates'
import { useUnobservedGaps } from '../members/useUnobservedGaps'
import { leaderSummary } from './prepareSummaries'
import { TrackHead } from './TrackHead'
import { useOpen } from './useOpen'

/** Draws the role of each member, under the symbols of the leader changes. */
export function LeadersChart({ cluster }: { cluster: string }) {
  const { params, span, nowMs } = useRange()
  const { marks } = useChartScope()
  const { open, around } = useOpen(cluster)
  const members = useMembers(cluster).data
  const changes = useLeaderChanges(cluster, params).data
  const states = useMemberStates(cluster, params, stepForSpan(span.toMs - span.fromMs))
  const gaps = useUnobservedGaps(cluster, states)
  const order = useMemo(() => sortMembers(members ?? []).map(({ id }) => id), [members])
  const shown = useMemo(
    () => [...withLeaderless(states.data ?? [], changes ?? []), ...unobservedStates(states.data ?? [], order)],
    [states.data, changes, order],
  )
  return (
    <div className="overview-track">
      <TrackHead
        title="Leader changes"
        summary={changes && states.data && leaderSummary(changes, states.data, span, nowMs)}
      >
        <MarkLegend />
      </TrackHead>
      {queryState(states, { failed: 'The leader timeline could not be loaded' }) ?? (
        <ChartScope cluster={cluster} marks={marks} gaps={gaps}>
          <Lanes
            label="Leader timeline"
            endTitle={params.to === 'now' ? 'now' : formatTimestampShort(Math.min(span.toMs, nowMs), nowMs)}
            states={shown}
            order={order}
            onOpenMark={(mark) => {
              const term = termOfMark(mark)
              if (term === null) open('members', around(mark.ms))
              else goTo(leaderChangeHref(cluster, term))
            }}
            onPick={(ms) => open('members', around(ms))}
          />
        </ChartScope>
      )}
    </div>
  )
}
