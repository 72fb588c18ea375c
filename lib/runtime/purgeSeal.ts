import { AppError } from '../core/errors'
import type { Masker } from '../redaction/masker'
import type { ClusterRef, PurgeCandidate, PurgedFields, StoreReader } from '../store'
import { createSeals, sealKeyId } from '../store/value/seal'

const missingKeyMessage =
  'The purge stopped, because it needs the secret key of the collector to keep sealed credentials. Use its data directory, or set ETCDSCOPE_SECRET_KEY.'

/**
 * Completes what a purge stores for a change. A guess in a value from an earlier release is sealed, and a seal loses
 * whatever a rule now names. The masker has described the change, but knows nothing of seals.
 */
export async function createSealPurge(
  reader: StoreReader,
  cluster: ClusterRef,
  masker: Masker,
  { secretKeys: given, apply }: { readonly secretKeys: readonly Uint8Array[]; readonly apply: boolean },
) {
  // What is sealed under another key would be lost to the server.
  const usedId = await reader.lastSealKey()
  const used = given.find((key) => usedId === null || sealKeyId(key) === usedId)
  const secretKeys = used === undefined ? [] : [used, ...given]
  const seals = createSeals(secretKeys, cluster.id)
  return async (change: PurgeCandidate, fields: PurgedFields | null): Promise<PurgedFields | null> => {
    const { key, value: stored, fingerprint } = change
    if (stored === null) return fields
    const isRewritten = fields !== null && (fields.value === null || Buffer.compare(fields.value, stored) !== 0)
    if (!isRewritten && (fingerprint === null || !masker.namesPlaceholder(key, stored))) return fields
    const seal = fingerprint === null ? null : await reader.sealOf(cluster, change)
    // A seal without its key cannot be edited, so it is deleted.
    const source = (seal && seals.open(stored, seal)) ?? stored
    const { value, original } = masker.split(key, source, seal && stored)
    const isSame = seal === null || (original !== null && source !== stored && Buffer.compare(original, source) === 0)
    if (!isRewritten && isSame) return fields
    if (apply && secretKeys.length === 0 && value !== null && (seal ?? original) !== null)
      throw new AppError('BAD_SETTING', missingKeyMessage)
    const { summary, marks, holders } = change
    const next = fields ?? { fingerprint, summary, marks, holders }
    return { ...next, value, seal: (apply && value && original && seals.seal(value, original)) || null }
  }
}
