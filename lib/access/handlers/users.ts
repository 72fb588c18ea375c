import { randomUUID } from 'node:crypto'
import type { InputOf, ResponseOf, User } from '../../contract'
import { AppError, badRequest } from '../../core/errors'
import type { SessionRow, UserRow } from '../../store'
import { createSignInLink } from '../signInLink'
import type { AccessScope } from './accessScope'

const usersLimit = 5_000

export async function users({ access }: Pick<AccessScope, 'access'>): Promise<ResponseOf<'users'>> {
  const [rows, sessions] = await Promise.all([access.store.users(), access.store.sessions()])
  return { items: rows.map((row) => itemOf(row, sessions)), nextCursor: null }
}

export async function createUser(scope: AccessScope, input: InputOf<'createUser'>): Promise<ResponseOf<'createUser'>> {
  const existing = await scope.access.store.users()
  if (existing.length >= usersLimit)
    throw badRequest('body', `The limit of ${existing.length} users has been reached. Delete an unused user first.`)
  const row: UserRow = {
    ...input.body,
    id: `user-${randomUUID()}`,
    subject: null,
    password: null,
    createdMs: scope.nowMs,
    seenMs: null,
  }
  await scope.operator.saveUser(row)
  return { user: itemOf(row, []), ...(await linkFor(scope, row)) }
}

export async function changeUser(scope: AccessScope, { id, body }: InputOf<'changeUser'>): Promise<User> {
  const row = await rowOf(scope, id)
  rejectSelf(scope, row, 'You cannot change your own permissions. Ask another admin.')
  if (row.subject !== null) {
    const message = "This user's permissions come from identity provider groups. Change the user's groups there."
    throw new AppError('PERMISSION_DENIED', message, { subject: 'id' })
  }
  const changed = { ...row, ...body }
  await scope.operator.saveUser(changed, row)
  return itemOf(changed, await scope.access.store.sessions())
}

export async function deleteUser(scope: AccessScope, { id }: InputOf<'deleteUser'>): Promise<ResponseOf<'deleteUser'>> {
  const row = await rowOf(scope, id)
  rejectSelf(scope, row, 'You cannot delete your own account. Ask another admin.')
  await scope.operator.deleteUser(row.id)
  return { deleted: true }
}

/** Creates a link with which the user sets a first password or resets a forgotten one. */
export async function createUserLink(
  scope: AccessScope,
  { id }: InputOf<'createUserLink'>,
): Promise<ResponseOf<'createUserLink'>> {
  const row = await rowOf(scope, id)
  if (row.subject === null) return linkFor(scope, row)
  const message = 'This user signs in through an identity provider and has no etcdscope password.'
  throw new AppError('PERMISSION_DENIED', message, { subject: 'id' })
}

export async function endUserSessions(
  scope: AccessScope,
  { id }: InputOf<'endUserSessions'>,
): Promise<ResponseOf<'endUserSessions'>> {
  const row = await rowOf(scope, id)
  return { ended: await scope.operator.endSessions(row.id) }
}

async function linkFor({ operator, nowMs }: AccessScope, row: UserRow) {
  const { path, endsMs } = await createSignInLink(operator, row, nowMs)
  return { link: path, expiresAt: new Date(endsMs).toISOString() }
}

async function rowOf({ access }: AccessScope, id: string): Promise<UserRow> {
  const row = await access.store.user(id)
  if (row === null) throw new AppError('NOT_FOUND', 'There is no such user.', { subject: 'id' })
  return row
}

function rejectSelf({ caller }: AccessScope, row: UserRow, message: string): void {
  if (caller.userId === row.id) throw new AppError('PERMISSION_DENIED', message, { subject: 'id' })
}

function itemOf(row: UserRow, sessions: readonly SessionRow[]): User {
  const timeOf = (ms: number) => new Date(ms).toISOString()
  const { id, name, role, clusters, namespaces, subject, password, createdMs, seenMs } = row
  return {
    id,
    name,
    role,
    clusters,
    namespaces,
    source: subject === null ? 'local' : 'oidc',
    hasPassword: password !== null,
    createdAt: timeOf(createdMs),
    seenAt: seenMs === null ? null : timeOf(seenMs),
    sessions: sessions
      .filter((session) => session.userId === id)
      .map(({ createdMs: sinceMs, usedMs, address, agent }) => {
        return { since: timeOf(sinceMs), usedAt: timeOf(usedMs), address, agent }
      }),
  }
}
