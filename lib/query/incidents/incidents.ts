import type { AnswerOf, Incident, IncidentNote, InputOf, ListedIncident, ResponseOf } from '../../contract'
import { etcdInputs, healthOf } from '../../contract/plain'
import { AppError, badRequest } from '../../core/errors'
import { parseRange } from '../../core/time/instant'
import type { TimeSpan } from '../../core/time/timeSpan'
import { analyzingText, causeToConfirm } from '../../format/incident'
import { formatUtc } from '../../format/units'
import { addCaveat } from '../../history/common/caveats'
import { ifAllowed } from '../../history/common/ifAllowed'
import { mapInBatches } from '../../history/common/mapInBatches'
import { snapshotOf, stalenessMessage } from '../../history/common/recordedSnapshot'
import { clusterOf, type Scope } from '../../history/common/scope'
import { membersOf } from '../../history/members/membersOf'
import { checkedIncident, checkedIncidents } from '../../history/members/unseenAlarm'
import { hasKubernetes } from '../../history/problems/read/analyzedTime'
import { problemsWithin } from '../../history/problems/read/problemsWithin'
import { isAnalyzing } from '../../incidents/findIncidents'
import { isProblemId, timeOfId } from '../../incidents/incidentIds'
import type { ClusterRef, ClusterRow } from '../../store'
import { spanOfEpisodes } from '../../store/interfaces/problems'
import { readsRange } from '../caveats/reads'
import { readsMembers } from '../caveats/readsMembers'
import type { WriteScope } from '../common/writeScope'

const maxListed = 500

/** Lists the incidents that overlap a time range, newest first. */
export async function incidents(
  scope: Scope,
  input: Omit<InputOf<'incidents'>, 'about'> & Partial<Pick<InputOf<'incidents'>, 'about'>>,
  { maxIncidents = maxListed } = {},
): Promise<AnswerOf<'incidents'>> {
  const { about = 'etcd' } = input
  const cluster = await clusterOf(scope, input.cluster)
  const range = parseRange(input, scope.nowMs)
  const aboutEtcd = about === 'kubernetes' ? [] : await ifAllowed(etcdIncidents(scope, cluster, range, maxIncidents))
  if (aboutEtcd === null) addCaveat(scope, 'scope', "Your access does not include etcd's incidents.")
  const records = about === 'etcd' ? [] : (await problemsWithin(scope, cluster, range, maxIncidents + 1)).records
  if (about !== 'etcd') await readsProblems(scope, cluster, range)
  const found = [
    ...(aboutEtcd ?? []).map((one) => ({ fromMs: Date.parse(one.from), read: async () => one })),
    ...records.map((record) => ({
      fromMs: spanOfEpisodes(record.episodes).fromMs,
      read: async () => (await import('./problemIncidents')).listedProblem({ scope, cluster }, record),
    })),
  ].sort((a, b) => b.fromMs - a.fromMs)
  const listed = await mapInBatches(
    found.slice(0, maxIncidents),
    ({ read }): Promise<Omit<ListedIncident, 'review'>> => read(),
  )
  const absorbed = new Map(records.map(({ id, absorbed }) => [id, absorbed]))
  const idsOf = ({ id }: { readonly id: string }) => [id, ...(absorbed.get(id) ?? [])]
  const notes = byTime(await scope.reader.incidentNotes(cluster, listed.flatMap(idsOf)))
  const items = listed.map((one) => ({
    ...one,
    review:
      notes.findLast(({ incidentId, note }) => idsOf(one).includes(incidentId) && note.verdict !== null)?.note ?? null,
  }))
  const truncatedBefore = found.length > maxIncidents ? (items.at(-1)?.from ?? null) : null
  if (truncatedBefore !== null) notListedBefore(scope, 'Incidents', truncatedBefore)
  return { items, nextCursor: null, truncated: truncatedBefore !== null }
}

async function etcdIncidents(
  scope: Scope,
  cluster: ClusterRow,
  range: TimeSpan,
  maxIncidents: number,
): Promise<Incident[]> {
  const analyzing = await isAnalyzing(scope, cluster, range)
  await readsMembers(scope, cluster, range, etcdInputs)
  if (analyzing) addCaveat(scope, 'unfinished', analyzingText)
  const found = await checkedIncidents(scope, cluster, range, maxIncidents + 1)
  if (range.toMs >= scope.nowMs - 5_000 && found.every(({ to }) => to !== null) && hasFailingMember(scope, cluster))
    addCaveat(scope, 'unfinished', 'A member is failing or unreachable now, and its incident can still appear.')
  return found
}

/** An incident outlasts the status changes that it was found in, so only a gap or an outdated recording hides one. */
export async function readsProblems(scope: Scope, cluster: ClusterRow, range: TimeSpan): Promise<void> {
  if (await hasKubernetes(scope, cluster)) await readsRange(scope, cluster, { ...range, significances: ['spec'] })
}

function hasFailingMember({ nowMs }: Scope, cluster: ClusterRow): boolean {
  const snapshot = snapshotOf(cluster, nowMs)
  return membersOf(snapshot, stalenessMessage(cluster, snapshot, nowMs)).some((one) => healthOf(one) === 'unhealthy')
}

export function notListedBefore(scope: Scope, what: string, time: string): void {
  addCaveat(scope, 'limit', `${what} before ${formatUtc(Date.parse(time))} are not listed.`, null, Date.parse(time))
}

/** Without `withValues`, a Kubernetes incident has only the text that a message may contain. */
export async function incident(
  scope: Scope,
  input: { readonly cluster: string; readonly id: string },
  { withValues = true } = {},
): Promise<ResponseOf<'incident'>> {
  const cluster = await clusterOf(scope, input.cluster)
  const { noteIds, ...found } = isProblemId(input.id)
    ? await problemIncident(scope, cluster, input.id, withValues)
    : await etcdIncident(scope, cluster, input.id)
  const notes = byTime(await scope.reader.incidentNotes(cluster, noteIds)).map(({ note }) => note)
  return { ...found, review: notes.findLast(({ verdict }) => verdict !== null) ?? null, notes }
}

async function etcdIncident(scope: Scope, cluster: ClusterRow, id: string) {
  const { record, metrics } = await storedIncident(scope, cluster, id)
  const { assessments, mergedInto, isOpen } = record
  const checked = await checkedIncident(scope, cluster, record)
  return { ...checked, noteIds: [id], assessments, mergedInto, ...metrics, ...(isOpen && { charts: null }) }
}

async function problemIncident(scope: Scope, cluster: ClusterRow, id: string, withValues: boolean) {
  const asked = await scope.reader.problem(cluster, id)
  if (asked === null) throw notFound(id, '')
  // A merged incident is no longer updated, so its link leads to the one that has taken it over.
  let record = asked
  for (const seen = new Set([id]); record.mergedInto !== null && !seen.has(record.mergedInto); seen.add(record.id)) {
    const next = await scope.reader.problem(cluster, record.mergedInto)
    if (next === null) throw notFound(id, '')
    record = next
  }
  const found = await (await import('./problemIncidents')).detailedProblem({ scope, cluster }, record, withValues)
  const mergedInto = record === asked ? null : record.id
  const noteIds = [record.id, ...(record.absorbed ?? [])]
  return { ...found, id, noteIds, mergedInto, assessments: [], charts: null, baseline: null, comparison: [] }
}

export async function addIncidentNote(
  scope: WriteScope,
  input: InputOf<'addIncidentNote'>,
): Promise<ResponseOf<'addIncidentNote'>> {
  const cluster = await clusterOf(scope, input.cluster)
  // A note is stored as it is, so its default must not quote a value.
  const found = await incident(scope, input, { withValues: false })
  const { text, cause: given, verdict = given ? 'corrected' : null } = input.body
  const cause = given || (verdict === 'confirmed' ? causeToConfirm(found) : null)
  if (verdict !== null && cause === null) throw badRequest('cause', 'cause is missing. Say what caused the incident.')
  if (verdict === null && text === '') throw badRequest('text', 'text is missing. Write a note, or give a verdict.')
  await scope.operator.addIncidentNote(cluster, found.id, { by: scope.caller.name, text, verdict, cause })
  return incident(scope, input)
}

const byTime = <T extends { readonly note: IncidentNote }>(notes: readonly T[]) =>
  notes.toSorted((a, b) => a.note.at.localeCompare(b.note.at))

const notFound = (id: string, hint: string) =>
  new AppError('NOT_FOUND', `Incident ${JSON.stringify(id)} was not found.${hint}`, { subject: 'id' })

async function storedIncident(scope: Scope, cluster: ClusterRef, id: string) {
  const { reader } = scope
  const atMs = timeOfId(id)
  if (Number.isNaN(atMs)) throw notFound(id, ' An ID has the form 20270105T140210Z.')
  const found = await reader.incident(cluster, id)
  if (found !== null) return found
  throw notFound(
    id,
    (await isAnalyzing(scope, cluster, { fromMs: atMs, toMs: atMs })) ? ' Its time is still being analyzed.' : '',
  )
}
