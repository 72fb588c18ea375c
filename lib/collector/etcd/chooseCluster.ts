/** An etcd cluster that served a linearizable read at one of the known endpoints, so it has a quorum. */
export interface ClusterCandidate {
  readonly clusterId: string
  /** The number of configured endpoints that belong to it. */
  readonly endpoints: number
  /** The number of voting members. It is 0 when unknown, for example behind a gRPC proxy. */
  readonly voters: number
  /** True if the candidate contains recorded data, and so was restored from a backup of the recorded cluster. */
  readonly isRestored: boolean
}

/** The recorded cluster as it was last known. `endpoints` counts all configured endpoints. */
type Recorded = Pick<ClusterCandidate, 'endpoints' | 'voters'> & { readonly clusterId: string | null }

/**
 * Returns the ID of the cluster to record. Switching to another ID starts a new epoch. The rules therefore avoid
 * switching to a single member that has formed its own cluster by mistake (ADR 0011).
 */
export function chooseCluster(recorded: Recorded, candidates: readonly ClusterCandidate[]): string | null {
  const current = candidates.find(({ clusterId }) => clusterId === recorded.clusterId)
  const replaces = ({ endpoints, voters, isRestored }: ClusterCandidate): boolean => {
    if (recorded.clusterId === null) return true
    const hasMostEndpoints = endpoints * 2 > recorded.endpoints
    // Both clusters are up. Switch only if the candidate has most endpoints and more voters. In that case, the recorded
    // cluster is a stray member that was chosen only because nothing else was up at the first connection.
    if (current !== undefined) return hasMostEndpoints && current.endpoints > 0 && voters > current.voters
    if (isRestored) return true
    if (recorded.voters > 0 && voters > 0) return voters * 2 > recorded.voters
    return hasMostEndpoints || voters * 2 > recorded.endpoints
  }
  const others = candidates.filter((candidate) => candidate !== current)
  others.sort((a, b) => b.endpoints - a.endpoints || b.voters - a.voters)
  return others.find(replaces)?.clusterId ?? recorded.clusterId
}
