import { ScopeError } from '@/lib/core/errors'
import type { AccessOperator, UserRow } from '../../access'
import { cellsOfGrant, tokenColumns, tokenOfRow, userColumns, userOfRow } from './accessRows'
import type { LoggedParts, Shown } from './operatorLog'

/** What people change of who may do what. Each is one transaction. */
export function createAccessOperator({ statements, change }: LoggedParts): AccessOperator {
  function userWithId(id: string): UserRow | null {
    const row = statements.raw(`SELECT ${userColumns} FROM "user" AS u WHERE u.id = ?`).get(id)
    return row === undefined ? null : userOfRow(row)
  }

  function shownUser(id: string): Shown | null {
    const user = userWithId(id)
    if (user === null) return null
    const { name, role, clusters, namespaces } = user
    return { name, role, clusters, namespaces }
  }

  function shownToken(id: string): Shown | null {
    const row = statements.raw(`SELECT ${tokenColumns} FROM api_token WHERE id = ?`).get(id)
    if (row === undefined) return null
    const { name, role, clusters, namespaces, endsMs } = tokenOfRow(row)
    return { name, role, clusters, namespaces, expiresAt: endsMs === null ? null : new Date(endsMs).toISOString() }
  }

  function save(user: UserRow): void {
    const { id, name, subject, password, createdMs, seenMs } = user
    const taken = statements.raw('SELECT 1 FROM "user" WHERE subject IS NULL AND lower(name) = lower(?) AND id <> ?')
    if (subject === null && taken.get(name, id) !== undefined) {
      throw new ScopeError('BAD_REQUEST', `A user named ${JSON.stringify(name)} already exists. Choose another name.`, {
        subject: 'name',
      })
    }
    const before = userWithId(id)
    const meant = (one: UserRow) => JSON.stringify([one.password, ...cellsOfGrant(one)])
    if (before !== null && meant(before) !== meant(user)) endSessions(id)
    statements
      .run(
        `INSERT INTO "user" (id, name, subject, password, created_ms, seen_ms, role, clusters, namespaces)
         VALUES (?, ?, ?, ?, ?, ?, ?, ?, ?)
         ON CONFLICT (id) DO UPDATE SET name = excluded.name, password = excluded.password, role = excluded.role,
           clusters = excluded.clusters, namespaces = excluded.namespaces`,
      )
      .run(id, name, subject, password, createdMs, seenMs, ...cellsOfGrant(user))
  }

  const endSessions = (userId: string): number =>
    Number(statements.run('DELETE FROM session WHERE user_id = ?').run(userId).changes)
  const ofUser = (id: string) => ({ kind: 'user', read: () => shownUser(id) }) as const

  return {
    async saveUser(user) {
      const isNewPassword = user.password !== null && userWithId(user.id)?.password !== user.password
      change({ ...ofUser(user.id), ...(isNewPassword ? { note: 'a new password' } : {}) }, () => save(user))
    },
    deleteUser: async (id) =>
      change(ofUser(id), () => {
        endSessions(id)
        statements.run('DELETE FROM sign_in_link WHERE user_id = ?').run(id)
        return statements.run('DELETE FROM "user" WHERE id = ?').run(id).changes > 0
      }),
    endSessions: async (userId) =>
      change({ ...ofUser(userId), note: 'signed out everywhere' }, () => endSessions(userId)),
    addLink: async ({ hash, userId, endsMs }) =>
      change({ ...ofUser(userId ?? ''), note: 'a link to set a password' }, () => {
        statements.run('DELETE FROM sign_in_link WHERE user_id IS NOT DISTINCT FROM ?').run(userId)
        statements.run('INSERT INTO sign_in_link (hash, user_id, ends_ms) VALUES (?, ?, ?)').run(hash, userId, endsMs)
      }),
    async useLink(hash, nowMs, { password, newUser }) {
      const find = () =>
        statements.raw('SELECT user_id FROM sign_in_link WHERE hash = ? AND ends_ms > ?').get(hash, nowMs)
      const link = find()
      if (link === undefined) return null
      const user = link[0] === null ? null : userWithId(String(link[0]))
      const made = user === null ? newUser : { ...user, password }
      if (made === null) throw new ScopeError('BAD_REQUEST', 'name is missing.', { subject: 'name' })
      return change({ ...ofUser(made.id), note: 'a new password, by link' }, () => {
        // Two may use it at the same moment.
        if (find() === undefined) return null
        save(made)
        statements.run('DELETE FROM sign_in_link WHERE hash = ?').run(hash)
        return made
      })
    },
    createToken: async (token) =>
      change({ kind: 'token', read: () => shownToken(token.id) }, () => {
        const { id, name, hash, createdMs, createdBy, endsMs, usedMs } = token
        if (statements.raw('SELECT 1 FROM api_token WHERE name = ?').get(name) !== undefined) {
          throw new ScopeError(
            'BAD_REQUEST',
            `An API token named ${JSON.stringify(name)} already exists. Choose another name.`,
            {
              subject: 'name',
            },
          )
        }
        statements
          .run(
            `INSERT INTO api_token (id, name, hash, created_ms, created_by, ends_ms, used_ms, role, clusters, namespaces)
             VALUES (?, ?, ?, ?, ?, ?, ?, ?, ?, ?)`,
          )
          .run(id, name, hash, createdMs, createdBy, endsMs, usedMs, ...cellsOfGrant(token))
      }),
    deleteToken: async (id) =>
      change(
        { kind: 'token', read: () => shownToken(id) },
        () => statements.run('DELETE FROM api_token WHERE id = ?').run(id).changes > 0,
      ),
  }
}
