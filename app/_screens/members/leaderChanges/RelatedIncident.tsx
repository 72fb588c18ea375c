'use client'

import { useIncident, useIncidents } from '@/app/_client/incidentQueries'
import { IncidentChanges } from '@/app/_screens/incidents/IncidentChanges'
import { IncidentRows } from '@/app/_screens/incidents/IncidentRows'
import { Panel } from '@/app/_ui/Panel'
import type { Incident, LeaderChange } from '@/lib/contract'
import { leaderChangeId } from '@/lib/contract/plain'
import { comparisonWindows } from './prepareComparison'

/** Returns the incident that contains a leader change. A planned change usually has none. */
export function useIncidentOf(cluster: string, change: LeaderChange): Incident | undefined {
  const { fromMs, toMs } = comparisonWindows(change).around
  const { data } = useIncidents(cluster, { from: String(fromMs), to: String(toMs) })
  return data?.items.find(({ leaderChanges }) =>
    leaderChanges.some((one) => leaderChangeId(one) === leaderChangeId(change)),
  )
}

export function RelatedIncident({ cluster, incident }: { cluster: string; incident: Incident }) {
  const detail = useIncident(cluster, incident.id).data
  return (
    <>
      <Panel title="Incident" flush>
        <IncidentRows cluster={cluster} incidents={[incident]} />
      </Panel>
      {detail !== undefined && <IncidentChanges incident={detail} />}
    </>
  )
}
