import { keyPrefixes } from '../../kubernetes/decode/parseKey'
import type { ClusterRow, RevisionAt, StoreReader } from '../../store/store'
import { kubernetesPrefixesOf } from '../common/kubernetesPrefixes'
import { snapshotOf } from '../common/recordedSnapshot'
import type { Scope } from '../common/scope'
import { createWriters, type Writers } from './writers'

/** What the objects of one search for drift share. All of them are judged at its revision. */
export interface DriftScope extends RevisionAt {
  readonly reader: StoreReader
  readonly cluster: ClusterRow
  readonly nowMs: number
  readonly roots: readonly string[]
  readonly writers: Writers
  /** Retention has removed edits up to this revision. It is 0 if all are kept. */
  readonly expiredThrough: bigint
  /** Shares a read among the objects of one release or application. */
  once<T>(id: string, read: () => Promise<T>): Promise<T>
}

export async function driftScopeOf(scope: Scope, cluster: ClusterRow, { epoch, revision }: RevisionAt) {
  const { reader, nowMs } = scope
  const horizons = await reader.horizons(cluster)
  const reads = new Map<string, Promise<unknown>>()
  return {
    reader,
    cluster,
    nowMs,
    epoch,
    revision,
    roots: keyPrefixes(kubernetesPrefixesOf(scope, cluster)),
    writers: createWriters(snapshotOf(cluster, nowMs)?.document ?? {}),
    expiredThrough: horizons.find((one) => one.epoch === epoch && one.class === 'configuration')?.revision ?? 0n,
    once<T>(id: string, read: () => Promise<T>) {
      // The cast is safe, because an ID always stands for the same read.
      const result = (reads.get(id) as Promise<T> | undefined) ?? read()
      reads.set(id, result)
      return result
    },
  } satisfies DriftScope
}
