import { Time } from '@/app/_ui/Figures'
import { Panel } from '@/app/_ui/Panel'
import type { IncidentDetail } from '@/lib/contract'
import { basisLabels } from '@/lib/format/incident'
import { Cause } from './IncidentCauses'

/** Shows what changed before the incident, and what etcdscope believed at which time. */
export function IncidentHistory({ incident: { precededBy, assessments } }: { incident: IncidentDetail }) {
  return (
    <>
      <Panel title="What changed just before" note={precededBy.length} className="incident-cause">
        {precededBy.length === 0 && (
          <p className="mid text-sm">No operation on etcd was recorded. History lists the changes to its keys.</p>
        )}
        {precededBy.map(({ at, summary }) => (
          <p key={at + summary} className="text-sm">
            <span className="mid">
              <Time value={at} />
            </span>{' '}
            {summary}
          </p>
        ))}
      </Panel>
      {assessments.length > 1 && (
        <Panel title="Assessments" note="what was believed when" className="incident-cause">
          {assessments.map(({ at, basis, title, causes: [first] }) => (
            <details key={at + title}>
              <summary>
                <span className="mid">
                  <Time value={at} /> {basisLabels[basis]}:
                </span>{' '}
                {title}
              </summary>
              {first !== undefined && (
                <Cause cause={first} step={{ label: 'Step at that time', text: first.nextStep }} />
              )}
            </details>
          ))}
        </Panel>
      )}
    </>
  )
}
