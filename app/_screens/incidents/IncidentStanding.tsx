import type { IncidentDetail } from '@/lib/contract'
import { incidentHref } from '@/lib/contract/plain'
import { noteHeading } from '@/lib/format/incident'

/** Says what has been concluded about an incident since it was found. */
export function IncidentStanding({ cluster, incident }: { cluster: string; incident: IncidentDetail }) {
  return (
    <>
      {incident.review !== null && <p className="incident-next">{noteHeading(incident.review)}</p>}
      {incident.mergedInto !== null && (
        <p className="incident-next">
          This turned out to be a part of{' '}
          <a className="link underline" href={incidentHref(cluster, incident.mergedInto)}>
            another incident
          </a>
          .
        </p>
      )}
    </>
  )
}
