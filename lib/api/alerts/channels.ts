import { randomUUID } from 'node:crypto'
import { isDeepStrictEqual } from 'node:util'
import { keepSecrets, secretStatus, splitTarget } from '../../alerts/notify/channels/channelSecrets'
import type { DecryptedChannel } from '../../alerts/notify/channels/decryptedChannel'
import { decryptChannel, loadChannels } from '../../alerts/notify/channels/loadChannels'
import { sealSecrets } from '../../alerts/notify/channels/sealedSecrets'
import { policyOf } from '../../alerts/notify/network/addressRules'
import { blockedTarget } from '../../alerts/notify/network/blockedTarget'
import { systemResolve } from '../../alerts/notify/network/checkedTarget'
import { unknownPlaceholder } from '../../alerts/rules/template'
import {
  type Channel,
  type ChannelInput,
  channelPlaceholders,
  channelTarget,
  type InputOf,
  missingField,
  type ResponseOf,
} from '../../contract'
import { AppError, badRequest } from '../../core/errors'
import { timeOf, timeOrNull } from '../../core/time/instant'
import type { WriteScope } from '../../query/common/writeScope'
import { isChannelFailing } from '../../query/service/isChannelFailing'
import type { ChannelHealthRow, ChannelRow, OutboxCount } from '../../store/interfaces/notify'
import { missingRuleCheck } from './ruleSelectors'

/** API handlers for notification channels. Secrets are write-only and never appear in a response. */

const channelsLimit = 100

export async function channels(scope: WriteScope): Promise<ResponseOf<'channels'>> {
  return { items: await itemsOf(scope, await allChannels(scope)), nextCursor: null }
}

export async function channel(scope: WriteScope, input: InputOf<'channel'>): Promise<Channel> {
  return itemOf(scope, await channelOf(scope, input.id))
}

export async function createChannel(scope: WriteScope, { body }: InputOf<'createChannel'>): Promise<Channel> {
  return save(scope, await newChannelRow(scope, body))
}

/** Validates a new channel, and returns it as it is stored. */
export async function newChannelRow(scope: WriteScope, body: ChannelInput): Promise<ChannelRow> {
  const existing = await allChannels(scope)
  if (existing.length >= channelsLimit)
    throw badRequest('body', `The limit of ${channelsLimit} channels has been reached.`)
  return checkedRow(scope, `channel-${randomUUID()}`, body, existing, scope.nowMs)
}

export async function changeChannel(scope: WriteScope, { id, body }: InputOf<'changeChannel'>): Promise<Channel> {
  const stored = await editableChannel(scope, id)
  const { target, moved } = keepSecrets(body.target, stored.target)
  if (moved !== null) {
    throw badRequest(`target.${moved}`, `target.${moved} must be entered again because the destination has changed.`)
  }
  // The new fields and the stored secrets were validated separately, so the merged target is validated again.
  const merged = { ...body, target: channelTarget.parse(target) }
  const row = await scope.reader.channel(id)
  return save(scope, checkedRow(scope, id, merged, await allChannels(scope), row?.createdMs ?? scope.nowMs))
}

export async function deleteChannel(scope: WriteScope, { id }: InputOf<'deleteChannel'>): Promise<{ deleted: true }> {
  await editableChannel(scope, id)
  await scope.operator.deleteChannel(id)
  return { deleted: true }
}

/** Finds a channel by ID or name. Rejects with NOT_FOUND. */
export async function channelOf(scope: WriteScope, idOrName: string): Promise<DecryptedChannel> {
  const existing = await allChannels(scope)
  const found = existing.find(({ id }) => id === idOrName) ?? existing.find(({ name }) => name === idOrName)
  if (found === undefined) throw new AppError('NOT_FOUND', 'Channel not found.', { subject: 'id' })
  return found
}

function allChannels(scope: WriteScope): Promise<DecryptedChannel[]> {
  return loadChannels(scope.reader, scope.notify.keys, scope.notify.settings.channels)
}

async function editableChannel(scope: WriteScope, id: string): Promise<DecryptedChannel> {
  const found = await channelOf(scope, id)
  const row = await scope.reader.channel(found.id)
  if (row === null || row.id !== id) {
    throw new AppError('PERMISSION_DENIED', 'This channel is defined in the configuration file. Change it there.', {
      subject: 'id',
    })
  }
  return found
}

async function save(scope: WriteScope, row: ChannelRow): Promise<Channel> {
  await scope.operator.saveChannel(row)
  return itemOf(scope, decryptChannel(row, scope.notify.keys))
}

function checkedRow(
  scope: WriteScope,
  id: string,
  body: ChannelInput,
  existing: readonly DecryptedChannel[],
  createdMs: number,
): ChannelRow {
  validateChannel(body)
  checkPrivateAddress(
    scope,
    body,
    existing.find((one) => one.id === id),
  )
  if (existing.some((other) => other.id !== id && other.name === body.name)) {
    throw badRequest('name', `A channel named ${JSON.stringify(body.name)} already exists.`)
  }
  const { shown, secrets } = splitTarget(body.target)
  return {
    id,
    name: body.name,
    document: { ...body, target: shown },
    sealed: sealSecrets(scope.notify.keys, id, secrets),
    createdMs,
    updatedMs: scope.nowMs,
  }
}

/** An admin allows one destination. An editor can change the rest of that channel, but cannot point it elsewhere. */
function checkPrivateAddress(
  { caller, notify }: WriteScope,
  body: ChannelInput,
  stored: ChannelInput | undefined,
): void {
  if (!body.allowPrivateAddress || (stored?.allowPrivateAddress && isDeepStrictEqual(stored.target, body.target)))
    return
  const denied = (message: string) => new AppError('PERMISSION_DENIED', message, { subject: 'allowPrivateAddress' })
  if (notify.settings.forbidPrivateTargets)
    throw denied(
      'The configuration file sets alerts.allowPrivateTargets to false. Add the address to alerts.allowTargets.',
    )
  if (caller.role !== 'admin') throw denied('Only an admin can allow a private address, or change one that is allowed.')
}

function validateChannel({ target, template }: ChannelInput): void {
  if ('url' in target && target.url !== undefined) {
    const { username, password } = new URL(target.url)
    if (username !== '' || password !== '') {
      throw badRequest(
        'target.url',
        'target.url must not contain a username or password, because the URL is visible to other users. Use the fields for credentials.',
      )
    }
  }
  const missing = missingField(target)
  if (missing !== null) throw badRequest(`target.${missing}`, `target.${missing} is missing.`)
  for (const [name, text] of Object.entries(template)) {
    const unknown = unknownPlaceholder(text ?? '', channelPlaceholders)
    if (unknown === null) continue
    throw badRequest(
      `template.${name}`,
      `template.${name} contains the unknown placeholder ${unknown}. Use one of: labels.NAME, ${channelPlaceholders.join(', ')}.`,
    )
  }
}

async function itemOf(scope: WriteScope, one: DecryptedChannel): Promise<Channel> {
  const [item] = await itemsOf(scope, [one])
  if (item === undefined) throw new AppError('INTERNAL', 'Could not build the response for the channel.')
  return item
}

async function itemsOf(scope: WriteScope, open: readonly DecryptedChannel[]): Promise<Channel[]> {
  const { reader } = scope
  const [rows, health, counts] = await Promise.all([reader.channels(), reader.channelHealth(), reader.outboxCounts()])
  const missingRuleOf = await missingRuleCheck(scope)
  const items = open.map(async ({ fault, ...one }): Promise<Channel> => {
    const row = rows.find(({ id }) => id === one.id)
    const { shown, secrets } = splitTarget(one.target)
    const count = counts.find(({ channelId }) => channelId === one.id)
    const attempts = health.find(({ channelId }) => channelId === one.id)
    // Check the address of a channel that was not used since it was saved. Otherwise, a blocked address would go
    // unnoticed until the first alert was lost.
    const isUntried =
      row !== undefined && row.updatedMs > Math.max(attempts?.lastSentMs ?? 0, attempts?.lastErrorMs ?? 0)
    const blocked =
      one.enabled && isUntried
        ? await blockedTarget(one.target, policyOf(scope.notify.settings, one), systemResolve)
        : null
    return {
      ...one,
      target: shown,
      source: row === undefined ? 'settings' : 'database',
      readOnly: row === undefined,
      ...secretStatus(one.target.kind, secrets),
      health: healthOf(attempts, fault ?? blocked ?? missingRuleOf(one), count),
      createdAt: row === undefined ? null : timeOf(row.createdMs),
      updatedAt: row === undefined ? null : timeOf(row.updatedMs),
    }
  })
  return Promise.all(items)
}

function healthOf(
  row: ChannelHealthRow | undefined,
  fault: string | null,
  outbox: OutboxCount | undefined,
): Channel['health'] {
  const { waiting = 0, rejected = 0, failed = 0 } = outbox ?? {}
  const tried = row !== undefined && (row.lastSentMs !== null || row.lastErrorMs !== null)
  return {
    state: fault !== null || isChannelFailing(row, outbox) ? 'failing' : tried ? 'ok' : 'unknown',
    lastSentAt: timeOrNull(row?.lastSentMs ?? null),
    lastErrorAt: timeOrNull(row?.lastErrorMs ?? null),
    lastError: fault ?? row?.lastError ?? null,
    waiting,
    rejected,
    failed,
    nextTryAt: waiting > 0 ? timeOrNull(row?.nextTryMs ?? null) : null,
  }
}
