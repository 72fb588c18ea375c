'use client'

import { plural } from '@/app/_client/format'
import { useAllIncidents } from '@/app/_client/incidentQueries'
import { useSteadyCluster } from '@/app/_client/queries'
import { useRange } from '@/app/_client/range'
import { useDenialReason } from '@/app/_client/session'
import type { ScreenProps } from '@/app/_screens/screenPaths'
import { Headline } from '@/app/_ui/Headline'
import { Panel } from '@/app/_ui/Panel'
import { queryState, UnknownState } from '@/app/_ui/States'
import { caveatOf, hasCaveat, hasIncidentData } from '@/lib/contract/plain'
import { severityTone } from '@/lib/format/severity'
import { IncidentRows } from './IncidentRows'
import { IncidentTimeline } from './IncidentTimeline'
import { ReportMenu } from './ReportMenu'

export function IncidentsScreen({ cluster }: ScreenProps) {
  const { params } = useRange()
  const query = useAllIncidents(cluster, params)
  const shown = useSteadyCluster(cluster)
  const seesEtcd = useDenialReason('members') === null
  const isBlind = shown !== undefined && !hasIncidentData(shown)
  const items = query.data?.items ?? []
  const analyzing = hasCaveat(query.data, 'unfinished')
  const truncatedBefore = caveatOf(query.data, 'limit')?.to ?? null
  const blindness = (
    <div className="panel">
      <UnknownState title="Most incidents of etcd are not visible through the API server">
        They are found in the metrics and the log of etcd's members, which need access to etcd, its Pods or Prometheus.
        The problems of Kubernetes objects, mass deletions, and outages in which the API server cannot read from etcd
        are listed here.
      </UnknownState>
    </div>
  )
  const open = items.find(({ to }) => to === null)
  const fallback = queryState(query, {
    failed: 'The incidents could not be loaded',
    isEmpty: items.length === 0,
    empty: {
      title: analyzing ? 'Analyzing…' : 'No incident was found in this range',
      children:
        'An incident is a period in which a member of etcd was slow, failing or down, or a Kubernetes object had a problem.',
    },
  })
  return (
    <div className="stack">
      <Headline
        tone={open && severityTone[open.severity]}
        sentence={
          open?.title ?? (query.data && !analyzing ? `${plural(items.length, 'incident')} in this range` : 'Incidents')
        }
        reasons={open?.impact.summary}
        actions={<ReportMenu of={{ cluster, ...params }} />}
      />
      {fallback === null && (
        <IncidentTimeline
          cluster={cluster}
          incidents={items}
          truncatedBefore={truncatedBefore}
          isBlind={isBlind || !seesEtcd}
        />
      )}
      <Panel title="Incidents" note="newest first" flush>
        {fallback ?? <IncidentRows cluster={cluster} incidents={items} />}
      </Panel>
      {isBlind && seesEtcd && blindness}
    </div>
  )
}
