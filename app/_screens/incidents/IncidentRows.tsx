'use client'

import { formatTimestamp } from '@/app/_client/format'
import { useRange } from '@/app/_client/range'
import { StatusMark } from '@/app/_ui/StatusMark'
import { WithCode } from '@/app/_ui/WithCode'
import type { IncidentCause } from '@/lib/contract'
import { incidentHref } from '@/lib/contract/plain'
import { impactLabel, incidentDuration, likelyCauseLabel, noteHeading } from '@/lib/format/incident'
import { presentStep } from '@/lib/format/presentStep'
import { problemCauseText } from '@/lib/format/problem'
import { severityTone } from '@/lib/format/severity'
import type { ReviewedIncident } from './prepareIncidentLanes'
import './incidents.css'

const causeText = ({ kind, summary }: IncidentCause) =>
  kind === 'unknown' ? summary : `${likelyCauseLabel}: ${summary}`

/** Lists incidents with their most likely cause. An open incident also shows the next step. */
export function IncidentRows({ cluster, incidents }: { cluster: string; incidents: readonly ReviewedIncident[] }) {
  const { nowMs } = useRange()
  return (
    <ul className="incident-rows">
      {incidents.map((incident) => {
        const [cause] = incident.causes
        const step = incident.to === null && cause && presentStep(incident, cause)
        return (
          <li key={incident.id}>
            <StatusMark tone={severityTone[incident.severity]} />
            <div>
              <a className="link" href={incidentHref(cluster, incident.id)}>
                {incident.title}
              </a>
              <p>
                {incident.review
                  ? noteHeading(incident.review)
                  : incident.problem
                    ? problemCauseText(incident.problem)
                    : cause && causeText(cause)}
              </p>
              {step && (
                <p>
                  {step.label}: <WithCode text={step.text} />
                </p>
              )}
            </div>
            <small>
              <time dateTime={incident.from}>{formatTimestamp(Date.parse(incident.from), nowMs)}</time>
              <span>
                {impactLabel(incident)}, {incidentDuration(incident, nowMs)}
              </span>
            </small>
          </li>
        )
      })}
    </ul>
  )
}
