'use client'

import { leaderChangeLabel, termText } from '@/app/_charts/leaderChangeLabels'
import { formatTimestamp } from '@/app/_client/format'
import { useHasIncidents, useIncident } from '@/app/_client/incidentQueries'
import { useRange } from '@/app/_client/range'
import type { ScreenProps } from '@/app/_screens/screenPaths'
import { LinkButton } from '@/app/_ui/Button'
import { Headline } from '@/app/_ui/Headline'
import { Folded, Panel } from '@/app/_ui/Panel'
import { queryState } from '@/app/_ui/States'
import { WithCode } from '@/app/_ui/WithCode'
import type { IncidentCause, IncidentDetail } from '@/lib/contract'
import { leaderChangeHref, leaderChangeId, recoveryHref, screenHref } from '@/lib/contract/plain'
import { estimatedMark } from '@/lib/format/estimatedTime'
import { hasUnseenEnd, incidentDuration } from '@/lib/format/incident'
import { leaderMoveText } from '@/lib/format/leaderMove'
import { presentStep } from '@/lib/format/presentStep'
import { needsRecovery } from '@/lib/format/recovery/needsRecovery'
import { severityTone } from '@/lib/format/severity'
import { AsOfPanel } from '../AsOfPanel'
import { SilenceIncident } from '../alerts/silences/SilenceIncident'
import { ExpensiveRequestsPanel } from '../members/log/ExpensiveRequestsPanel'
import { LogLinesPanel } from '../members/log/LogLinesPanel'
import { StopsPanel } from '../members/log/StopsPanel'
import { FaultList } from './FaultList'
import { IncidentCauses } from './IncidentCauses'
import { IncidentChanges } from './IncidentChanges'
import { IncidentCharts } from './IncidentCharts'
import { IncidentFacts } from './IncidentFacts'
import { IncidentHistory } from './IncidentHistory'
import { IncidentNotes } from './IncidentNotes'
import { IncidentStanding } from './IncidentStanding'
import { LostWritesPanel } from './LostWritesPanel'
import { ProblemIncident } from './ProblemIncident'
import { ReportMenu } from './ReportMenu'
import { useRangeAround } from './useRangeAround'
import './incidents.css'

/** Shows what was wrong during one incident, why, and what to do next. */
export function IncidentScreen({ cluster, parts: [id = ''] }: ScreenProps) {
  const query = useIncident(cluster, id)
  if (query.data?.problem !== undefined)
    return <ProblemIncident cluster={cluster} incident={query.data} problem={query.data.problem} />
  if (query.data !== undefined) return <Incident cluster={cluster} incident={query.data} />
  return <div className="panel">{queryState(query, { failed: 'The incident could not be loaded' })}</div>
}

function Incident({ cluster, incident }: { cluster: string; incident: IncidentDetail }) {
  const { nowMs, params } = useRange()
  useRangeAround(incident)
  // A mass deletion or a storage failure is also found in a cluster whose members cannot be observed.
  const hasMembers = useHasIncidents(cluster)
  const {
    faults = [],
    causes: [first],
  } = incident
  const firstStep = first ? presentStep(incident, first).text : ''
  const remainingStep = incident.remainder?.causes[0]?.nextStep ?? ''
  const start = formatTimestamp(Date.parse(incident.from), nowMs)
  return (
    <div className="stack">
      <Headline
        tone={severityTone[incident.severity]}
        sentence={incident.title}
        reasons={`${incident.impact.summary} Started ${start}, ${incident.to === null ? '' : 'lasted '}${incidentDuration(incident, nowMs)}.${faults.length > 1 ? ` It has ${faults.length} faults.` : ''}`}
        actions={
          <>
            {incident.to === null && needsRecovery(incident) && (
              <LinkButton href={recoveryHref(cluster)}>Recovery plan</LinkButton>
            )}
            <SilenceIncident cluster={cluster} incident={incident} />
            <ReportMenu of={{ cluster, incident: incident.id }} />
            <LinkButton href={screenHref(cluster, 'incidents')}>All incidents</LinkButton>
          </>
        }
      />
      {(faults.length > 1 || hasUnseenEnd(incident)) && (
        <Panel title="Faults">
          <FaultList faults={faults} />
        </Panel>
      )}
      {incident.to === null && incident.remainder && (
        <p className="incident-next">
          The {incident.remainder.severity === incident.severity ? 'first' : 'critical'} part is over. What remains (
          {incident.remainder.severity}): {incident.remainder.title}.{' '}
          {!firstStep.includes(remainingStep) && <WithCode text={remainingStep} />}
        </p>
      )}
      <IncidentStanding cluster={cluster} incident={incident} />
      <div className="incident-diagnosis">
        <IncidentCauses cluster={cluster} incident={incident} />
        <IncidentFacts incident={incident} />
      </div>
      {hasMembers && <IncidentCharts cluster={cluster} incident={incident} />}
      {incident.causes.some(({ kind }) => kind === 'restore') && (
        <LostWritesPanel cluster={cluster} incident={incident} />
      )}
      <Folded value>
        <IncidentHistory incident={incident} />
        <IncidentChanges incident={incident} />
        <AsOfPanel cluster={cluster} point={{ at: incident.from }} when="at the start" namespace={null} />
        <IncidentNotes cluster={cluster} incident={incident} />
        {incident.leaderChanges.length > 0 && (
          <Panel title="Leader changes" note={incident.leaderChanges.length}>
            <ul className="text-sm">
              {incident.leaderChanges.map(({ term, at, earliestAt, fromName, toName, classification, isPresumed }) => (
                <li key={at}>
                  <a className="link underline" href={leaderChangeHref(cluster, leaderChangeId({ term, at }))}>
                    {earliestAt && estimatedMark}
                    {formatTimestamp(Date.parse(at), nowMs)}
                  </a>{' '}
                  {leaderChangeLabel({ classification, isPresumed }).title}: {leaderMoveText({ fromName, toName })},{' '}
                  {termText({ term })}
                </li>
              ))}
            </ul>
          </Panel>
        )}
        <StopsPanel cluster={cluster} range={params} />
        {incident.causes.some(isLoggedRequests) && <ExpensiveRequestsPanel cluster={cluster} range={params} />}
        <LogLinesPanel cluster={cluster} range={params} defaultLevel="warn" />
      </Folded>
    </div>
  )
}

const isLoggedRequests = ({ kind, evidence }: IncidentCause) =>
  (kind === 'expensive-reads' || kind === 'large-values') && evidence.some(({ source }) => source === 'log')
