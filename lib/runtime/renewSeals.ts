import type { Settings } from '../config/settings'
import type { Clock } from '../core/clock'
import type { Log } from '../core/log'
import { type ClusterRef, openWriter, type StoreReader } from '../store'
import { sealKeyId } from '../store/value/seal'

type Reader = Pick<StoreReader, 'clusters' | 'sealKeyIds'>

/** The clusters that have a seal whose key ID meets the condition. */
export async function clustersWithSeals(reader: Reader, isWanted: (keyId: number) => boolean): Promise<ClusterRef[]> {
  const clusters = await reader.clusters()
  const ids = await Promise.all(clusters.map((cluster) => reader.sealKeyIds(cluster)))
  return clusters.filter((_, at) => ids[at]?.some(isWanted))
}

/** Encrypts all seals with the first key at startup, so that old keys can be removed. A seal without its key stays. */
export async function renewSeals(
  reader: Reader,
  { databaseUrl }: Pick<Settings, 'databaseUrl'>,
  keys: readonly Uint8Array[],
  { clock, log }: { clock: Clock; log: Log },
): Promise<void> {
  const ids = keys.map(sealKeyId)
  const locked = await clustersWithSeals(reader, (id) => !ids.includes(id))
  if (locked.length > 0) {
    const names = locked.map(({ name }) => JSON.stringify(name)).join(', ')
    log(
      `Some credentials in the history of ${names} were sealed with another secret key, so a rollback cannot restore ` +
        'them. If you have that key, add it to ETCDSCOPE_SECRET_KEY.',
      'warn',
    )
  }
  const outdated = await clustersWithSeals(reader, (id) => ids.indexOf(id) > 0)
  if (outdated.length === 0) return
  log('Re-encrypting sealed credentials with the first key …')
  const writer = await openWriter({ databaseUrl, clock, log })
  try {
    for (const cluster of outdated) await writer.renewSeals(cluster, keys)
  } finally {
    await writer.close()
  }
  log('Sealed credentials were re-encrypted with the first key. Earlier backups still need the old key.')
}
