import type { AlertRuleInput } from '../../../contract'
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
  const { firing, startsMs, activeMs, endsMs, comparison, threshold, value, evaluatedMs } = alert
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
