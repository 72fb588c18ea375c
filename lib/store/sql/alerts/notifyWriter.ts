import { AppError } from '@/lib/core/errors'
import type { NotificationEdit, NotificationState, NotifyWriter } from '../../interfaces/notify'
import type { OperatorParts } from '../access/operatorParts'
import { int, json, mapped, text } from '../engine/columns'
import { METADATA_SCOPE } from '../engine/database'
import { stateOf } from './notifyReader'

/** Limits the rows deleted per transaction, so that other writers do not wait long. */
const deleteBatchSize = 500
const maxDueGroups = 500

const head = {
  id: int,
  channelId: text,
  groupKey: text,
  key: text,
  state: mapped(text, stateOf),
  attempts: int,
  createdMs: int,
}
const endOf = (state: NotificationState, atMs: number) => (state === 'sent' || state === 'failed' ? atMs : null)

const othersAbout = `SELECT 1 FROM notification_alert AS also JOIN notification AS other ON other.id = also.notification_id
  WHERE also.alert_id = about.alert_id AND other.channel_id = notification.channel_id`
/** Selects the alerts whose end still depends on the evidence that the channel has accepted this notification. */
const lastWordOnOpenAlert = `SELECT 1 FROM notification_alert AS about JOIN alert ON alert.id = about.alert_id
  WHERE about.notification_id = notification.id
    AND (alert.ends_ms IS NULL OR alert.ends_ms >= ? OR EXISTS (${othersAbout} AND other.ended_ms IS NULL))
    AND NOT EXISTS (${othersAbout} AND other.state = 'sent' AND other.id > notification.id)`

export function createNotifyWriter(parts: OperatorParts): Omit<NotifyWriter, 'close'> {
  const { statements, counters } = parts
  const write = <T>(work: () => T) => parts.write(work, METADATA_SCOPE)
  const { inTexts, jsonField, jsonItems } = statements.dialect
  const groups = statements.select({ channelId: text, groupKey: text, dueMs: int.orNull, document: json })
  const announce = () => counters.bumpAll('alerts')

  /** Creates the health row if it is missing, so that each outcome can update only its own columns. */
  const ensureHealthRow = (channelId: string) =>
    statements.insert('channel_health', 'channel_id, failures', 'ON CONFLICT DO NOTHING').run(channelId, 0)
  function recordAttempt(id: number, state: NotificationState, atMs: number, error: string | null): void {
    statements
      .run('UPDATE notification SET state = ?, attempts = attempts + 1, ended_ms = ?, error = ? WHERE id = ?')
      .run(state, endOf(state, atMs), error, id)
    if (state !== 'sent') return
    // Only the reason of a sent message is read again.
    const reason = statements.select(text.orNull(jsonField('document', 'reason'))).from('notification WHERE id = ?')
    statements
      .run("UPDATE notification SET group_key = '', document = ? WHERE id = ?")
      .run(JSON.stringify({ reason: reason.get(id) }), id)
  }
  const messages = statements.select({ ...head, document: json })
  const insertColumns = 'channel_id, group_key, key, state, attempts, created_ms, ended_ms, document'

  function linkAlerts(id: number | bigint, alertIds: readonly string[]): void {
    const about = statements.run('INSERT INTO notification_alert VALUES (?, ?) ON CONFLICT DO NOTHING')
    for (const alertId of alertIds) about.run(alertId, id)
  }

  function applyEdit({ id, parts }: NotificationEdit, atMs: number): void {
    const stored = statements.select(head).from('notification WHERE id = ?').get(id)
    if (stored === undefined) return
    statements.run('DELETE FROM notification_alert WHERE notification_id = ?').run(id)
    if (parts.length === 0) statements.run('DELETE FROM notification WHERE id = ?').run(id)
    const update = statements.run('UPDATE notification SET key = ?, state = ?, ended_ms = ?, document = ? WHERE id = ?')
    const insert = statements.insert('notification', insertColumns)
    for (const [at, { key, state, alertIds, ...part }] of parts.entries()) {
      const endedMs = endOf(state, atMs)
      const document = JSON.stringify(part.document)
      if (at === 0) update.run(key, state, endedMs, document, id)
      linkAlerts(at === 0 ? id : insert.save({ ...stored, key, state, endedMs, document }).lastInsertRowid, alertIds)
    }
  }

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
        const insert = statements.insert('notification', insertColumns)
        for (const { document, alertIds, ...fields } of notifications) {
          const { lastInsertRowid } = insert.save({
            ...fields,
            state: 'waiting',
            attempts: 0,
            endedMs: null,
            document: JSON.stringify(document),
          })
          linkAlerts(lastInsertRowid, alertIds)
        }
        if (notifications.length > 0) announce()
      }),

    // Returns each group's least attempted notification as well as its oldest. If only the oldest were retried, one
    // undeliverable message would make the whole channel look broken.
    waiting: async (channelId, limit) =>
      messages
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

    setAside: async (channelId) =>
      statements
        .select(head)
        .from(`notification WHERE ended_ms IS NULL AND state <> 'waiting' AND channel_id = ? ORDER BY created_ms, id`)
        .all(channelId),
    message: async (id) => messages.from('notification WHERE id = ?').get(id) ?? null,
    earlier: async ({ id, channelId, groupKey, state }) =>
      messages
        .from(
          `notification WHERE ended_ms IS NULL AND channel_id = ? AND group_key = ? AND id <> ?
             AND (state <> 'waiting' OR id < ?) ORDER BY created_ms, id`,
        )
        .all(channelId, groupKey, id, state === 'waiting' ? id : 0),
    async acceptedOf(channelId, alertIds) {
      if (alertIds.length === 0) return new Map()
      const rows = statements
        .select({ alertId: text('about.alert_id'), atMs: int('max(sent.ended_ms)') })
        .from(
          `notification_alert AS about JOIN notification AS sent ON sent.id = about.notification_id
           WHERE about.alert_id ${inTexts} AND sent.channel_id = ? AND sent.state = 'sent' GROUP BY about.alert_id`,
        )
        .all(JSON.stringify(alertIds), channelId)
      return new Map(rows.map(({ alertId, atMs }) => [alertId, atMs]))
    },
    rewrite: async ({ fromRevision, atMs, edits }) =>
      write(() => {
        // The update locks the row, which an edit of a silence or a channel changes too.
        const lock = statements.run('UPDATE notify_state SET revision = revision WHERE revision = ?')
        if (lock.run(fromRevision).changes !== 1) return false
        for (const edit of edits) applyEdit(edit, atMs)
        announce()
        return true
      }),

    recordSent: async ({ id, channelId }, atMs) =>
      write(() => {
        recordAttempt(id, 'sent', atMs, null)
        ensureHealthRow(channelId)
        statements
          .run('UPDATE channel_health SET failures = 0, last_sent_ms = ?, next_try_ms = NULL WHERE channel_id = ?')
          .run(atMs, channelId)
        announce()
      }),
    recordFailure: async ({ id, channelId }, { atMs, error, state, failures, nextTryMs }) =>
      write(() => {
        recordAttempt(id, state, atMs, error)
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
            `notification WHERE (ended_ms < ?
               OR ended_ms < ? AND state = 'sent' AND ${jsonField('document', 'reason')} = 'repeat')
               AND NOT (state = 'sent' AND EXISTS (${lastWordOnOpenAlert}))
             LIMIT ${deleteBatchSize}`,
          )
          .all(notificationsMs, repeatsMs, notificationsMs)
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
