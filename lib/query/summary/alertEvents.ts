import type { Severity } from '../../contract'
import { alertHref, isNotice, screenHref } from '../../contract/plain'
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

/** Reads the alerts of all clusters that fired in the range. Those that still fire have a limit of their own, and so do notices. */
export async function readFiredAlerts(
  scope: SummaryScope,
  during: TimeSpan,
  clusterId?: number,
): Promise<FiredAlert[]> {
  const page = { limit: maxAlerts, after: null, withoutQuotes: true }
  const filter = { during, ...(clusterId !== undefined && { clusterId }) }
  const [firing, ended, notices] = await Promise.all([
    scope.reader.alerts({ ...filter, phases: ['firing'], isNotice: false }, page),
    scope.reader.alerts({ ...filter, phases: ['resolved'], isNotice: false }, page),
    scope.reader.alerts({ ...filter, phases: ['firing', 'resolved'], isNotice: true }, page),
  ])
  for (const oldest of [firing, ended, notices].flatMap((found) => found[maxAlerts - 1] ?? []))
    notListedBefore(scope, isNotice(oldest) ? 'Notices' : 'Alerts', new Date(oldest.activeMs).toISOString())
  const silenced = await scope.silenced(firing)
  return [...firing, ...ended, ...notices]
    .filter(({ supersededBy }) => supersededBy === null)
    .map((alert) => ({ ...alert, isSilenced: silenced.has(alert.id) }))
}

const startOf = ({ startsMs, activeMs }: FiredAlert) => startsMs ?? activeMs
/** A notice reports a moment, although its alert stays open for the window of its rule. */
const isFiring = (alert: FiredAlert) => alert.phase === 'firing' && !isNotice(alert)
const needsSomeone = (alert: FiredAlert) => isFiring(alert) && !alert.isSilenced && alert.severity !== 'info'

/** Adds each alert to the latest event that covers it. The other alerts get one event for each rule. */
export function withAlerts(source: Source, events: readonly Happening[], alerts: readonly FiredAlert[]): Happening[] {
  const latestFirst = events.toSorted((a, b) => (b.fromMs ?? 0) - (a.fromMs ?? 0))
  const byEvent = groupBy(alerts, (alert) => latestFirst.find(({ covers }) => covers?.(alert)))
  const byRule = groupBy(byEvent.get(undefined) ?? [], (alert) => `${alert.ruleId} ${isNotice(alert)}`)
  return [
    ...events.map((event) => joined(event, byEvent.get(event) ?? [])),
    ...[...byRule.values()].flatMap((own) => (own.some(isNotice) ? noticeEvent : ruleEvent)(source, own)),
  ]
}

function joined(event: Happening, alerts: readonly FiredAlert[]): Happening {
  // The alert of an incident says nothing that its row does not, unless its subject has not been seen to work again.
  const others = alerts.filter((alert) => alert.labels.incident === undefined || (!event.isOpen && isFiring(alert)))
  if (others.length === 0) return event
  const severity: Severity = highestSeverity([event, ...others.filter((alert) => !isNotice(alert))]) ?? event.severity
  const rules = [...groupBy(others.toSorted(bySeverity), ({ rule }) => rule)]
  return {
    ...event,
    severity: event.leadsAlerts ? event.severity : severity,
    ...(others.some(({ labels }) => labels.incident !== undefined) && { outcome: 'Not yet seen to recover' }),
    isOpen: event.isOpen || (!event.leadsAlerts && others.some(needsSomeone)),
    alerts: rules.map(([rule, own]) => ({ rule, isFiring: own.some(isFiring) })),
  }
}

/** The notices of one rule are routine, whatever their severity, and do not count as an alert. */
function noticeEvent(source: Source, notices: readonly FiredAlert[]): Happening | [] {
  const { scope, cluster } = source
  const [newest] = notices.toSorted((a, b) => startOf(b) - startOf(a))
  if (newest === undefined) return []
  const [fromMs, toMs] = [Math.min(...notices.map(startOf)), startOf(newest)]
  return {
    kind: 'alert',
    cluster: cluster.name,
    fromMs,
    toMs,
    severity: 'info',
    isOpen: false,
    count: 0,
    title: ruleTitle(newest.rule),
    outcome: 'Notice',
    href: screenHref(cluster.name, 'alerts/history', { ...rangeAround(fromMs, toMs, scope.nowMs), rule: newest.rule }),
    describe: async () => ({ detail: `${notices.length === 1 ? '' : 'Latest: '}${await detailOf(source, newest)}` }),
  }
}

function ruleEvent(source: Source, alerts: readonly FiredAlert[]): Happening | [] {
  const { scope, cluster } = source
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
  const ended = unseen ? `Closed: ${unseen}` : alerts.length === 1 ? `Over after ${length}` : 'Over'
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
    describe: async () => ({ detail: await detailOf(source, lead) }),
  }
}

async function detailOf({ scope, cluster, withValues }: Source, alert: FiredAlert): Promise<string> {
  const { summary } = (withValues && (await scope.reader.alert(alert.id))) || alert
  const prefix = `${cluster.name}: `
  return summary.startsWith(prefix) ? summary.slice(prefix.length) : summary
}
