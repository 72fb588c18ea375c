'use client'

import { memo, useEffect } from 'react'
import { ChartScope, useChartScope } from '@/app/_charts/ChartScope'
import { MarkLegend } from '@/app/_charts/MarkLegend'
import { stepForSpan } from '@/app/_charts/prepareSeries'
import { useOnScreen } from '@/app/_charts/useOnScreen'
import { useStableValue } from '@/app/_charts/useStableValue'
import { useMemberStates, useMembers, useSteadyCluster } from '@/app/_client/queries'
import { useRange } from '@/app/_client/range'
import { useUrlList, useUrlParam } from '@/app/_client/useUrlState'
import { Button } from '@/app/_ui/Button'
import { Panel } from '@/app/_ui/Panel'
import { Select } from '@/app/_ui/Select'
import { queryState } from '@/app/_ui/States'
import { memberName } from '@/lib/core/cluster/memberName'
import { LoadCards } from '../managed/StorageCards'
import { type NamedMember, namedMember, sortMembers } from '../members/memberNames'
import { useUnobservedGaps } from '../members/useUnobservedGaps'
import { AlertLink } from './AlertLink'
import { ExplorePanel } from './ExplorePanel'
import { ElectionsChart, MetricChart } from './MetricChart'
import { type MetricPanel, metricPanels } from './metricPanels'
import { WhatChangedPanel } from './WhatChangedPanel'
import './metrics.css'

const groups = [...new Set(metricPanels.map(({ group }) => group))]

/** The panels of the standard etcd dashboard, with one line per member. */
export function MetricsScreen({ cluster }: { cluster: string }) {
  const { params, span } = useRange()
  const { marks } = useChartScope()
  const query = useMembers(cluster)
  const source = useSteadyCluster(cluster)?.source
  const members = useStableValue(sortMembers(query.data ?? []).map(namedMember))
  const gaps = useUnobservedGaps(cluster, useMemberStates(cluster, params, stepForSpan(span.toMs - span.fromMs)))
  const [only, setOnly] = useUrlList('only')
  const [changed, setChanged] = useUrlParam('changed')
  const fallback = queryState(query, { failed: 'The members could not be loaded' })
  if (fallback !== null) return <div className="panel">{fallback}</div>
  const chosen = members.filter(({ id }) => only.includes(id))
  const options = [
    { value: 'all', label: 'All members' },
    ...members.map((member) => ({ value: member.id, label: memberName(member) })),
    ...(chosen.length > 1 ? [{ value: only.join(), label: chosen.map(memberName).join(', ') }] : []),
  ]
  return (
    <ChartScope cluster={cluster} marks={marks} gaps={gaps}>
      <div className="metrics-bar">
        <Select
          label="Member"
          value={chosen.length > 1 ? only.join() : (chosen[0]?.id ?? 'all')}
          options={options}
          onChange={(value) => setOnly(value === 'all' ? [] : value.split(','))}
        />
        <Button aria-expanded={changed !== null} onClick={() => setChanged(changed === null ? 'true' : null)}>
          What changed?
        </Button>
        <MarkLegend isStorage />
        <small>Drag across a chart to zoom in.</small>
      </div>
      {changed !== null && <WhatChangedPanel cluster={cluster} />}
      <ExplorePanel cluster={cluster} members={members} />
      {groups.map((group) => (
        <section key={group} className="metric-group" aria-label={group}>
          <h2>{group}</h2>
          {metricPanels
            .filter((panel) => panel.group === group)
            .map((panel) => (
              <Card key={panel.id} cluster={cluster} members={members} panel={panel} />
            ))}
        </section>
      ))}
      {source === 'apiserver' && <LoadCards cluster={cluster} />}
    </ChartScope>
  )
}

interface CardProps {
  readonly cluster: string
  readonly members: readonly NamedMember[]
  readonly panel: MetricPanel
}

/** A chart is queried and drawn only while it is on screen. */
const Card = memo(function Card({ cluster, members, panel }: CardProps) {
  const { id, title, query, normal } = panel
  const [ref, isOnScreen] = useOnScreen<HTMLDivElement>()
  const isLinked = useUrlParam('panel')[0] === id
  useEffect(() => {
    if (isLinked) ref.current?.scrollIntoView({ block: 'center' })
  }, [isLinked, ref])
  return (
    <div ref={ref} className="metric-card" data-linked={isLinked}>
      <Panel title={title} actions={<AlertLink cluster={cluster} {...panel} />}>
        <p className="metric-normal">{normal}</p>
        <div className="metric-chart">
          {isOnScreen &&
            (query === null ? (
              <ElectionsChart cluster={cluster} title={title} />
            ) : (
              <MetricChart {...panel} {...{ cluster, members, query }} />
            ))}
        </div>
      </Panel>
    </div>
  )
})
