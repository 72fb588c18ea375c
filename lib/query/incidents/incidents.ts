import type { AnswerOf, InputOf, ResponseOf } from '../../contract'
import { etcdInputs, healthOf } from '../../contract/plain'
import { AppError, badRequest } from '../../core/errors'
import { parseRange } from '../../core/time/instant'
import { analyzingText } from '../../format/incident'
import { formatUtc } from '../../format/units'
import { addCaveat } from '../../history/common/caveats'
import { snapshotOf, stalenessMessage } from '../../history/common/recordedSnapshot'
import { clusterOf, type Scope } from '../../history/common/scope'
import { membersOf } from '../../history/members/membersOf'
import { checkedIncident, checkedIncidents } from '../../history/members/unseenAlarm'
import { isAnalyzing } from '../../incidents/findIncidents'
import { timeOfId } from '../../incidents/incidentIds'
import type { ClusterRef, ClusterRow } from '../../store'
import { readsMembers } from '../caveats/readsMembers'
import type { WriteScope } from '../common/writeScope'

const maxIncidents = 500

/** Lists the incidents that overlap a time range, newest first. */
export async function incidents(scope: Scope, input: InputOf<'incidents'>): Promise<AnswerOf<'incidents'>> {
  const cluster = await clusterOf(scope, input.cluster)
  const range = parseRange(input, scope.nowMs)
  const analyzing = await isAnalyzing(scope, cluster, range)
  await readsMembers(scope, cluster, range, etcdInputs)
  if (analyzing) addCaveat(scope, 'unfinished', analyzingText)
  const found = await checkedIncidents(scope, cluster, range, maxIncidents + 1)
  if (range.toMs >= scope.nowMs - 5_000 && found.every(({ to }) => to !== null) && hasFailingMember(scope, cluster))
    addCaveat(scope, 'unfinished', 'A member is failing or unreachable now, and its incident can still appear.')
  const notes = await scope.reader.incidentNotes(
    cluster,
    found.map(({ id }) => id),
  )
  const items = found.slice(0, maxIncidents).map((one) => ({
    ...one,
    review: notes.findLast(({ incidentId, note }) => incidentId === one.id && note.verdict !== null)?.note ?? null,
  }))
  const truncatedBefore = found.length > maxIncidents ? (items.at(-1)?.from ?? null) : null
  if (truncatedBefore !== null) notListedBefore(scope, 'Incidents', truncatedBefore)
  return { items, nextCursor: null, truncated: truncatedBefore !== null }
}

function hasFailingMember({ nowMs }: Scope, cluster: ClusterRow): boolean {
  const snapshot = snapshotOf(cluster, nowMs)
  return membersOf(snapshot, stalenessMessage(cluster, snapshot, nowMs)).some((one) => healthOf(one) === 'unhealthy')
}

export function notListedBefore(scope: Scope, what: string, time: string): void {
  addCaveat(scope, 'limit', `${what} before ${formatUtc(Date.parse(time))} are not listed.`, null, Date.parse(time))
}

export async function incident(
  scope: Scope,
  input: { readonly cluster: string; readonly id: string },
): Promise<ResponseOf<'incident'>> {
  const cluster = await clusterOf(scope, input.cluster)
  const { record, metrics } = await storedIncident(scope, cluster, input.id)
  const { id, assessments, mergedInto, isOpen } = record
  const notes = (await scope.reader.incidentNotes(cluster, [id])).map(({ note }) => note)
  const review = notes.findLast(({ verdict }) => verdict !== null) ?? null
  return {
    ...(await checkedIncident(scope, cluster, record)),
    review,
    notes,
    assessments,
    mergedInto,
    ...metrics,
    ...(isOpen && { charts: null }),
  }
}

export async function addIncidentNote(
  scope: WriteScope,
  input: InputOf<'addIncidentNote'>,
): Promise<ResponseOf<'addIncidentNote'>> {
  const cluster = await clusterOf(scope, input.cluster)
  const { id, diagnosis } = (await storedIncident(scope, cluster, input.id)).record
  const { text, cause: given, verdict = given ? 'corrected' : null } = input.body
  const cause = given || (verdict === 'confirmed' && diagnosis.causes[0]?.kind !== 'unknown' ? diagnosis.title : null)
  if (verdict !== null && cause === null) throw badRequest('cause', 'cause is missing. Say what caused the incident.')
  if (verdict === null && text === '') throw badRequest('text', 'text is missing. Write a note, or give a verdict.')
  await scope.operator.addIncidentNote(cluster, id, { by: scope.caller.name, text, verdict, cause })
  return incident(scope, { cluster: cluster.name, id })
}

async function storedIncident(scope: Scope, cluster: ClusterRef, id: string) {
  const { reader } = scope
  const notFound = (hint: string) =>
    new AppError('NOT_FOUND', `Incident ${JSON.stringify(id)} was not found.${hint}`, { subject: 'id' })
  const atMs = timeOfId(id)
  if (Number.isNaN(atMs)) throw notFound(' An ID has the form 20270105T140210Z.')
  const found = await reader.incident(cluster, id)
  if (found !== null) return found
  throw notFound(
    (await isAnalyzing(scope, cluster, { fromMs: atMs, toMs: atMs })) ? ' Its time is still being analyzed.' : '',
  )
}
