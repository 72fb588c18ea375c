import type { SampleInput } from '../../../store'

/** The metrics that indicate failures: member liveness, alarms, data consistency and quorum. */
const healthMetrics: ReadonlySet<string> = new Set([
  'up',
  'etcdscope_alarm',
  'etcdscope_hash_agrees',
  'etcdscope_failures_tolerated',
  'etcdscope_has_quorum',
  'etcdscope_members_unhealthy',
  'etcdscope_member_voting',
  'etcdscope_foreign_endpoint',
])

/**
 * Returns a function that reports whether the health samples changed since its last call. Polls are more frequent than
 * scrapes, so a failure or recovery is stored with the poll that saw it instead of with the next scrape.
 */
export function createHealthChangeDetector(): (samples: readonly SampleInput[]) => boolean {
  let previous: string | null = null
  return (samples) => {
    const current = JSON.stringify(
      samples.flatMap(({ metric, labels, value }) => (healthMetrics.has(metric) ? [[metric, labels, value]] : [])),
    )
    if (current === previous) return false
    previous = current
    return true
  }
}
