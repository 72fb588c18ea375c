import type { Alert, Severity } from '../contract'
import type { StatusTone } from './statusTone'

export const severitiesDescending: readonly Severity[] = ['critical', 'warning', 'info']

export const severityRank: Readonly<Record<Severity, number>> = { info: 0, warning: 1, critical: 2 }

export const bySeverity = <T extends { readonly severity: Severity }>(a: T, b: T) =>
  severityRank[b.severity] - severityRank[a.severity]

export const severityTone: Readonly<Record<Severity, StatusTone>> = {
  critical: 'critical',
  warning: 'warn',
  info: 'info',
}

/** Returns the alerts that are neither silenced nor inhibited by a more severe alert. */
export function unsuppressed<T extends Pick<Alert, 'silencedBy' | 'supersededBy'>>(firing: readonly T[]): readonly T[] {
  return firing.filter((one) => one.silencedBy === null && one.supersededBy === null)
}

export function highestSeverity(alerts: readonly Pick<Alert, 'severity'>[]): Severity | null {
  return severitiesDescending.find((one) => alerts.some(({ severity }) => severity === one)) ?? null
}

/**
 * Returns the alerts that a count of firing alerts includes. Those of a rule about changes together count as one.
 */
export function countedAlerts(firing: readonly Alert[]): Alert[] {
  return countedGroups(firing).flatMap((group) => group.slice(0, 1))
}

/** Returns the alerts behind each one that `countedAlerts` returns. */
export function countedGroups(firing: readonly Alert[]): Alert[][] {
  const groups = Map.groupBy(unsuppressed(firing), ({ cluster, ruleId, severity, changeId }, at) =>
    changeId === undefined ? at : `${cluster} ${ruleId} ${severity}`,
  )
  return [...groups.values()]
}
