import { randomUUID } from 'node:crypto'
import type { ApiToken, InputOf, ResponseOf } from '../../contract'
import { AppError, badRequest } from '../../core/errors'
import { readAge } from '../../core/parse/quantity'
import { readTime } from '../../core/parse/readTime'
import type { TokenRow } from '../../store'
import { hashOfSecret, newSecret, tokenPrefix } from '../secret'
import type { AccessScope } from './accessScope'

const tokensLimit = 1_000

export async function tokens({ access }: Pick<AccessScope, 'access'>): Promise<ResponseOf<'tokens'>> {
  return { items: (await access.store.tokens()).map(itemOf), nextCursor: null }
}

export async function createToken(
  { access, operator, caller, nowMs }: AccessScope,
  { body }: InputOf<'createToken'>,
): Promise<ResponseOf<'createToken'>> {
  const count = (await access.store.tokens()).length
  if (count >= tokensLimit)
    throw badRequest('body', `The limit of ${count} API tokens has been reached. Delete an unused token first.`)
  const { expiresAt, ...fields } = body
  const token = `${tokenPrefix}${newSecret()}`
  const row: TokenRow = {
    ...fields,
    id: `token-${randomUUID()}`,
    hash: hashOfSecret(token),
    createdMs: nowMs,
    createdBy: caller.name,
    endsMs: parseExpiry(expiresAt, nowMs),
    usedMs: null,
  }
  await operator.createToken(row)
  return { ...itemOf(row), token }
}

export async function deleteToken(
  { operator }: Pick<AccessScope, 'operator'>,
  { id }: InputOf<'deleteToken'>,
): Promise<ResponseOf<'deleteToken'>> {
  if (await operator.deleteToken(id)) return { deleted: true }
  throw new AppError('NOT_FOUND', 'There is no such token.', { subject: 'id' })
}

function parseExpiry(text: string | null, nowMs: number): number | null {
  if (text === null || /^never$/i.test(text.trim())) return null
  const age = readAge(text.replace(/^\s*\+/, ''))
  if ('value' in age) return age.value === null ? null : requireFuture(nowMs + age.value, nowMs)
  const read = readTime(text, { nowMs, zone: 'utc', isEnd: true })
  if ('fault' in read) throw badRequest('expiresAt', 'expiresAt must be a duration such as 90d, a date, or never.')
  return requireFuture(read.value, nowMs)
}

function requireFuture(endsMs: number, nowMs: number): number {
  if (endsMs > nowMs && endsMs <= 8.64e15) return Math.round(endsMs)
  throw badRequest('expiresAt', 'expiresAt must be in the future.')
}

function itemOf({ hash: _hash, createdMs, endsMs, usedMs, ...rest }: TokenRow): ApiToken {
  const timeOrNull = (ms: number | null) => (ms === null ? null : new Date(ms).toISOString())
  const createdAt = new Date(createdMs).toISOString()
  return { ...rest, createdAt, expiresAt: timeOrNull(endsMs), usedAt: timeOrNull(usedMs) }
}
