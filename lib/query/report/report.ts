import type { IncidentDetail, InputOf } from '../../contract'
import { parseRange } from '../../core/time/instant'
import { incidentChartSpan } from '../../format/incident'
import { withCaveats } from '../../history/common/caveats'
import { snapshotOf } from '../../history/common/recordedSnapshot'
import { clusterOf, type Scope } from '../../history/common/scope'
import { membersOf } from '../../history/members/membersOf'
import { keyCharts } from '../../incidents/comparison'
import { leaderChangeItem } from '../../incidents/elections/leaderChangeItem'
import { incident, incidents } from '../incidents/incidents'
import { operations } from '../incidents/operations'
import { logRequests } from '../logs/logRequests'
import { series } from '../members/series'
import { createMask } from './maskNames'
import { rankIncidents } from './rankIncidents'
import type { ReportData } from './reportPage'
import { svgChart } from './svgChart'

/** Incidents beyond this number are listed without a description. */
const maxDescribed = 10
/** The worst incident can be the oldest, so a report ranks far more of them than a list shows. */
const maxIncidents = 10_000

/** Reads the parts of an HTML report that are about etcd. It reads no stored value and no setting. */
export const reportData = withCaveats(readReport)

/** `members` is given for saved files, which have no status document. `otherNames` are their unidentified sources. */
async function readReport(
  scope: Scope,
  input: Pick<InputOf<'report'>, 'cluster' | 'from' | 'to' | 'incident' | 'mask'>,
  members?: ReportData['members'],
  otherNames: readonly string[] = [],
): Promise<Omit<ReportData, 'caveats'>> {
  const { cluster } = input
  const row = await clusterOf(scope, cluster)
  const chosen = input.incident === undefined ? null : await incident(scope, { cluster, id: input.incident })
  const span = chosen === null ? parseRange(input, scope.nowMs) : incidentChartSpan(chosen, scope.nowMs)
  const range = { cluster, from: String(Math.floor(span.fromMs)), to: String(Math.ceil(span.toMs)) }
  const listed = chosen === null ? await incidents(scope, range, { maxIncidents }) : { items: [chosen] }
  const described: IncidentDetail[] = []
  const ranked = rankIncidents(listed.items, scope.nowMs)
  for (const { worst } of ranked.slice(0, maxDescribed))
    described.push(chosen ?? (await incident(scope, { cluster, id: worst.id })))

  const requests = members && (await logRequests(scope, range))
  const groups = requests?.byPrefix ?? []
  const current = members ?? membersOf(snapshotOf(row, scope.nowMs), null)
  const states = await scope.reader.memberStates(row, span.fromMs, span.toMs)
  const names = [...new Set([...current, ...states].map(({ name }) => name))].sort().concat(otherNames)
  const causes = [...listed.items, ...described.flatMap(({ assessments }) => assessments)].flatMap((one) => one.causes)
  const isMasked = input.mask === 'true'
  const mask = isMasked
    ? createMask({
        cluster: [cluster],
        // A log can be sent under a name that no member has.
        member: [
          ...names,
          ...described.flatMap(({ logGroups = [], facts = [] }) =>
            [...logGroups, ...facts].flatMap((one) => one.members),
          ),
        ],
        address: current.flatMap((one) => [...one.clientUrls, ...one.peerUrls]).flatMap(hostOf),
        client: [...causes.flatMap(({ client }) => client ?? []), ...groups.flatMap(({ clients }) => clients)],
        namespace: causes.flatMap(({ namespace }) => namespace || []),
        user: described.flatMap(({ notes }) => notes.flatMap(({ by }) => by ?? [])),
        prefix: [...causes.flatMap(({ prefix }) => prefix ?? []), ...groups.flatMap(({ prefixes }) => prefixes)],
      })
    : (text: string) => text

  const shaded = listed.items.map(({ from, to }) => ({
    fromMs: Date.parse(from),
    toMs: to ? Date.parse(to) : scope.nowMs,
  }))
  const frame = { span, incidents: shaded, members: names, mask }
  const charts = await Promise.all(
    (chosen?.comparison ?? keyCharts).map(async ({ label, metric, agg, by }, index) =>
      svgChart(label, chosen?.charts?.items[index] ?? (await series(scope, { ...range, metric, agg, by })), frame),
    ),
  )
  return {
    cluster,
    span,
    listed,
    ranked,
    described,
    charts,
    requests,
    isMasked,
    mask,
    members: current,
    leaderChanges: (await scope.reader.leaderChanges(row, span.fromMs, span.toMs, { orUnobserved: true })).map(
      leaderChangeItem,
    ),
    operations: await operations(scope, range),
    version: scope.version,
    nowMs: scope.nowMs,
  }
}

const hostOf = (url: string) => (URL.canParse(url) ? [new URL(url).hostname] : [])
