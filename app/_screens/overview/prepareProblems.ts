import type { TriageItem } from '@/lib/contract'

/** Returns the rows that fit above the charts. An incident is twice as tall as another row. */
export function firstRows(open: readonly TriageItem[]): TriageItem[] {
  const hasIncident = open[0]?.type === 'incident'
  // Alerts often repeat an incident or last for weeks, so they must not displace a new failure.
  const spare = open.filter(({ type }) => type === 'alert').slice(hasIncident ? 0 : 1)
  const chosen = [...open.filter((item) => !spare.includes(item)), ...spare].slice(0, hasIncident ? 2 : 3)
  return open.filter((item) => chosen.includes(item))
}

interface Sight {
  /** For example, "2 alerts firing". */
  readonly alerts: string | undefined
  readonly isOutdated: boolean
  /** True if the viewer may not see etcd's incidents and alerts. */
  readonly isLimited: boolean
}

/** What an empty list of problems means. */
export function emptyListText({ alerts, isOutdated, isLimited }: Sight): string {
  if (isOutdated) return 'Unknown, because the recording is interrupted'
  if (alerts !== undefined) return `None found, but ${alerts}`
  return isLimited ? 'None found in your namespaces' : 'No problems found'
}
