import type { ClusterRow, StoreReader } from '../store/store'

/** Returns the time of a point, or that of an earlier write which the derivation has not reached yet. */
export async function derivedUntil(
  reader: StoreReader,
  cluster: ClusterRow,
  { epoch, revision, atMs }: { readonly epoch: number; readonly revision: bigint; readonly atMs: number },
): Promise<number> {
  const derivedThrough = (await reader.derivedThrough(cluster, epoch)) ?? 0n
  if (derivedThrough >= revision) return atMs
  return Math.min(atMs, (await reader.timeOf(cluster, epoch, derivedThrough + 1n)) ?? 0)
}
