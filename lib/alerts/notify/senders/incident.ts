import { createHash } from 'node:crypto'
import type { Severity } from '@/lib/contract'
import type { DecryptedChannel } from '../channels/decryptedChannel'
import { isUpdate, type Notification } from '../notification'

/**
 * A request to PagerDuty or Opsgenie. A group's firing alerts form one incident there, with their highest severity. If
 * the severity changes, a new incident replaces the old one. An acknowledged incident would otherwise not page again
 * when the severity rises. A correction addresses only the incident that is open.
 */
export interface IncidentStep {
  readonly action: 'trigger' | 'update' | 'acknowledge' | 'resolve'
  readonly severity: Severity
  /** The deduplication key of a group and severity. It has at most 50 characters. */
  readonly key: string
}

export const opensIncidents = ({ kind }: DecryptedChannel['target']) => kind === 'pagerduty' || kind === 'opsgenie'

const severities = ['critical', 'warning', 'info'] as const

/** Lists the requests in sending order. A new incident opens before the old one is resolved, to leave no gap. */
export function incidentSteps(notification: Notification): IncidentStep[] {
  const { reason, groupKey, pagerKeys, relapses = 0, skippedRelapses = [] } = notification
  const step = (action: IncidentStep['action'], severity: Severity, relapse = relapses) => ({
    action,
    severity,
    key: pagerKeys?.[severity] ?? keyOf(groupKey, severity, relapse),
  })
  const beforeRelapse = [...new Set([relapses - 1, ...skippedRelapses])]
    .filter((relapse) => relapse >= 0 && relapse !== relapses)
    .flatMap((relapse) => [step('resolve', 'critical', relapse), step('resolve', 'warning', relapse)])
  const highest = highestFiringSeverity(notification)
  if (highest === null) return [...severities.map((severity) => step('resolve', severity)), ...beforeRelapse]
  if (reason === 'acknowledged') return [step('acknowledge', highest)]
  if (reason === 'updated') return [step('update', highest)]
  // The critical incident of a pager stays open for what is left of it, so there is no other one to resolve.
  if (isUpdate(notification) && highest === 'critical') return [step('update', highest)]
  const others = severities.filter((severity) => severity !== highest)
  return [step('trigger', highest), ...others.map((severity) => step('resolve', severity)), ...beforeRelapse]
}

/** Returns the highest severity that is firing at the receiver, including muted alerts, or null if none is. */
function highestFiringSeverity({ stillFiring, firingSeverities, alerts }: Notification): Severity | null {
  if (!stillFiring) return null
  const included = alerts.filter((alert) => alert.firing).map((alert) => alert.severity)
  const known = [...firingSeverities, ...included]
  return severities.find((severity) => known.includes(severity)) ?? 'info'
}

export const pagerKeysOf = (groupKey: string) =>
  Object.fromEntries(severities.map((severity) => [severity, keyOf(groupKey, severity, 0)]))

function keyOf(groupKey: string, severity: Severity, relapse: number): string {
  // The critical key has no severity suffix, for compatibility with incidents that earlier versions opened.
  const first = severity === 'critical' ? groupKey : `${groupKey}\n${severity}`
  const identity = relapse === 0 || severity === 'info' ? first : `${groupKey}\n${severity}\n${relapse}`
  return `etcdscope-${createHash('sha256').update(identity).digest('hex').slice(0, 40)}`
}
