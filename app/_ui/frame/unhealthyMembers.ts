import type { Cluster } from '@/lib/contract'

/** Counts the members that are known to be down or degraded. If no member responds, the fault may be on our side. */
export function unhealthyMembers(clusters: readonly Cluster[]): { count: number; tone: 'warn' | 'critical' } {
  const observed = clusters.filter(
    ({ state, quorum }) => state !== 'archived' && state !== 'stopped' && quorum.responding + quorum.healthy > 0,
  )
  const countOf = ({ quorum, degraded = [] }: Cluster) =>
    quorum.voters - quorum.healthy - quorum.unknown + degraded.length
  return {
    count: observed.reduce((sum, cluster) => sum + countOf(cluster), 0),
    tone: observed.some(({ quorum }) => quorum.state === 'lost') ? 'critical' : 'warn',
  }
}
