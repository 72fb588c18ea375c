import { AppError, badRequest } from '@/lib/core/errors'
import type { AccessOperator, UserRow } from '../interfaces/access'
import { findLocalUser, findUser, storedGrant, withGrant } from './accessRows'
import { type Models, nameTaken } from './client'
import type { LoggedChanges, LoggedObject } from './loggedChanges'

const userSubject = (id: string, note?: string): LoggedObject => ({
  kind: 'user',
  note,
  async describe(db) {
    const user = await findUser(db, { id })
    return user && { name: user.name, role: user.role, clusters: user.clusters, namespaces: user.namespaces }
  },
})

const tokenSubject = (id: string): LoggedObject => ({
  kind: 'token',
  async describe(db) {
    const row = await db.apiToken.findUnique({ where: { id } })
    if (row === null) return null
    const { name, role, clusters, namespaces, endsMs } = withGrant(row)
    return { name, role, clusters, namespaces, expiresAt: endsMs === null ? null : new Date(endsMs).toISOString() }
  },
})

const endSessions = async (db: Models, userId: string) => (await db.session.deleteMany({ where: { userId } })).count

async function saveUser(db: Models, user: UserRow, expected?: UserRow): Promise<void> {
  const { id, name, subject, password, createdMs, seenMs } = user
  const namesake = subject === null ? await findLocalUser(db, name) : null
  if (namesake !== null && namesake.id !== id) throw nameTaken('A user', name)
  const before = await findUser(db, { id })
  const accessOf = (one: UserRow) => JSON.stringify([one.password, storedGrant(one)])
  if (expected !== undefined && (before === null || accessOf(before) !== accessOf(expected)))
    throw new AppError('BAD_REQUEST', 'The user was changed or deleted in the meantime. Reload the page.')
  if (before !== null && accessOf(before) !== accessOf(user)) await endSessions(db, id)
  const update = { name, password, ...storedGrant(user) }
  await db.user.upsert({ where: { id }, update, create: { ...update, id, subject, createdMs, seenMs } })
}

export function createAccessOperator({ read, change, clock }: LoggedChanges): AccessOperator {
  return {
    async saveUser(user, expected) {
      const before = await read((db) => findUser(db, { id: user.id }))
      const note = user.password !== null && before?.password !== user.password ? 'a new password' : undefined
      await change(userSubject(user.id, note), (db) => saveUser(db, user, expected))
    },
    deleteUser: (id) =>
      change(userSubject(id), async (db) => {
        await endSessions(db, id)
        await db.signInLink.deleteMany({ where: { userId: id } })
        return (await db.user.deleteMany({ where: { id } })).count > 0
      }),
    endSessions: (userId) => change(userSubject(userId, 'signed out everywhere'), (db) => endSessions(db, userId)),
    addLink: ({ hash, userId, endsMs, keepsOthers }) =>
      change(userSubject(userId ?? '', 'a link to set a password'), async (db) => {
        await db.signInLink.deleteMany({ where: { userId, ...(keepsOthers && { endsMs: { lte: clock.nowMs() } }) } })
        await db.signInLink.create({ data: { hash, userId, endsMs } })
      }),
    async useLink(hash, nowMs, { password, newUser }) {
      const where = { hash, endsMs: { gt: nowMs } }
      const link = await read((db) => db.signInLink.findFirst({ where }))
      if (link === null) return null
      const owner = await read((db) => findUser(db, { id: link.userId ?? '' }))
      const user = owner ?? newUser
      if (user === null) throw badRequest('name', 'name is missing.')
      const alreadyUsed = new Error('The link was already used.')
      return change(userSubject(user.id, 'a new password, by link'), async (db) => {
        // Two requests can use the link at the same time. The second one rolls back, so that it logs no change.
        if ((await db.signInLink.deleteMany({ where })).count === 0) throw alreadyUsed
        await db.signInLink.deleteMany({ where: { userId: link.userId } })
        // The user is read again, because saving the earlier copy would undo a role change made since.
        const updated = { ...((await findUser(db, { id: user.id })) ?? user), password }
        await saveUser(db, updated)
        return updated
      }).catch((error: unknown) => (error === alreadyUsed ? null : Promise.reject(error)))
    },
    createToken: (token) =>
      change(tokenSubject(token.id), async (db) => {
        const { id, name, hash, createdMs, createdBy, endsMs, usedMs } = token
        if ((await db.apiToken.count({ where: { name } })) > 0) throw nameTaken('An API token', name)
        await db.apiToken.create({
          data: { id, name, hash, createdMs, createdBy, endsMs, usedMs, ...storedGrant(token) },
        })
      }),
    deleteToken: (id) =>
      change(tokenSubject(id), async (db) => (await db.apiToken.deleteMany({ where: { id } })).count > 0),
  }
}
