import { topicOf } from '../alerts/rules/topicOf'
import type { Alert, AnswerOf, Incident, InputOf, TriageItem } from '../contract'
import { alertHref, alertsHref, incidentHref } from '../contract/plain'
import { groupBy } from '../core/groupBy'
import { withAsOf } from '../format/heldAlert'
import { ruleTitle } from '../format/ruleTitle'
import { bySeverity, countedAlerts, unsuppressed } from '../format/severity'
import { plural } from '../format/units'
import type { Scope } from '../history/common/scope'
import { loadEffectiveRules } from './alerts/alertRules'
import { alerts } from './alerts/alerts'

export const firingAlerts = (scope: Scope, cluster: string, rule?: string) =>
  alerts(scope, { cluster, rule, state: 'firing', notices: 'false', limit: 1000 } as InputOf<'alerts'>)

/** The name of the rule for leader changes calls them unexplained, even if an incident has their likely cause. */
const explainingIncident = ({ leaderChangeTerm }: Alert, incidents: readonly Incident[]) =>
  incidents.find(
    ({ leaderChanges, causes }) =>
      causes[0]?.kind !== 'unknown' && leaderChanges.some(({ term }) => term === leaderChangeTerm),
  )

function alertText(alert: Alert, incidents: readonly Incident[]): string {
  const incident = explainingIncident(alert, incidents)
  return incident ? `${alert.rule} (incident: ${incident.title})` : alert.rule
}

/** Returns one item for each firing rule about etcd or its recording. A silence stops messages, but not the problem. */
export async function etcdAlertItems(
  scope: Scope,
  cluster: string,
  newest: AnswerOf<'alerts'>,
  incidents: readonly Incident[],
): Promise<TriageItem[]> {
  if (newest.items.length === 0) return []
  const rules = (await loadEffectiveRules(scope)).filter(({ rule }) => topicOf(rule.measure) !== 'keys')
  const names = [...new Set(rules.map(({ rule }) => rule.name))]
  // Alerts about workloads can fill the page, and must not displace an older alert about etcd.
  const pages =
    newest.nextCursor === null ? [newest] : await Promise.all(names.map((name) => firingAlerts(scope, cluster, name)))
  const firing = pages.flatMap(({ items }) => items)
  const hasOpenIncident = incidents.some(({ to }) => to === null)
  return rules.flatMap(({ id, rule: { measure } }) => {
    const [worst, ...others] = firing.filter((one) => one.ruleId === id && one.supersededBy === null).sort(bySeverity)
    const repeatsIncident = hasOpenIncident && measure.kind === 'state' && measure.state === 'incident-severity'
    if (worst === undefined || repeatsIncident) return []
    const incident = explainingIncident(worst, incidents)
    const isSilenced = unsuppressed([worst, ...others]).length === 0
    const note = isSilenced ? ' (silenced)' : ''
    return {
      id: `alert ${id}`,
      type: 'alert',
      severity: isSilenced ? 'info' : worst.severity,
      since: worst.startsAt,
      title: `${ruleTitle(worst.rule)}${note}`,
      subject: {
        text: `${worst.rule}${note}`,
        href: others.length === 0 ? alertHref(worst) : alertsHref(worst.cluster, 'firing'),
      },
      symptom: `${withAsOf(worst.summary.replace(`${worst.cluster}: `, ''), worst, scope.nowMs)}${others.length === 0 ? '' : `, and ${plural(others.length, 'other alert')}`}`,
      cause: null,
      related: incident ? [{ text: incident.title, href: incidentHref(worst.cluster, incident.id) }] : [],
    }
  })
}

/** All firing alerts share one item, because most of them repeat an incident or a problem. */
export function alertItems(
  cluster: string,
  { items, nextCursor }: AnswerOf<'alerts'>,
  incidents: readonly Incident[],
): TriageItem[] {
  const firing = unsuppressed(items).toSorted(bySeverity)
  const [worst] = firing
  if (worst === undefined) return []
  const href = alertsHref(cluster, 'firing')
  const subject = {
    text: `${nextCursor === null ? '' : 'At least '}${plural(countedAlerts(firing).length, 'alert')} firing`,
    href,
  }
  const related = [...groupBy(firing, ({ rule }) => rule)].map(([rule, [first = worst, ...others]]) =>
    others.length === 0
      ? { text: alertText(first, incidents), href: alertHref(first) }
      : { text: `${rule} (${others.length + 1})`, href },
  )
  const since = firing.map(({ startsAt }) => startsAt).sort()[0] ?? worst.startsAt
  return [{ id: 'alerts', type: 'alerts', severity: worst.severity, since, subject, symptom: '', cause: null, related }]
}
