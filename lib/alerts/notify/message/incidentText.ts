import { findIncidents } from '../../../incidents/findIncidents'
import { timeOfId } from '../../../incidents/incidentIds'
import type { ClusterRef, StoreReader } from '../../../store'

/** Returns an incident's title and a text with its first cause, impact and next step, or null if it is not found. */
export async function incidentText(reader: StoreReader, cluster: ClusterRef, id: string, nowMs: number) {
  const atMs = timeOfId(id)
  if (Number.isNaN(atMs)) return null
  const near = await findIncidents({ reader, nowMs }, cluster, { fromMs: atMs, toMs: atMs + 30_000 }, 10)
  const incident = near.find((one) => one.id === id) ?? near[0]
  const cause = incident?.causes[0]
  if (incident === undefined || cause === undefined) return null
  const impact = cause.kind === 'unknown' ? '' : ` Impact: ${incident.impact.summary}`
  const text = `${cause.kind === 'unknown' ? '' : 'Likely cause: '}${cause.summary}${impact} Next step: ${cause.nextStep}`
  return { title: incident.title, text }
}
