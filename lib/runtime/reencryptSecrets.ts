import { openSecrets, type SecretKeys, sealSecrets } from '../alerts/notify/channels/sealedSecrets'
import type { Log } from '../core/log'
import type { ServerStores } from '../store'

/**
 * Re-encrypts stored secrets with the first key at startup, so that old keys can be removed. A secret that no key
 * decrypts is left unchanged, so restoring its key recovers it.
 */
export async function reencryptSecrets(stores: ServerStores, keys: SecretKeys, log: Log): Promise<void> {
  const [first, ...others] = keys
  const channels = await stores.reader.channels()
  const old = channels.filter(({ id, sealed }) => openSecrets([first], id, sealed) === null)
  const unreadable = old.filter(({ id, sealed }) => openSecrets(others, id, sealed) === null)
  if (unreadable.length > 0) {
    const names = unreadable.map(({ name }) => JSON.stringify(name)).join(', ')
    log(
      `The secrets of ${names} were encrypted with a different key. Add that key to ETCDSCOPE_SECRET_KEY, or ` +
        'enter the secrets again.',
      'error',
    )
  }
  if (old.length === unreadable.length) return
  const { operator } = await stores.openForWeb()
  for (const { id, sealed } of old) {
    const secrets = openSecrets(others, id, sealed)
    if (secrets !== null) await operator.resealChannel(id, { from: sealed, to: sealSecrets(keys, id, secrets) })
  }
  log('Channel secrets were re-encrypted with the first key. Earlier backups still need the old key.')
}
