'use client'

import { memo, useMemo } from 'react'
import { ChartScope, useChartScope } from '@/app/_charts/ChartScope'
import { ReadingTime } from '@/app/_charts/Legend'
import { stepForSpan } from '@/app/_charts/prepareSeries'
import { Tracks, TracksAxis } from '@/app/_charts/Tracks'
import { useMemberStates } from '@/app/_client/queries'
import { useRange } from '@/app/_client/range'
import { Panel } from '@/app/_ui/Panel'
import type { LeaderChange } from '@/lib/contract'
import { contains } from '@/lib/core/time/timeSpan'
import { comparisonWindows } from './leaderChanges/prepareComparison'
import { ActivityTrack, MetricTracks } from './MetricTracks'
import type { NamedMember } from './memberNames'
import { useUnobservedGaps } from './useUnobservedGaps'

interface ChangeTracksProps {
  readonly cluster: string
  readonly members: readonly NamedMember[]
  readonly change: LeaderChange
}

/** Says which time the legends of `ChangeTracks` describe. */
export function useReadingNote(change: LeaderChange | null): string {
  return useReadingMs(change) === null ? 'at the end of the range' : 'at the change'
}

/** A change outside the range has no values in the charts. */
function useReadingMs(change: LeaderChange | null): number | null {
  const { span } = useRange()
  return change !== null && contains(span, Date.parse(change.at)) ? Date.parse(change.at) : null
}

/** The tracks of the metrics that can explain a leader change. */
export function ChangeTracks({ cluster, members, change }: ChangeTracksProps) {
  const { params, span } = useRange()
  const { marks } = useChartScope()
  const gaps = useUnobservedGaps(cluster, useMemberStates(cluster, params, stepForSpan(span.toMs - span.fromMs)))
  const { fromMs, toMs } = comparisonWindows(change).around
  const bands = useMemo(() => [{ fromMs, toMs, tone: 'selected' as const }], [fromMs, toMs])
  return (
    <ReadingTime value={useReadingMs(change)}>
      <ChartScope cluster={cluster} marks={marks} gaps={gaps}>
        <MetricTracks cluster={cluster} members={members} bands={bands} />
      </ChartScope>
      <ActivityTrack cluster={cluster} bands={bands} />
    </ReadingTime>
  )
}

/** It follows the list of changes, so that selecting a row moves nothing above it. */
export const ChangeMetricsPanel = memo(function ChangeMetricsPanel(props: ChangeTracksProps) {
  return (
    <Panel title="Metrics" note={`values ${useReadingNote(props.change)}`} className="change-metrics">
      <Tracks hasAxis={false}>
        <TracksAxis />
        <ChangeTracks {...props} />
      </Tracks>
    </Panel>
  )
})
