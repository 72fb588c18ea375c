import { type ClusterSettings, sourceOf } from '../config/settings'
import { apiServerScrapeMs } from '../contract'
import type { Overload } from './overload'

/** Allows for a probe of an idle API server, a report of its watches and their commit. */
const marginMs = 30_000
/** Prometheus has its own scrape interval, and is read with a delay. */
const prometheusIntervalMs = 120_000

/** How old the evidence for a part of a cluster can be while everything works. */
export function maxEvidenceAgeMs(
  part: 'keys' | 'members' | 'metrics',
  settings: ClusterSettings,
  overload: Pick<Overload, 'slowdown' | 'pollSlowdown' | 'intervalFactor'>,
): number {
  const isDirect = sourceOf(settings) === 'etcd'
  const pollMs = settings.statusIntervalMs * overload.pollSlowdown() + (settings.responseTimeoutMs ?? 0)
  const intervalsMs = {
    keys: (isDirect ? pollMs : 0) + (settings.commitIntervalMs ?? 0),
    members: isDirect ? pollMs : settings.metricsIntervalMs,
    metrics: Math.max(
      settings.metricsIntervalMs * overload.intervalFactor(),
      isDirect ? 0 : apiServerScrapeMs,
      settings.prometheus ? prometheusIntervalMs : 0,
    ),
  }
  return (overload.slowdown() > 1 ? 2 : 1) * marginMs + 2 * intervalsMs[part]
}
