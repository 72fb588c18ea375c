import type { Severity } from '../../contract'
import { alertHref, screenHref } from '../../contract/plain'
import { groupBy } from '../../core/groupBy'
import type { TimeSpan } from '../../core/time/timeSpan'
import { endExplanationOf } from '../../format/endReasons'
import { ruleTitle } from '../../format/ruleTitle'
import { bySeverity, highestSeverity } from '../../format/severity'
import { formatSpan, plural } from '../../format/units'
import type { AcknowledgeableAlert } from '../../store'
import { notListedBefore } from '../incidents/incidents'
import { type Happening, maxSpans, rangeAround, type Source, type SummaryScope } from './happening'

export interface FiredAlert extends AcknowledgeableAlert {
  readonly isSilenced: boolean
}

const maxAlerts = 3_000

/** Reads the alerts of all clusters that fired in the range. Those that still fire have a limit of their own. */
export async function readFiredAlerts(
  scope: SummaryScope,
  during: TimeSpan,
  clusterId?: number,
): Promise<FiredAlert[]> {
  const page = { limit: maxAlerts, after: null, withoutQuotes: true }
  const filter = { during, ...(clusterId !== undefined && { clusterId }) }
  const [firing, ended] = await Promise.all([
    scope.reader.alerts({ ...filter, phases: ['firing'] }, page),
    scope.reader.alerts({ ...filter, phases: ['resolved'] }, page),
  ])
  for (const oldest of [firing[maxAlerts - 1], ended[maxAlerts - 1]])
    if (oldest !== undefined) notListedBefore(scope, 'Alerts', new Date(oldest.activeMs).toISOString())
  const silenced = await scope.silenced(firing)
  return [...firing, ...ended]
    .filter(({ supersededBy }) => supersededBy === null)
    .map((alert) => ({ ...alert, isSilenced: silenced.has(alert.id) }))
}

const startOf = ({ startsMs, activeMs }: FiredAlert) => startsMs ?? activeMs
const isFiring = ({ phase }: FiredAlert) => phase === 'firing'
const needsSomeone = (alert: FiredAlert) => isFiring(alert) && !alert.isSilenced && alert.severity !== 'info'

/** Adds each alert to the latest event that covers it. The other alerts get one event for each rule. */
export function withAlerts(source: Source, events: readonly Happening[], alerts: readonly FiredAlert[]): Happening[] {
  const latestFirst = events.toSorted((a, b) => (b.fromMs ?? 0) - (a.fromMs ?? 0))
  const byEvent = groupBy(alerts, (alert) => latestFirst.find(({ covers }) => covers?.(alert)))
  const byRule = groupBy(byEvent.get(undefined) ?? [], ({ ruleId }) => ruleId)
  return [
    ...events.map((event) => joined(event, byEvent.get(event) ?? [])),
    ...[...byRule.values()].flatMap((own) => ruleEvent(source, own)),
  ]
}

function joined(event: Happening, alerts: readonly FiredAlert[]): Happening {
  // The alert of an incident says nothing that its row does not, unless its subject has not been seen to work again.
  const others = alerts.filter((alert) => alert.labels.incident === undefined || (!event.isOpen && isFiring(alert)))
  if (others.length === 0) return event
  const severity: Severity = highestSeverity([event, ...others]) ?? event.severity
  const rules = [...groupBy(others.toSorted(bySeverity), ({ rule }) => rule)]
  return {
    ...event,
    severity: event.leadsAlerts ? event.severity : severity,
    ...(others.some(({ labels }) => labels.incident !== undefined) && { outcome: 'Not yet seen to recover' }),
    isOpen: event.isOpen || (!event.leadsAlerts && others.some(needsSomeone)),
    alerts: rules.map(([rule, own]) => ({ rule, isFiring: own.some(isFiring) })),
  }
}

function ruleEvent({ scope, cluster, withValues }: Source, alerts: readonly FiredAlert[]): Happening | [] {
  const [lead] = alerts.toSorted(
    (a, b) =>
      Number(needsSomeone(b)) - Number(needsSomeone(a)) ||
      Number(isFiring(b)) - Number(isFiring(a)) ||
      bySeverity(a, b) ||
      startOf(b) - startOf(a),
  )
  if (lead === undefined) return []
  // A rule that fires now is shown since then, and not since an earlier alert.
  const shown = isFiring(lead) ? alerts.filter(isFiring) : alerts
  const fromMs = Math.min(...shown.map(startOf))
  const toMs = isFiring(lead) ? null : Math.max(...alerts.map(({ endsMs }) => endsMs ?? 0))
  const length = formatSpan(Math.max(0, (toMs ?? scope.nowMs) - fromMs))
  const unseen = alerts.map(endExplanationOf).find(Boolean)
  const firing = lead.isSilenced ? 'Silenced, firing' : lead.acknowledged ? 'Acknowledged, firing' : 'Firing'
  const ended = unseen ? `Closed: ${unseen}` : alerts.length === 1 && !lead.change ? `Over after ${length}` : 'Over'
  const range = rangeAround(Math.min(...alerts.map(startOf)), toMs, scope.nowMs)
  return {
    kind: 'alert',
    cluster: cluster.name,
    fromMs,
    toMs,
    severity: isFiring(lead) ? lead.severity : (highestSeverity(alerts) ?? lead.severity),
    isOpen: needsSomeone(lead),
    spans: alerts.slice(0, maxSpans).map((alert) => ({ fromMs: startOf(alert), toMs: alert.endsMs })),
    title: `${ruleTitle(lead.rule)}${alerts.length === 1 ? '' : `, ${plural(alerts.length, 'alert')}`}`,
    outcome: isFiring(lead) ? `${firing} for ${length}` : ended,
    href:
      alerts.length === 1
        ? alertHref({ cluster: cluster.name, id: lead.id })
        : screenHref(cluster.name, 'alerts/history', { ...range, rule: lead.rule }),
    async describe() {
      const { summary } = (withValues && (await scope.reader.alert(lead.id))) || lead
      const prefix = `${cluster.name}: `
      return { detail: summary.startsWith(prefix) ? summary.slice(prefix.length) : summary }
    },
  }
}
