import type { ClusterRef, LeaderChangeInput, StoreReader } from '../../store/store'
import { Analyzer } from '../analyzer'
import { readElection } from './election'
import { type ElectionCause, rankElection } from './rankElection'

/** A notification follows a leader change within seconds, when the stored causes can lack the latest evidence. */
const freshMs = 20_000

/** Returns the ranked causes of a leader change. They are computed here only until the recorder has stored them. */
export async function causesOf(
  reader: StoreReader,
  cluster: ClusterRef,
  change: LeaderChangeInput,
  nowMs: number,
  analyzer = new Analyzer(reader, cluster),
): Promise<readonly ElectionCause[]> {
  const [stored] = await reader.analysisResults(cluster, 'election', { fromMs: change.atMs, toMs: change.atMs }, 1)
  if (stored?.kind === 'election' && nowMs - change.atMs > freshMs) return stored.document
  return rankElection(await readElection({ reader, nowMs }, cluster, change, analyzer))
}
