import { setTimeout as sleep } from 'node:timers/promises'
import type { AccessStore } from '../interfaces/access'
import { nullIfStoreFails } from '../storeFailure'
import { findLocalUser, findUser, foldCase, withGrant } from './accessRows'
import { createMetadataClient, type Models, withTimes } from './client'

const touchWaitMs = 500

/** Opens an existing, migrated database for signing in. */
export async function openAccessStore(options: { databaseUrl: string }): Promise<AccessStore> {
  const { read, write, close } = createMetadataClient(options.databaseUrl)

  /** Stores a last-used time, and waits only briefly for the write. If the database fails, a later request retries. */
  async function touch(work: (db: Models) => Promise<unknown>): Promise<void> {
    await Promise.race([write(work).catch(nullIfStoreFails), sleep(touchWaitMs, undefined, { ref: false })])
  }
  const markSeen = (db: Models, id: string, seenMs: number) => db.user.updateMany({ where: { id }, data: { seenMs } })

  return {
    async users() {
      const users = (await read((db) => db.user.findMany({ orderBy: { id: 'asc' } }))).map(withGrant)
      return users.sort((a, b) => Buffer.compare(Buffer.from(foldCase(a.name)), Buffer.from(foldCase(b.name))))
    },
    user: (id) => read((db) => findUser(db, { id })),
    userNamed: (name) => read((db) => findLocalUser(db, name)),
    userOfSubject: (subject) => read((db) => findUser(db, { subject })),

    sessions: () => read(async (db) => (await db.session.findMany({ orderBy: { usedMs: 'desc' } })).map(withTimes)),
    sessionOf: (id) =>
      read(async (db) => {
        const session = await db.session.findUnique({ where: { id } })
        const user = session && (await findUser(db, { id: session.userId }))
        return session && user && { user, session: withTimes(session) }
      }),
    startSession: (session) =>
      write(async (db) => {
        await db.session.deleteMany({ where: { endsMs: { lte: session.createdMs } } })
        await db.session.create({ data: session })
        await markSeen(db, session.userId, session.createdMs)
      }),
    touchSession: (id, usedMs) =>
      touch(async (db) => {
        const [session] = await db.session.updateManyAndReturn({ where: { id }, data: { usedMs } })
        if (session) await markSeen(db, session.userId, usedMs)
      }),
    endSession: (id) => write(async (db) => (await db.session.deleteMany({ where: { id } })).count > 0),

    isLink: (hash, nowMs) =>
      read(async (db) => (await db.signInLink.count({ where: { hash, endsMs: { gt: nowMs } } })) > 0),

    tokens: () => read(async (db) => (await db.apiToken.findMany({ orderBy: { name: 'asc' } })).map(withGrant)),
    async tokenOf(hash) {
      const row = await read((db) => db.apiToken.findUnique({ where: { hash } }))
      return row && withGrant(row)
    },
    touchToken: (id, usedMs) => touch((db) => db.apiToken.updateMany({ where: { id }, data: { usedMs } })),
    close,
  }
}
