import type { NamedRedaction } from '../config/clusters/redactSettings'
import { keyForDatabase } from '../kubernetes/redact/fingerprintKey'
import type { ClusterRef, StoreReader } from '../store'
import { createMasker, type Masker } from './masker'
import { redactionForReading } from './recordedRedaction'

/** A function is called for every read, and returns a new array after a reload. */
export type ConfiguredClusters = readonly NamedRedaction[] | (() => readonly NamedRedaction[])

export interface CurrentMaskers {
  maskerOf(cluster: ClusterRef): Promise<Masker>
  /** How many configurations `maskerOf` has seen. */
  reloads(): number
}

/** Keeps one masker per cluster until the configuration changes. `reader` must return the values as stored. */
export function currentMaskers(
  reader: StoreReader,
  configured: ConfiguredClusters,
  fingerprintKey: Uint8Array,
): CurrentMaskers {
  /** Holds promises, because a page of alerts asks for the same masker a thousand times at once. */
  const maskers = new Map<string, Promise<Masker>>()
  let used: readonly NamedRedaction[] | null = null
  let reloads = 0
  return {
    reloads: () => reloads,
    maskerOf(cluster) {
      const clusters = typeof configured === 'function' ? configured() : configured
      if (clusters !== used) {
        maskers.clear()
        reloads++
      }
      used = clusters
      // After a rename or a deletion, the same name can belong to another cluster.
      const key = `${cluster.id} ${cluster.name}`
      const known = maskers.get(key)
      if (known !== undefined) return known
      const masker = Promise.all([
        redactionForReading(reader, clusters, cluster.name),
        reader.firstFingerprintKey(),
        reader.sealingSinceMs(cluster),
      ]).then(([redaction, first, sinceMs]) =>
        createMasker(reader, cluster, redaction, keyForDatabase(fingerprintKey, first), sinceMs),
      )
      maskers.set(key, masker)
      masker.catch(() => maskers.delete(key))
      return masker
    },
  }
}
