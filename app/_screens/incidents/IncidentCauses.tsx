import { Panel } from '@/app/_ui/Panel'
import { WithCode } from '@/app/_ui/WithCode'
import type { Incident, IncidentCause } from '@/lib/contract'
import { causeLabel, symptomsHeading, unexplainedLabel, unexplainedText, unhedgedTitle } from '@/lib/format/incident'
import { unquotedLogGroups } from '@/lib/format/logGroup'
import { type PresentStep, presentStep } from '@/lib/format/presentStep'
import { LogGroups } from './LogGroups'

/** Shows the most likely cause, its evidence and the next step. Symptoms start expanded if the cause is unknown. */
export function IncidentCauses({ incident }: { incident: Incident }) {
  const { causes, observations } = incident
  const [first, ...others] = causes
  const logGroups = unquotedLogGroups(incident)
  const isUnknown = first?.kind === 'unknown'
  return (
    <Panel title={first === undefined ? 'Unknown cause' : causeLabel(first, 0)} className="incident-cause">
      {first !== undefined && <Cause cause={first} step={presentStep(incident, first)} />}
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
          <Cause cause={cause} step={presentStep(incident, cause)} />
        </details>
      ))}
    </Panel>
  )
}

export function Cause({ cause, step }: { cause: IncidentCause; step: PresentStep }) {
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
