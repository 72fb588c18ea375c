import type { ReactNode } from 'react'
import { Panel } from '@/app/_ui/Panel'
import { WithCode } from '@/app/_ui/WithCode'
import type { Incident, IncidentCause } from '@/lib/contract'
import { causeLabel, symptomsHeading, unexplainedLabel, unexplainedText, unhedgedTitle } from '@/lib/format/incident'
import { unquotedLogGroups } from '@/lib/format/logGroup'
import { type PresentStep, presentStep } from '@/lib/format/presentStep'
import { VariableValues } from '../VariableValues'
import { LogGroups } from './LogGroups'

/** Shows the most likely cause, its evidence and the next step. Symptoms start expanded if the cause is unknown. */
export function IncidentCauses({ cluster, incident }: { cluster: string; incident: Incident }) {
  const { causes, observations } = incident
  const [first, ...others] = causes
  const logGroups = unquotedLogGroups(incident)
  const isUnknown = first?.kind === 'unknown'
  const presentCause = (cause: IncidentCause) => {
    const step = presentStep(incident, cause)
    return (
      <Cause cause={cause} step={step}>
        {incident.to === null && <VariableValues cluster={cluster} advice={step.text} subject={cause} />}
      </Cause>
    )
  }
  return (
    <Panel title={first === undefined ? 'Unknown cause' : causeLabel(first, 0)} className="incident-cause">
      {first !== undefined && presentCause(first)}
      {observations.length + logGroups.length > 0 && (
        <details open={isUnknown}>
          <summary className="link">
            {symptomsHeading} ({observations.length + logGroups.length})
          </summary>
          <LogGroups groups={logGroups} />
          <ul>
            {observations.map((text) => (
              <li key={text}>{text}</li>
            ))}
          </ul>
        </details>
      )}
      {others.map((cause, index) => (
        <details key={`${cause.kind} ${cause.members}`}>
          <summary className="link">
            {causeLabel(cause, index + 1)}: {unhedgedTitle(cause)}
          </summary>
          {presentCause(cause)}
        </details>
      ))}
    </Panel>
  )
}

export function Cause({ cause, step, children }: { cause: IncidentCause; step: PresentStep; children?: ReactNode }) {
  const { summary, evidence, check } = cause
  const supporting = evidence.filter(({ supports }) => supports)
  const unexplained = unexplainedText(cause)
  return (
    <>
      <p>
        <b>{summary}</b>
      </p>
      {evidence
        .filter(({ supports }) => !supports)
        .map(({ text }) => (
          <p key={text} className="text-sm">
            <b>Against: </b>
            {text}
          </p>
        ))}
      {unexplained !== '' && (
        <p className="text-sm">
          <b>{unexplainedLabel}: </b>
          {unexplained}
        </p>
      )}
      {check !== null && (
        <p className="text-sm">
          <b>To confirm: </b>
          <WithCode text={check} />
        </p>
      )}
      <p className="incident-next">
        <b>{step.label}: </b>
        <WithCode text={step.text} />
      </p>
      {children}
      {supporting.length > 0 && (
        <details>
          <summary className="link">Evidence ({supporting.length})</summary>
          <ul aria-label="Evidence">
            {supporting.map(({ text }) => (
              <li key={text}>{text}</li>
            ))}
          </ul>
        </details>
      )}
    </>
  )
}
