'use client'

import { useMemo } from 'react'
import { Chart } from '@/app/_charts/Chart'
import { ChartScope, useChartScope } from '@/app/_charts/ChartScope'
import { Lanes } from '@/app/_charts/Lanes'
import { MarkLegend } from '@/app/_charts/MarkLegend'
import type { Band } from '@/app/_charts/Overlays'
import { stepForSpan } from '@/app/_charts/prepareSeries'
import { Tracks } from '@/app/_charts/Tracks'
import { useStableValue } from '@/app/_charts/useStableValue'
import { useMemberStates, useMembers, useSeries } from '@/app/_client/queries'
import { useRange } from '@/app/_client/range'
import { Panel } from '@/app/_ui/Panel'
import { queryState } from '@/app/_ui/States'
import type { IncidentDetail, SeriesResponse } from '@/lib/contract'
import { contains, widened } from '@/lib/core/time/timeSpan'
import { chartedRows, incidentChartSpan } from '@/lib/format/incident'
import { ROUND_TRIP_MAX_GAP_MS } from '../members/memberMetrics'
import { type NamedMember, namedMember, sortMembers } from '../members/memberNames'
import { isUnmeasured, memberSeries } from '../members/prepareMemberSeries'
import { unobservedStates } from '../members/prepareStates'
import { useUnobservedGaps } from '../members/useUnobservedGaps'

/** Charts the role of each member above the metrics that the causes cite. The incident is shaded. */
export function IncidentCharts({ cluster, incident }: { cluster: string; incident: IncidentDetail }) {
  const { params, span } = useRange()
  const { marks } = useChartScope()
  const states = useMemberStates(cluster, params, stepForSpan(span.toMs - span.fromMs))
  const gaps = useUnobservedGaps(cluster, states)
  const current = useMembers(cluster).data
  // The current member list lacks members that have since been removed, so add them from the recorded states.
  const known = [...(states.data ?? []).map(({ memberId, name }) => ({ id: memberId, name })), ...(current ?? [])]
  const members = useStableValue(sortMembers([...new Map(known.map((one) => [one.id, namedMember(one)])).values()]))
  const order = useMemo(() => members.map(({ id }) => id), [members])
  const shown = useMemo(
    () => [...(states.data ?? []), ...unobservedStates(states.data ?? [], current?.map(({ id }) => id) ?? [])],
    [states.data, current],
  )
  const toMs = incident.to === null ? Number.MAX_SAFE_INTEGER : Date.parse(incident.to)
  const bands = useStableValue([{ fromMs: Date.parse(incident.from), toMs, tone: 'selected' as const }])
  // The incident's own copy keeps its resolution. A range that goes beyond it is read from the cluster's metrics.
  const copied = widened(incidentChartSpan(incident, span.toMs), 1_000)
  const stored = contains(copied, span.fromMs) && contains(copied, span.toMs) ? incident.charts : null
  return (
    <Panel title="Timeline" note="the incident is shaded">
      <Tracks>
        <ChartScope cluster={cluster} marks={marks} gaps={gaps}>
          {queryState(states, { failed: 'Member states could not be loaded' }) ?? (
            <Lanes label="Role of each member over time" states={shown} order={order} />
          )}
          {chartedRows(incident).map((row) => (
            <Track
              key={row.metric}
              {...{ cluster, row, members, bands }}
              stored={stored?.items[incident.comparison.indexOf(row)]}
            />
          ))}
        </ChartScope>
      </Tracks>
      <MarkLegend />
    </Panel>
  )
}

interface TrackProps {
  readonly cluster: string
  readonly row: IncidentDetail['comparison'][number]
  readonly members: readonly NamedMember[]
  readonly stored: SeriesResponse | undefined
  readonly bands: readonly Band[]
}

function Track({ cluster, row: { label, unit, metric, agg, by }, members, stored, bands }: TrackProps) {
  const { params, span } = useRange()
  const query = useSeries(cluster, { metric, agg, by, ...params, stepMs: stepForSpan(span.toMs - span.fromMs) })
  const maxGapMs = by === 'destination' ? ROUND_TRIP_MAX_GAP_MS : undefined
  const series = useMemo(
    () => memberSeries(stored ?? query.data, members, maxGapMs),
    [stored, query.data, members, maxGapMs],
  )
  return (
    <Chart
      label={`${label} by member`}
      kind="line"
      stepMs={(stored ?? query.data)?.stepMs}
      unit={unit}
      series={series}
      heightPx={88}
      bands={bands}
      track={{ title: label }}
      state={queryState(query, {
        plot: true,
        failed: `${label} could not be loaded`,
        isEmpty: isUnmeasured(series),
        empty: { title: 'No data in this range' },
      })}
    />
  )
}
