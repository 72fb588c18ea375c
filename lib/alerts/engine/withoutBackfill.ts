import { clusterSnapshot } from '../../contract'
import type { ClusterRef, StoreReader } from '../../store'

/**
 * Hides the history that was backfilled from Prometheus, so that live rules do not notify about events from before
 * etcdscope was installed. Backtests use the complete history.
 */
export function withoutBackfill(reader: StoreReader, usesPrometheus: (cluster: string) => boolean): StoreReader {
  const known = new Map<number, number>()
  async function firstMsOf({ id, name }: ClusterRef): Promise<number> {
    if (!known.has(id) && usesPrometheus(name)) {
      const document = (await reader.cluster(name))?.snapshot?.document
      const since = clusterSnapshot.safeParse(document).data?.prometheus?.recordedSince
      if (since !== undefined) known.set(id, Date.parse(since))
    }
    return known.get(id) ?? Number.NEGATIVE_INFINITY
  }
  const limited: Pick<StoreReader, 'samples' | 'memberStates' | 'leaderChanges' | 'incidents'> = {
    incidents: async (cluster, { fromMs, toMs }, limit) =>
      reader.incidents(cluster, { fromMs: Math.max(fromMs, await firstMsOf(cluster)), toMs }, limit),
    async samples(cluster, query, signal) {
      const afterMs = Math.max(query.afterMs, (await firstMsOf(cluster)) - 1)
      return reader.samples(cluster, { ...query, afterMs }, signal)
    },
    memberStates: async (cluster, fromMs, toMs) =>
      reader.memberStates(cluster, Math.max(fromMs, await firstMsOf(cluster)), toMs),
    leaderChanges: async (cluster, fromMs, toMs) =>
      reader.leaderChanges(cluster, Math.max(fromMs, await firstMsOf(cluster)), toMs),
  }
  // Inherit from `reader` instead of spreading it, because a spread would lose the methods on its prototype.
  return Object.assign(Object.create(reader), limited)
}
