import { openSecrets } from '../alerts/notify/channels/sealedSecrets'
import type { Settings } from '../config/settings'
import { checkOfKey } from '../kubernetes/redact/fingerprintKey'
import { existingFingerprintKey, existingSecretKeys, hasFingerprintKey } from '../runtime/dataFolder'
import { clustersWithSeals } from '../runtime/renewSeals'
import { openReader } from '../store'
import { sealKeyId } from '../store/value/seal'

/** Says what a restored database loses if it is started with the keys that are there now. */
export async function missingKeyNotes(
  settings: Pick<Settings, 'databaseUrl' | 'dataDir' | 'fingerprintKey' | 'secretKeys'>,
): Promise<string[]> {
  const reader = await openReader({ databaseUrl: settings.databaseUrl, waitMs: 0 })
  try {
    const keys = existingSecretKeys(settings)
    const ids = keys.map(sealKeyId)
    const clusters = await clustersWithSeals(reader, (id) => !ids.includes(id))
    const channels = (await reader.channels()).filter(({ id, sealed }) => openSecrets(keys, id, sealed) === null)
    const names = (rows: readonly { name: string }[]) => rows.map(({ name }) => JSON.stringify(name)).join(', ')
    const lost = [
      ...(clusters.length === 0 ? [] : [`no rollback can restore the sealed credentials of ${names(clusters)}`]),
      ...(channels.length === 0 ? [] : [`the secrets of the channels ${names(channels)} must be entered again`]),
    ]
    const first = await reader.firstFingerprintKey()
    const hasFirstKey =
      hasFingerprintKey(settings) &&
      (first === null || first === checkOfKey(existingFingerprintKey(settings, { isRequired: true })))
    const copy = (file: string, variable: string) =>
      `If you have that key, copy ${file} to ${settings.dataDir} or set ${variable} before you start etcdscope.`
    return [
      ...(lost.length === 0
        ? []
        : [`The secret key is missing, so ${lost.join(', and ')}. ${copy('channels.key', 'ETCDSCOPE_SECRET_KEY')}`]),
      ...(hasFirstKey
        ? []
        : [
            'The fingerprint key is missing, so the next write of a Secret or another redacted value cannot be compared ' +
              `with the one before. ${copy('fingerprint.key', 'ETCDSCOPE_FINGERPRINT_KEY')}`,
          ]),
    ]
  } finally {
    await reader.close()
  }
}
