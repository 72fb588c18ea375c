import type { AlertRuleInput, Incident } from '../../../contract'
import { faultIdsOf } from '../../../format/incidentFaults'
import { incidentOf } from '../../../incidents/findIncidents'
import { asOfNow } from '../../../incidents/present'
import type { ClusterRef, StoreReader } from '../../../store'
import { windowMsOf } from '../../rules/ruleWindow'
import { countsLeaderChanges } from '../incidents/explains'
import type { NotifiedAlert } from '../notification'

export type EventTimes = Pick<NotifiedAlert, 'event' | 'activeMs'>

/** Finds when the event behind an alert began and ended. The result is empty if only the alert's own times are known. */
export async function eventTimes(
  reader: StoreReader,
  cluster: ClusterRef,
  alert: NotifiedAlert,
  measure: AlertRuleInput['measure'] | undefined,
): Promise<EventTimes> {
  const { labels, firing, severity, startsMs, activeMs, endsMs, comparison, threshold, value, evaluatedMs } = alert
  if (labels.incident !== undefined) {
    const found = await reader.incident(cluster, labels.incident)
    if (found === null) return {}
    const incident = incidentOf(found.record)
    // A resolution repeats the title that the channel knows, whose cause need no longer be the first.
    const toldMs = severity === 'critical' ? undefined : alert.event?.fromMs
    const fromMs = toldMs ?? Date.parse(startOfAlert(asOfNow(incident), { firing, severity }))
    const end = incident.to ?? incident.quietSince
    return { event: { fromMs, toMs: end === undefined ? null : Date.parse(end) } }
  }
  if (measure?.kind !== 'state' || activeMs === undefined || !comparison.startsWith('>')) return {}
  // These states measure how long a problem has lasted, so it is older than the alert by at least the threshold.
  if (measure.state.endsWith('-seconds')) {
    const measured = value === null || evaluatedMs === undefined ? [] : [evaluatedMs - value * 1_000]
    return { activeMs: Math.min(activeMs - threshold * 1_000, ...measured) }
  }
  if (!countsLeaderChanges(measure)) return {}
  const changes = await reader.leaderChanges(cluster, activeMs - windowMsOf(measure), endsMs ?? startsMs)
  const counted = changes.filter(({ planned }) => !planned || measure.state === 'leader-changes')
  const times = counted.map(({ atMs }) => atMs)
  // A change that was not observed has no time to state.
  if (times.length === 0 || counted[0]?.earliestMs !== undefined) return {}
  return { event: { fromMs: Math.min(...times), toMs: firing ? null : Math.max(...times) } }
}

/** A message is dated by the fault that its title names, which can have begun long after the incident's first one. */
export function startOfAlert(
  { from, faults = [], causes = [] }: Pick<Incident, 'from' | 'faults'> & Partial<Pick<Incident, 'causes'>>,
  { firing, severity }: Pick<NotifiedAlert, 'firing' | 'severity'>,
): string {
  if (severity === 'critical') {
    const blocking = faults.find(({ kind, to }) => to === null && (kind === 'quorum' || kind === 'nospace'))
    return (firing && blocking?.from) || from
  }
  const ids = causes.slice(0, 1).flatMap(faultIdsOf)
  const named = faults.find(({ id }) => ids.includes(id))
  return named && faults.some((other) => other.from < named.from) ? named.from : from
}
