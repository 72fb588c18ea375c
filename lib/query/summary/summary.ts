import type { AnswerOf, SummaryEvent, SummaryQuery } from '../../contract'
import { groupBy } from '../../core/groupBy'
import { parseRange, timeOf, timeOrNull } from '../../core/time/instant'
import { minuteMs } from '../../core/time/lengths'
import { bySeverity } from '../../format/severity'
import { addCaveat, ofCluster } from '../../history/common/caveats'
import { ifAllowed } from '../../history/common/ifAllowed'
import { mapInBatches } from '../../history/common/mapInBatches'
import { problemsWithin } from '../../history/problems/read/problemsWithin'
import { spanOfEpisodes } from '../../store/interfaces/problems'
import { isExpected, selectClusters } from '../common/selectClusters'
import { notListedBefore } from '../incidents/incidents'
import { type FiredAlert, readFiredAlerts, withAlerts } from './alertEvents'
import { checkEvents } from './checkEvents'
import { deployEvent } from './deployEvents'
import { editEvent, rewritesEvent, seriesEvent } from './editEvents'
import { etcdEvents } from './etcdEvents'
import { gapEvents, readHoles, unreadableEvent } from './gapEvents'
import { type Happening, type Source, type SummaryScope, stateOf } from './happening'
import { laneOf } from './laneOf'
import { problemEvents, revisionsNamedBy } from './problemEvents'
import { readWork } from './readWork'

const maxProblems = 2_000
const states = ['open', 'over', 'routine'] as const

const byImportance = (a: Happening, b: Happening) =>
  states.indexOf(stateOf(a)) - states.indexOf(stateOf(b)) ||
  (a.isOpen ? bySeverity(a, b) : 0) ||
  (b.fromMs ?? 0) - (a.fromMs ?? 0)

/** Tells what happened in the selected clusters, with one event for each cause (ADR 0190). */
export async function summary(
  scope: SummaryScope,
  input: SummaryQuery,
  { withValues = true } = {},
): Promise<AnswerOf<'summary'>> {
  const asked = parseRange(input, scope.nowMs)
  const span = { fromMs: Math.min(asked.fromMs, scope.nowMs), toMs: Math.min(asked.toMs, scope.nowMs) }
  const clusters = (await selectClusters(scope, input)).filter((cluster) => isExpected(cluster, input))
  const fired = await readFiredAlerts(scope, span, clusters.length === 1 ? clusters[0]?.id : undefined)
  const alerts = groupBy(fired, ({ cluster }) => cluster.id)
  const read = await mapInBatches(clusters, (cluster) =>
    ofCluster(scope, cluster.name, (own) =>
      readCluster({ scope: own, cluster, span, withValues }, alerts.get(cluster.id) ?? []),
    ),
  )
  const rows = groupBy(sharedRows(read.flatMap(({ events }) => events).sort(byImportance)), ([lead]) => stateOf(lead))
  const listed = states.flatMap((state) => rows.get(state)?.slice(0, input.limit) ?? [])
  const omitted = (state: SummaryEvent['state']) => Math.max(0, (rows.get(state)?.length ?? 0) - input.limit)
  return {
    from: timeOf(span.fromMs),
    to: timeOf(span.toMs),
    lanes: read.map(({ lane }) => lane),
    items: await mapInBatches(listed, itemOf),
    omitted: { open: omitted('open'), over: omitted('over'), routine: omitted('routine') },
  }
}

async function readCluster(source: Source, alerts: readonly FiredAlert[]) {
  const { scope, cluster, span } = source
  scope.signal?.throwIfAborted()
  if (cluster.storageError !== undefined) {
    addCaveat(scope, 'gap', cluster.storageError)
    const events = withAlerts(source, [unreadableEvent(source, cluster.storageError)], alerts).sort(byImportance)
    return { events, lane: laneOf(source, events, [span], []) }
  }
  const [ofEtcd, checks, { records, unanalyzed }, holes] = await Promise.all([
    ifAllowed(etcdEvents(source)),
    ifAllowed(checkEvents(source)),
    problemsWithin(scope, cluster, span, maxProblems),
    readHoles(source),
  ])
  const { work, byPeople, rewritten, series, isCapped, omitsDeploys } = await readWork(
    source,
    revisionsNamedBy(records),
  )
  if (ofEtcd === null) addCaveat(scope, 'scope', "Your access does not include etcd's incidents and checks.")
  const oldest = records[maxProblems - 1]
  if (oldest !== undefined)
    notListedBefore(scope, 'Kubernetes problems', timeOf(spanOfEpisodes(oldest.episodes).fromMs))
  const problems = problemEvents(source, records, work)
  const found = [
    ...(ofEtcd ?? []),
    ...(checks ?? []),
    ...problems.events,
    ...problems.work.flatMap((one) =>
      one.rollouts.length > 0 ? deployEvent(source, one) : editEvent(source, one, byPeople),
    ),
    ...series.map((one) => seriesEvent(source, one)),
    ...rewritesEvent(source, rewritten),
    ...gapEvents(source, holes, ofEtcd ?? []),
  ]
  const events = withAlerts(source, found, alerts).sort(byImportance)
  const atLeast = [
    ...(isCapped ? (['edits'] as const) : []),
    ...(omitsDeploys ? (['deploys'] as const) : []),
    ...(oldest ? (['problems', 'failedDeploys'] as const) : []),
  ]
  return { events, lane: { ...laneOf(source, events, holes, unanalyzed), ...(atLeast.length > 0 && { atLeast }) } }
}

type Row = [lead: Happening, ...others: Happening[]]

/** A stop of etcdscope leaves the same gap in every cluster, and clusters that are set up alike fail the same checks. */
function sharedRows(events: readonly Happening[]): Row[] {
  const isNear = (a: number | null, b: number | null) => Math.abs((a ?? 0) - (b ?? 0)) <= 2 * minuteMs
  const rows: Row[] = []
  for (const event of events) {
    const { kind, sharedAs, fromMs, toMs } = event
    const isSame = ([lead]: Row) =>
      lead.kind === kind && lead.sharedAs === sharedAs && isNear(lead.fromMs, fromMs) && isNear(lead.toMs, toMs)
    const row = sharedAs === undefined ? undefined : rows.find(isSame)
    if (row === undefined) rows.push([event])
    else row.push(event)
  }
  return rows
}

async function itemOf(row: Row): Promise<SummaryEvent> {
  const [lead] = row
  const { kind, severity, fromMs, toMs, title, href, alerts = [] } = lead
  const { detail, author = null, outcome = lead.outcome } = await lead.describe()
  return {
    kind,
    state: stateOf(lead),
    severity,
    clusters: row.map(({ cluster }) => cluster).sort(),
    from: timeOrNull(fromMs),
    to: timeOrNull(toMs),
    title,
    outcome,
    // The clusters of a check have their own measurements.
    detail: kind === 'check' && row.length > 1 ? `${lead.cluster}: ${detail}` : detail,
    author,
    alerts,
    href,
  }
}
