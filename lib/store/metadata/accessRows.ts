import { type Grant, grant } from '@/lib/contract/access/access'
import type { UserRow } from '../interfaces/access'
import { type Models, withTimes } from './client'

interface StoredGrant {
  readonly role: string
  readonly clusters: string | null
  readonly namespaces: string | null
}

/** Throws for an unknown role, so that a row that was edited by hand gives no permissions. */
export function withGrant<Row extends StoredGrant>({ role, clusters, namespaces, ...row }: Row) {
  const listOf = (text: string | null): unknown => (text === null ? null : JSON.parse(text))
  return { ...withTimes(row), ...grant.parse({ role, clusters: listOf(clusters), namespaces: listOf(namespaces) }) }
}

export function storedGrant({ role, clusters, namespaces }: Grant): StoredGrant {
  return { role, clusters: clusters && JSON.stringify(clusters), namespaces: namespaces && JSON.stringify(namespaces) }
}

export async function findUser(db: Models, where: { id: string } | { subject: string }): Promise<UserRow | null> {
  const row = await db.user.findUnique({ where })
  return row && withGrant(row)
}

/** Lowercases only ASCII letters, as the unique index on user names does. */
export const foldCase = (name: string): string => name.replace(/[A-Z]/g, (letter) => letter.toLowerCase())

/** Compares the names in JavaScript, because Prisma has no case-insensitive filter for SQLite. */
export async function findLocalUser(db: Models, name: string): Promise<UserRow | null> {
  const users = await db.user.findMany({ where: { subject: null } })
  const row = users.find((user) => foldCase(user.name) === foldCase(name))
  return row ? withGrant(row) : null
}
