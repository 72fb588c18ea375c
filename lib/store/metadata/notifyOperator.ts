import type { NotifyOperator } from '../interfaces/notify'
import { type Models, nameTaken } from './client'
import type { Announce, LoggedChanges, LoggedObject } from './loggedChanges'

const silenceSubject = (id: string): LoggedObject => ({
  kind: 'silence',
  async describe(db) {
    const silence = await db.silence.findUnique({ where: { id } })
    if (silence === null) return null
    const { matchers, author, reason, schedule } = silence
    const [startsAt, endsAt] = [silence.startsMs, silence.endsMs].map((ms) => new Date(Number(ms)).toISOString())
    return {
      name: reason,
      matchers: JSON.parse(matchers),
      author,
      reason,
      startsAt,
      endsAt,
      ...(schedule && { schedule: JSON.parse(schedule) }),
    }
  },
})

/** The whole document can be logged, because a channel's secrets are stored separately. */
const channelSubject = (id: string, note?: string): LoggedObject => ({
  kind: 'channel',
  note,
  async describe(db) {
    const channel = await db.channel.findUnique({ where: { id } })
    return channel && { ...JSON.parse(channel.document), name: channel.name }
  },
})

/** If any row changed (`count` is not 0), tells the notifier and open pages, and returns true. */
async function changed(db: Models, announce: Announce, { count } = { count: 1 }): Promise<boolean> {
  if (count === 0) return false
  await db.notifyState.updateMany({ data: { revision: { increment: 1 } } })
  announce('alerts')
  return true
}

export function createNotifyOperator({ change }: Pick<LoggedChanges, 'change'>): NotifyOperator {
  return {
    saveSilence: ({ id, matchers, author, reason, startsMs, endsMs, createdMs, updatedMs, schedule }) =>
      change(silenceSubject(id), async (db, announce) => {
        const data = {
          id,
          matchers: JSON.stringify(matchers),
          author,
          reason,
          startsMs,
          endsMs,
          createdMs,
          updatedMs,
          schedule: schedule?.length ? JSON.stringify(schedule) : null,
        }
        await db.silence.upsert({ where: { id }, update: data, create: data })
        await changed(db, announce)
      }),
    deleteSilence: (id) =>
      change(silenceSubject(id), async (db, announce) =>
        changed(db, announce, await db.silence.deleteMany({ where: { id } })),
      ),
    saveChannel: ({ id, name, document, sealed, createdMs, updatedMs }) =>
      change(channelSubject(id), async (db, announce) => {
        if ((await db.channel.count({ where: { name, id: { not: id } } })) > 0) throw nameTaken('A channel', name)
        const content = { document: JSON.stringify(document), sealed: new Uint8Array(sealed) }
        const data = { id, name, ...content, createdMs, updatedMs }
        await db.channel.upsert({ where: { id }, update: data, create: data })
        await db.channelHealth.updateMany({ where: { channelId: id }, data: { nextTryMs: null } })
        await changed(db, announce)
      }),
    resealChannel: (id, { from, to }) =>
      change(channelSubject(id, 'its secrets were encrypted with another key'), async (db) => {
        await db.channel.updateMany({
          where: { id, sealed: new Uint8Array(from) },
          data: { sealed: new Uint8Array(to) },
        })
      }),
    deleteChannel: (id) =>
      change(channelSubject(id), async (db, announce) =>
        changed(db, announce, await db.channel.deleteMany({ where: { id } })),
      ),
    recordChannelTest: (channelId, { atMs, error }) =>
      change(channelSubject(channelId, error === null ? 'test succeeded' : 'test failed'), async (db, announce) => {
        const sent = { failures: 0, lastSentMs: atMs, nextTryMs: null }
        const failed = { lastErrorMs: atMs, lastError: error }
        await db.channelHealth.upsert({
          where: { channelId },
          create: error === null ? { channelId, ...sent } : { channelId, ...failed, failures: 1 },
          update: error === null ? sent : { ...failed, failures: { increment: 1 } },
        })
        announce('alerts')
      }),
  }
}
