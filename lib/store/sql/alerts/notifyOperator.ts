import { ScopeError } from '@/lib/core/errors'
import type { NotifyOperator } from '../../notify'
import type { LoggedParts, Shown } from '../access/operatorLog'
import { numberOf, textOf } from '../engine/statements'
import { announceToAll } from './announceToAll'

/** What people change of silences and channels. */
export function createNotifyOperator({ statements, pulses, change }: LoggedParts): NotifyOperator {
  function shownSilence(id: string): Shown | null {
    const row = statements.raw('SELECT matchers, author, reason, starts_ms, ends_ms FROM silence WHERE id = ?').get(id)
    if (row === undefined) return null
    const timeOf = (at: number) => new Date(numberOf(row[at])).toISOString()
    const [author, reason] = [textOf(row[1]), textOf(row[2])]
    const matchers: unknown = JSON.parse(textOf(row[0]))
    return { name: reason, matchers, author, reason, startsAt: timeOf(3), endsAt: timeOf(4) }
  }
  /** Its document holds no secret. */
  function shownChannel(id: string): Shown | null {
    const row = statements.raw('SELECT name, document FROM channel WHERE id = ?').get(id)
    return row === undefined ? null : { ...JSON.parse(textOf(row[1])), name: textOf(row[0]) }
  }
  const ofSilence = (id: string) => ({ kind: 'silence', read: () => shownSilence(id) }) as const
  const ofChannel = (id: string) => ({ kind: 'channel', read: () => shownChannel(id) }) as const
  const announce = () => {
    statements.run('UPDATE notify_state SET revision = revision + 1').run()
    announceToAll(statements, pulses)
  }
  return {
    saveSilence: async ({ id, matchers, author, reason, startsMs, endsMs, createdMs, updatedMs }) =>
      change(ofSilence(id), () => {
        statements
          .run('INSERT OR REPLACE INTO silence VALUES (?, ?, ?, ?, ?, ?, ?, ?)')
          .run(id, JSON.stringify(matchers), author, reason, startsMs, endsMs, createdMs, updatedMs)
        announce()
      }),
    deleteSilence: async (id) =>
      change(ofSilence(id), () => {
        const { changes } = statements.run('DELETE FROM silence WHERE id = ?').run(id)
        if (changes > 0) announce()
        return changes > 0
      }),
    saveChannel: async ({ id, name, document, sealed, createdMs, updatedMs }) =>
      change(ofChannel(id), () => {
        if (statements.raw('SELECT 1 FROM channel WHERE name = ? AND id <> ?').get(name, id) !== undefined) {
          throw new ScopeError(
            'BAD_REQUEST',
            `A channel named ${JSON.stringify(name)} already exists. Choose another name.`,
            {
              subject: 'name',
            },
          )
        }
        statements
          .run('INSERT OR REPLACE INTO channel VALUES (?, ?, ?, ?, ?, ?)')
          .run(id, name, JSON.stringify(document), sealed, createdMs, updatedMs)
        statements.run('UPDATE channel_health SET next_try_ms = NULL WHERE channel_id = ?').run(id)
        announce()
      }),
    resealChannel: async (id, { from, to }) =>
      change({ ...ofChannel(id), note: 'its secrets were encrypted with another key' }, () => {
        statements.run('UPDATE channel SET sealed = ? WHERE id = ? AND sealed = ?').run(to, id, from)
      }),
    deleteChannel: async (id) =>
      change(ofChannel(id), () => {
        const { changes } = statements.run('DELETE FROM channel WHERE id = ?').run(id)
        if (changes > 0) announce()
        return changes > 0
      }),
    recordChannelTest: async (channelId, { atMs, error }) =>
      change({ ...ofChannel(channelId), note: 'a test message was sent' }, () => {
        const into = 'INSERT INTO channel_health (channel_id, failures, last_sent_ms, last_error_ms, last_error)'
        if (error === null) {
          statements
            .run(
              `${into} VALUES (?, 0, ?, NULL, NULL)
               ON CONFLICT DO UPDATE SET failures = 0, last_sent_ms = excluded.last_sent_ms, next_try_ms = NULL`,
            )
            .run(channelId, atMs)
        } else {
          statements
            .run(
              `${into} VALUES (?, 1, NULL, ?, ?) ON CONFLICT DO UPDATE SET failures = channel_health.failures + 1,
               last_error_ms = excluded.last_error_ms, last_error = excluded.last_error`,
            )
            .run(channelId, atMs, error)
        }
        announceToAll(statements, pulses)
      }),
  }
}
