import { type ChannelInput, channelInput, channelTarget, settingsChannelId } from '../../contract'
import type { ChannelRow, NotifyReader } from '../../store'
import { joinTarget } from './channelSecrets'
import type { OpenChannel } from './openChannel'
import { openSecrets, type SecretKeys } from './sealedSecrets'

/** Loads all channels with their secrets, from the database and from the configuration file. */
export async function loadChannels(
  reader: Pick<NotifyReader, 'channels'>,
  keys: SecretKeys,
  settings: readonly ChannelInput[],
): Promise<OpenChannel[]> {
  const ofPeople = (await reader.channels()).map((row) => openRow(row, keys))
  const ofSettings = settings.map((one) => ({ ...one, id: settingsChannelId(one.name), fault: null }))
  return [...ofPeople, ...ofSettings]
}

/**
 * Decrypts a stored channel. If that fails, the channel is kept with an error, so that its queued messages are not
 * lost.
 */
export function openRow(row: ChannelRow, keys: SecretKeys): OpenChannel {
  const written: object = typeof row.document === 'object' && row.document !== null ? row.document : {}
  const shown: unknown = 'target' in written ? written.target : null
  const secrets = openSecrets(keys, row.id, row.sealed)
  const target = joinTarget(typeof shown === 'object' && shown !== null ? shown : {}, secrets ?? {})
  const whole = channelInput.safeParse({ ...written, target })
  if (whole.success && secrets !== null) return { ...whole.data, id: row.id, fault: null }
  return {
    ...(channelInput.safeParse({ ...written, name: row.name, target: unreadable }).data ??
      channelInput.parse({ name: row.name, target: unreadable })),
    // The UI still shows the fields that the user entered.
    target: channelTarget.safeParse(target).data ?? unreadable,
    id: row.id,
    fault: unreadableSecrets,
  }
}

/** No data is lost. The secrets can be decrypted again once the key is restored. */
export const unreadableSecrets =
  'The channel secrets were encrypted with another key. Set ETCDSCOPE_SECRET_KEY to that key, or enter the secrets again.'

const unreadable = { kind: 'webhook' as const, url: 'http://unreadable.invalid/' }
