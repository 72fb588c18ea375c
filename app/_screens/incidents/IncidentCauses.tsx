import { plural } from '@/app/_client/format'
import { Panel } from '@/app/_ui/Panel'
import { WithCode } from '@/app/_ui/WithCode'
import type { Incident, IncidentCause } from '@/lib/contract'
import { causeHeading, causeLabel } from '@/lib/format/incident'
import { unquotedLogGroups } from '@/lib/format/logGroup'
import { LogGroups } from './LogGroups'

/** Shows the most likely cause, its evidence and the next step. Observations start expanded if the cause is unknown. */
export function IncidentCauses({ incident }: { incident: Incident }) {
  const { causes, observations } = incident
  const [first, ...others] = causes
  const isUnknown = first?.kind === 'unknown'
  return (
    <Panel title={first === undefined ? 'Cause' : causeLabel(first)} className="incident-cause">
      {first !== undefined && <Cause cause={first} />}
      <LogGroups groups={unquotedLogGroups(incident)} />
      {observations.length > 0 && (
        <details open={isUnknown}>
          <summary className="link">{plural(observations.length, 'observation')}</summary>
          <ul>
            {observations.map((text) => (
              <li key={text}>{text}</li>
            ))}
          </ul>
        </details>
      )}
      {others.map((cause) => (
        <details key={`${cause.kind} ${cause.members}`}>
          <summary className="link">{causeHeading(cause)}</summary>
          <Cause cause={cause} />
        </details>
      ))}
    </Panel>
  )
}

export function Cause({ cause: { summary, evidence, check, nextStep } }: { cause: IncidentCause }) {
  return (
    <>
      <p>
        <b>{summary}</b>
      </p>
      {evidence.length > 0 && (
        <ul aria-label="Evidence">
          {evidence.map(({ text, supports }) => (
            <li key={text}>
              {!supports && <b>Against: </b>}
              {text}
            </li>
          ))}
        </ul>
      )}
      {check !== null && (
        <p className="text-sm">
          <b>To confirm: </b>
          <WithCode text={check} />
        </p>
      )}
      <p className="incident-next">
        <b>Next step: </b>
        <WithCode text={nextStep} />
      </p>
    </>
  )
}
