import { type ChannelInput, channelInput, channelTarget, settingsChannelId } from '../../../contract'
import type { ChannelRow, NotifyReader } from '../../../store'
import { joinTarget } from './channelSecrets'
import type { DecryptedChannel } from './decryptedChannel'
import { openSecrets, type SecretKeys } from './sealedSecrets'

/** Loads all channels with their secrets, from the database and from the configuration file. */
export async function loadChannels(
  reader: Pick<NotifyReader, 'channels'>,
  keys: SecretKeys,
  settings: readonly ChannelInput[],
): Promise<DecryptedChannel[]> {
  const stored = (await reader.channels()).map((row) => decryptChannel(row, keys))
  const configured = settings.map((one) => ({ ...one, id: settingsChannelId(one.name), fault: null }))
  return [...stored, ...configured]
}

/** Decrypts a stored channel. On failure, it returns the channel with a `fault`, so that queued messages are kept. */
export function decryptChannel(row: ChannelRow, keys: SecretKeys): DecryptedChannel {
  const document: object = typeof row.document === 'object' && row.document !== null ? row.document : {}
  const shown: unknown = 'target' in document ? document.target : null
  const secrets = openSecrets(keys, row.id, row.sealed)
  const target = joinTarget(typeof shown === 'object' && shown !== null ? shown : {}, secrets ?? {})
  const parsed = channelInput.safeParse({ ...document, target })
  if (parsed.success && secrets !== null) return { ...parsed.data, id: row.id, fault: null }
  return {
    ...(channelInput.safeParse({ ...document, name: row.name, target: placeholderTarget }).data ??
      channelInput.parse({ name: row.name, target: placeholderTarget })),
    // The UI still shows the fields that the user entered.
    target: channelTarget.safeParse(target).data ?? placeholderTarget,
    id: row.id,
    fault: unreadableSecrets,
  }
}

/** The `fault` of a channel that cannot be decrypted. Its secrets are kept, and work again if the key is restored. */
export const unreadableSecrets =
  'The channel secrets were encrypted with another key. Set ETCDSCOPE_SECRET_KEY to that key, or enter the secrets again.'

const placeholderTarget = { kind: 'webhook' as const, url: 'http://unreadable.invalid/' }
