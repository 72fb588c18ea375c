import type { Incident } from '../../contract'
import { incidentHref, leaderChangeHref, leaderChangeId, screenHref } from '../../contract/plain'
import { minuteMs } from '../../core/time/lengths'
import { contains, widened } from '../../core/time/timeSpan'
import { analyzingText, hasUnseenEnd } from '../../format/incident'
import { leaderMoveText } from '../../format/leaderMove'
import { formatSpan, plural } from '../../format/units'
import { addCaveat } from '../../history/common/caveats'
import { checkedIncidents } from '../../history/members/unseenAlarm'
import { leaderChangeItem } from '../../incidents/elections/leaderChangeItem'
import { isAnalyzing } from '../../incidents/findIncidents'
import { isAboutIncident, spanOfIncident } from '../incidents/alertsOfIncident'
import { notListedBefore } from '../incidents/incidents'
import { type Happening, maxSpans, rangeAround, type Source } from './happening'

const maxIncidents = 200

/** Returns the incidents, and one event for the leader changes that were not planned and belong to none. */
export async function etcdEvents({ scope, cluster, span }: Source): Promise<Happening[]> {
  const { reader, nowMs } = scope
  const [found, elections, analyzing] = await Promise.all([
    checkedIncidents(scope, cluster, span, maxIncidents),
    reader.leaderChanges(cluster, span.fromMs, span.toMs, { orUnobserved: true }),
    isAnalyzing(scope, cluster, span),
  ])
  if (analyzing) addCaveat(scope, 'unfinished', analyzingText)
  const oldest = found[maxIncidents - 1]
  if (oldest !== undefined) notListedBefore(scope, 'Incidents', oldest.from)
  const incidents = found.map((incident) => incidentEvent(cluster.name, incident, nowMs))

  const others = elections
    .filter(({ planned }) => !planned)
    .filter(({ atMs }) => !found.some((one) => contains(widened(spanOfIncident(one, nowMs), minuteMs / 6), atMs)))
    .sort((a, b) => a.atMs - b.atMs)
  const [first, last] = [others[0], others.at(-1)]
  if (first === undefined || last === undefined) return incidents
  const newest = leaderChangeItem(last)
  const isUnplanned = others.every((one) => leaderChangeItem(one).classification === 'unplanned')
  const changes: Happening = {
    kind: 'leader-change',
    cluster: cluster.name,
    fromMs: first.earliestMs ?? first.atMs,
    toMs: last.atMs,
    severity: 'warning',
    isOpen: false,
    count: others.length,
    spans: others.slice(-maxSpans).map(({ atMs, earliestMs = atMs }) => ({ fromMs: earliestMs, toMs: atMs })),
    title: plural(others.length, isUnplanned ? 'unplanned leader change' : 'leader change'),
    outcome: isUnplanned ? 'Over' : 'Not known to be planned',
    href:
      first === last
        ? leaderChangeHref(cluster.name, leaderChangeId(newest))
        : screenHref(cluster.name, 'members', rangeAround(first.atMs, last.atMs, nowMs)),
    covers: ({ leaderChangeTerm }) => others.some(({ term }) => term === leaderChangeTerm),
    describe: async () => ({
      detail: `${first === last ? 'Leader' : 'The last'}: ${leaderMoveText(newest)}${newest.earliestAt ? ', at a time that was not observed' : ''}`,
    }),
  }
  return [...incidents, changes]
}

function incidentEvent(cluster: string, incident: Incident, nowMs: number): Happening {
  const { fromMs, toMs } = spanOfIncident(incident, nowMs)
  const length = formatSpan(Math.max(0, toMs - fromMs))
  // A mass deletion can be one request.
  const over = toMs - fromMs < 1_000 ? 'Over' : `Over after ${length}`
  const ended = hasUnseenEnd(incident) ? `End not seen, after ${length}` : over
  const moves = incident.leaderChanges.length
  return {
    kind: 'incident',
    cluster,
    fromMs,
    toMs: incident.to === null ? null : toMs,
    severity: incident.severity,
    isOpen: incident.to === null,
    title: incident.title,
    outcome: incident.to === null ? `Open for ${length}` : ended,
    href: incidentHref(cluster, incident.id),
    covers: (alert) => isAboutIncident(alert, incident, nowMs),
    describe: async () => ({
      detail: `${incident.impact.summary}${moves === 0 ? '' : ` ${plural(moves, 'leader change')}.`}`,
    }),
  }
}
