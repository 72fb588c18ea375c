import { byteText } from '../../core/text/byteText'
import type { ClusterRef } from './identity'

export interface NamedKey {
  readonly key: Uint8Array
  readonly resource: string | null
  readonly name: string | null
}

export const idOfName = ({ key, resource, name }: NamedKey): string => JSON.stringify([byteText(key), resource, name])

/** Selects the keys that belong to one of these resources or start with one of these prefixes. */
export interface KeySelection {
  readonly resources: readonly string[]
  readonly prefixes: readonly Uint8Array[]
}

export interface StoredValues {
  /** The number of live keys. */
  readonly keys: number
  /** The number of keys with a stored version, including deleted keys. */
  readonly recordedKeys: number
  /** A few of those keys. It prefers keys that are partly redacted now, but have an unredacted version. */
  readonly examples: readonly Uint8Array[]
  /** The number of versions whose value is fully or partly stored, including those of deleted keys. */
  readonly versions: number
  /** Whether counting stopped at its limit. */
  readonly more: boolean
}

/** Counts the stored values that a redaction rule applies to. */
export interface RedactionReader {
  /** The hash by which `noteFingerprintKey` knows the database's first key. Null if nothing has been recorded. */
  firstFingerprintKey(): Promise<number | null>
  resourcesOf(cluster: ClusterRef): Promise<string[]>
  /** The current and former names of application keys, unless the key ends with its name. */
  storedNames(cluster: ClusterRef, notResources: readonly string[]): Promise<NamedKey[]>
  /** Counts in short batches, up to 50,000 keys or 500,000 versions. */
  storedValues(cluster: ClusterRef, selection: KeySelection, signal?: AbortSignal): Promise<StoredValues>
}
