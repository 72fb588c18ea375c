import type { Caveat, InputOf } from '../../contract'
import { parseRange, timeOf } from '../../core/time/instant'
import { caveatLine } from '../../format/caveats'
import { auditItem } from '../../history/audit/auditItem'
import { listOfCaveats } from '../../history/common/caveats'
import { clusterOf, type Scope } from '../../history/common/scope'
import { helmReleasesOnly } from '../../store/interfaces/audit'
import { type ExaminedRequest, examineRequests } from '../audit/examineRequests'
import { auditDelayMs, readsRequests } from '../caveats/readsAudit'
import type { Export } from '../restore/exportSource'
import { requestColumns, requestsCsvStart, rowOf } from './csvColumns'
import { identityOf } from './identityOf'

const row = rowOf(requestColumns)

const kinds = {
  secret: { title: 'Secret reads', fileName: 'secret-reads' },
  refused: { title: 'Denied requests', fileName: 'denied-requests' },
  session: { title: 'Exec and port-forward sessions', fileName: 'sessions' },
} as const

/** Every Pod can have its own account. The routine reads of further users share a row. */
const maxExcludedUsers = 1_000

/** Every request that the list has with these filters, newest first. docs/reference/auditing.md describes the file. */
export async function exportRequests(scope: Scope, input: InputOf<'exportRequests'>): Promise<Export> {
  const { cluster: name, kind, from: _from, to: _to, ...filters } = input
  const cluster = await clusterOf(scope, name)
  const range = parseRange(input, scope.nowMs)
  const requests = examineRequests(scope, cluster, input, { ...range, before: null })
  const caveats: Caveat[] = []
  await readsRequests({ ...scope, caveats }, cluster, range)
  scope.caveats?.push(...caveats)
  const [first] = await scope.reader.auditPeriods(cluster)
  const warnings = [
    ...listOfCaveats(caveats).map((one) => caveatLine(one, timeOf)),
    first !== undefined && first.fromMs > range.fromMs && `The audit log begins at ${timeOf(first.fromMs)}.`,
    range.toMs > scope.nowMs - auditDelayMs &&
      `Requests after ${timeOf(scope.nowMs - auditDelayMs)} can be missing, because audit events arrive late.`,
    kind === 'secret' &&
      'Not included: denied and failed reads, reads that the audit policy leaves out, and those of Nodes, the control plane and the service accounts in kube-system.',
  ]
  const header = [
    requestsCsvStart,
    row({
      type: 'export',
      time: timeOf(scope.nowMs),
      note: `${kinds[kind].title} in cluster ${name} from ${timeOf(range.fromMs)} to ${timeOf(range.toMs)}. Filters: ${JSON.stringify(filters)}. etcdscope ${scope.version}.`,
    }),
    ...warnings.flatMap((note) => (note === false ? [] : row({ type: 'warning', note }))),
  ]
  return {
    fileName: `${name}-${kinds[kind].fileName}-${timeOf(scope.nowMs).replace(/[-:]|\.\d+/g, '')}.csv`,
    mediaType: 'text/csv; charset=utf-8',
    pieces: pieces(header.join(''), requests),
  }
}

async function* pieces(header: string, requests: AsyncIterable<ExaminedRequest>) {
  yield header
  const excluded = new Map<string, { user: string; routine: string | null; reads: number }>()
  const totals = { listed: 0, hidden: 0, unmatched: 0 }
  for await (const found of requests) {
    totals[found.outcome]++
    if (found.outcome === 'listed') yield requestRow(found)
    if (found.outcome !== 'hidden') continue
    const { routine, request } = found
    const own = identityOf([request], null)
    const user = excluded.has(`${routine} ${own}`) || excluded.size < maxExcludedUsers ? own : 'further users'
    excluded.getOrInsert(`${routine} ${user}`, { user, routine, reads: 0 }).reads++
  }
  for (const { user, routine, reads } of [...excluded.values()].sort((a, b) => b.reads - a.reads))
    yield row({ type: 'excluded', user, routine, note: `Requests: ${reads}.` })
  yield row({ type: 'end', note: `Requests: ${totals.listed}. Routine reads left out: ${totals.hidden}.` })
}

function requestRow({ request, routine }: ExaminedRequest): string {
  const item = auditItem(request)
  const notes = [
    request.detail === helmReleasesOnly && "Only Helm's release Secrets.",
    item.deniedBy && `Denied by ${item.deniedBy}.`,
    item.program && `Program: ${item.program}.`,
  ]
  return row({
    type: 'request',
    time: item.at,
    user: item.user,
    impersonated_user: item.actingAs,
    groups: item.groups.join('; '),
    verb: item.verb,
    resource: item.resource,
    namespace: item.namespace,
    name: item.name,
    status: item.code?.toString(),
    address: item.from.at(-1),
    forwarded_for: item.from.slice(0, -1).join('; '),
    client: item.agent,
    routine,
    audit_id: item.id,
    note: notes.filter(Boolean).join(' '),
  })
}
