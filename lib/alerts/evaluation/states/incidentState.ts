import type { Incident } from '@/lib/contract'
import { findIncidents } from '@/lib/incidents/findIncidents'
import { recurrenceMs } from '@/lib/incidents/groupIncidents'
import { sustainedMs } from '@/lib/incidents/timeline/episodes'
import type { ClusterRef } from '@/lib/store'
import type { RecordedState } from './state'

const levels = { info: 0, warning: 1, critical: 2 } as const
const maxIncidents = 500
/** In live mode, incidents are cached this long, because rules are evaluated more often than new samples arrive. */
const freshForMs = 5_000

const latest = new WeakMap<ClusterRef, { atMs: number; incidents: readonly Incident[] }>()

/**
 * Returns when the live rules last searched for incidents, or 0 if they never did or found an open one. If this time is
 * recent, the overview of all clusters skips its own search.
 */
export function incidentFreeAtMs(cluster: ClusterRef): number {
  const known = latest.get(cluster)
  return known?.incidents.every(({ to }) => to !== null) ? Math.round(known.atMs) : 0
}

/**
 * The severity of each open incident. Each incident should notify only once. Its ID is therefore the only label, so
 * that a revised cause starts no new alert. An ended incident also stays in the result for as long as it could reopen.
 */
export const incidentSeverity: RecordedState = {
  kind: 'record',
  changesWhenQuiet: true,
  metrics: () => ({}),
  async read(reader, cluster, { fromMs, toMs, isNow = false }) {
    const known = isNow ? latest.get(cluster) : undefined
    const isFresh = known !== undefined && Math.abs(fromMs - known.atMs) < freshForMs
    const nowMs = isNow ? fromMs : toMs
    const incidents = isFresh
      ? known.incidents
      : await findIncidents({ reader, nowMs }, cluster, { fromMs: fromMs - recurrenceMs, toMs: nowMs }, maxIncidents)
    if (isNow && !isFresh) latest.set(cluster, { atMs: fromMs, incidents })
    return (view) =>
      incidents
        // In a backtest, delay each incident by `sustainedMs`, because live alerting would not have detected it sooner.
        .filter(({ from }) => isNow || Date.parse(from) + sustainedMs <= view.nowMs)
        .filter(({ to }) => to === null || view.nowMs < Date.parse(to) + recurrenceMs)
        .map(({ id, severity, title, causes }) => ({
          labels: { incident: id },
          value: levels[severity],
          details: { cause: causes[0]?.kind ?? 'unknown', title },
        }))
  },
}
