import type { SampleInput } from '../store'
import type { CollectorView } from './collectorStatus'
import { gauge } from './members/metrics/scrape'

/** Converts the recording status to samples, so that rules can query it for any past time. */
export function recordingSamples({ state, lagMs }: CollectorView): SampleInput[] {
  const reachable = gauge('etcdscope_source_reachable', state === 'live' || state === 'backfilling')
  return lagMs === null ? [reachable] : [reachable, gauge('etcdscope_recording_lag_seconds', lagMs / 1000)]
}
