import type { ClusterRef } from './identity'

/** Reads what is stored about seals. Nothing here can open one. */
export interface SealReader {
  sealOf(cluster: ClusterRef, change: { epoch: number; revision: bigint; ordinal: number }): Promise<Uint8Array | null>
  /** The IDs of the secret keys that the cluster's seals need. */
  sealKeyIds(cluster: ClusterRef): Promise<number[]>
  /** The ID of the key under which a collector last sealed. Null if none has run. */
  lastSealKey(): Promise<number | null>
  /** Changes before this time can have credentials in clear text that are now recognized. It can be 0 or Infinity. */
  sealingSinceMs(cluster: ClusterRef): Promise<number>
}
