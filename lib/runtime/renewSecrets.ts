import { openSecrets, type SecretKeys, sealSecrets } from '../alerts/notify/sealedSecrets'
import type { Log } from '../core/log'
import type { ServerStores } from '../store'

/**
 * Encrypts what is stored with the first key, at each start, so that an old key can go after it. What no key opens is
 * left as it is: it opens again once its key is back.
 */
export async function renewSecrets(stores: ServerStores, keys: SecretKeys, log: Log): Promise<void> {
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
