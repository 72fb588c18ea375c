import { AppError } from '@/lib/core/errors'
import type { NotifyWriter } from '../../interfaces/notify'
import type { OperatorParts } from '../access/operatorParts'
import { int, json, text } from '../engine/columns'
import { METADATA_SCOPE } from '../engine/database'

/** Limits the rows deleted per transaction, so that other writers do not wait long. */
const deleteBatchSize = 500
const maxDueGroups = 500

export function createNotifyWriter(parts: OperatorParts): Omit<NotifyWriter, 'close'> {
  const { statements, counters } = parts
  const write = <T>(work: () => T) => parts.write(work, METADATA_SCOPE)
  const { inTexts, jsonField, jsonItems } = statements.dialect
  const groups = statements.select({ channelId: text, groupKey: text, dueMs: int.orNull, document: json })
  const announce = () => counters.bumpAll('alerts')

  /** Creates the health row if it is missing, so that each outcome can update only its own columns. */
  const ensureHealthRow = (channelId: string) =>
    statements.insert('channel_health', 'channel_id, failures', 'ON CONFLICT DO NOTHING').run(channelId, 0)
  const finishNotification = (id: number, state: string, atMs: number, error: string | null) =>
    statements
      .run('UPDATE notification SET state = ?, attempts = attempts + 1, ended_ms = ?, error = ? WHERE id = ?')
      .run(state, atMs, error, id)

  return {
    dueGroups: async (channelIds, nowMs) =>
      groups
        .from(`notify_group WHERE due_ms <= ? AND channel_id ${inTexts} ORDER BY due_ms LIMIT ${maxDueGroups}`)
        .all(nowMs, JSON.stringify(channelIds)),
    groupsOf: async (channelId) => groups.from('notify_group WHERE channel_id = ?').all(channelId),
    group: async (channelId, groupKey) =>
      groups.from('notify_group WHERE channel_id = ? AND group_key = ?').get(channelId, groupKey) ?? null,
    nextDueMs: async (channelIds) =>
      statements
        .select(int.orNull('min(due_ms)'))
        .from(`notify_group WHERE channel_id ${inTexts}`)
        .get(JSON.stringify(channelIds)) ?? null,

    commitPlan: async ({ ownership, fromCursor, fromRevision, cursor, groups, removedGroups, notifications }) =>
      write(() => {
        const owns = statements.select(int('1')).from('alert_engine WHERE owner = ? AND token = ?')
        if (owns.get(ownership.owner, ownership.token) === undefined) throw notOwnerError()
        const { changes } = statements
          .run('UPDATE notify_state SET cursor = ? WHERE cursor = ? AND revision = ?')
          .run(cursor, fromCursor, fromRevision)
        if (changes !== 1) throw notOwnerError()
        if (cursor > fromCursor) {
          statements
            .run(`DELETE FROM alert_transition WHERE seq > ? AND seq <= ? AND kind = 'changes'`)
            .run(fromCursor, cursor)
        }
        for (const { channelId, groupKey } of removedGroups) {
          statements.run('DELETE FROM notify_group WHERE channel_id = ? AND group_key = ?').run(channelId, groupKey)
        }
        const upsert = statements.upsert('notify_group', 'channel_id, group_key', 'due_ms, document')
        for (const group of groups) upsert.save({ ...group, document: JSON.stringify(group.document) })
        const insert = statements.insert(
          'notification',
          'channel_id, group_key, key, state, attempts, created_ms, document',
        )
        for (const { document, alertIds, ...fields } of notifications) {
          const { lastInsertRowid } = insert.save({
            ...fields,
            state: 'waiting',
            attempts: 0,
            document: JSON.stringify(document),
          })
          const about = statements.run('INSERT INTO notification_alert VALUES (?, ?) ON CONFLICT DO NOTHING')
          for (const alertId of alertIds) about.run(alertId, lastInsertRowid)
        }
        if (notifications.length > 0) announce()
      }),

    // Returns each group's least attempted notification as well as its oldest. If only the oldest were retried, one
    // undeliverable message would make the whole channel look broken.
    waiting: async (channelId, limit) =>
      statements
        .select({ id: int, channelId: text, groupKey: text, key: text, attempts: int, createdMs: int, document: json })
        .from(
          `notification WHERE id IN
             (SELECT id FROM
               (SELECT id, row_number() OVER (PARTITION BY group_key ORDER BY id) AS by_age,
                  row_number() OVER (PARTITION BY group_key ORDER BY attempts, id) AS by_attempts
                FROM notification WHERE channel_id = ? AND state = 'waiting') AS ranked
              WHERE by_age = 1 OR by_attempts = 1)
           ORDER BY id LIMIT ?`,
        )
        .all(channelId, limit),
    async waitingGroups(channelId) {
      const rows = statements
        .select({ groupKey: text, count: int('count(*)') })
        .from(`notification WHERE channel_id = ? AND state = 'waiting' GROUP BY group_key`)
        .all(channelId)
      return {
        groups: new Set(rows.map((row) => row.groupKey)),
        notifications: rows.reduce((sum, row) => sum + row.count, 0),
      }
    },

    recordSent: async ({ id, channelId, groupKey }, atMs) =>
      write(() => {
        finishNotification(id, 'sent', atMs, null)
        // Older notifications of the group are abandoned, because they must not be delivered after this one.
        statements
          .run(
            `UPDATE notification SET state = 'failed', ended_ms = ?
             WHERE channel_id = ? AND group_key = ? AND state = 'waiting' AND id < ?`,
          )
          .run(atMs, channelId, groupKey, id)
        ensureHealthRow(channelId)
        statements
          .run('UPDATE channel_health SET failures = 0, last_sent_ms = ?, next_try_ms = NULL WHERE channel_id = ?')
          .run(atMs, channelId)
        announce()
      }),
    recordFailure: async ({ id, channelId }, { atMs, error, giveUp, failures, nextTryMs }) =>
      write(() => {
        if (giveUp) finishNotification(id, 'failed', atMs, error)
        else statements.run('UPDATE notification SET attempts = attempts + 1, error = ? WHERE id = ?').run(error, id)
        ensureHealthRow(channelId)
        statements
          .run(
            `UPDATE channel_health SET failures = ?, last_error_ms = ?, last_error = ?, next_try_ms = ?
             WHERE channel_id = ?`,
          )
          .run(failures, atMs, error, nextTryMs, channelId)
        announce()
      }),

    dropOtherChannels: async (channelIds) =>
      write(() => {
        const kept = JSON.stringify(channelIds)
        const gone = `channel_id NOT IN (SELECT value FROM ${jsonItems})`
        statements
          .run(`DELETE FROM notification_alert WHERE notification_id IN (SELECT id FROM notification WHERE ${gone})`)
          .run(kept)
        for (const table of ['notification', 'notify_group', 'channel_health'] as const) {
          statements.run(`DELETE FROM ${table} WHERE ${gone}`).run(kept)
        }
      }),
    dropEnded: async ({ notificationsMs, repeatsMs, silencesMs }) =>
      write(() => {
        const ids = statements
          .select(int('id'))
          .from(
            `notification WHERE ended_ms < ?
               OR ended_ms < ? AND state = 'sent' AND ${jsonField('document', 'reason')} = 'repeat'
             LIMIT ${deleteBatchSize}`,
          )
          .all(notificationsMs, repeatsMs)
        for (const id of ids) {
          statements.run('DELETE FROM notification_alert WHERE notification_id = ?').run(id)
          statements.run('DELETE FROM notification WHERE id = ?').run(id)
        }
        return ids.length + statements.run('DELETE FROM silence WHERE ends_ms < ?').run(silencesMs).changes
      }),
  }
}

function notOwnerError(): AppError {
  return new AppError('NOT_OWNER', 'Another process has taken over sending notifications.')
}
