import type { MetadataReader } from '../../metadata/metadataReader'
import type { NotificationState, NotifyReader } from '../../notify'
import { numberOf, type Statements, textOf } from '../engine/statements'

/** Reads the notification outbox. */
export function createNotifyReader(statements: Statements): Omit<NotifyReader, keyof MetadataReader> {
  return {
    outboxCounts: async () =>
      statements
        .raw(
          `SELECT channel_id, count(CASE WHEN state = 'waiting' THEN 1 END),
             count(CASE WHEN state = 'failed' THEN 1 END) FROM notification
           WHERE state IN ('waiting', 'failed') GROUP BY channel_id`,
        )
        .all()
        .map((row) => ({ channelId: textOf(row[0]), waiting: numberOf(row[1]), failed: numberOf(row[2]) })),
    async notifiedOf(alertIds) {
      const newest = statements.raw(
        `SELECT channel_id, coalesce(ended_ms, created_ms), state FROM notification WHERE id IN
           (SELECT max(sent.id) FROM notification_alert AS about JOIN notification AS sent ON sent.id = about.notification_id
            WHERE about.alert_id = ? GROUP BY sent.channel_id) ORDER BY channel_id`,
      )
      return alertIds.flatMap((alertId) =>
        newest.all(alertId).map((row) => ({
          alertId,
          channelId: textOf(row[0]),
          atMs: numberOf(row[1]),
          state: stateOf(textOf(row[2])),
        })),
      )
    },
    async notifyState() {
      const row = statements.raw('SELECT cursor, revision FROM notify_state').get()
      return { cursor: numberOf(row?.[0] ?? 0), revision: numberOf(row?.[1] ?? 0) }
    },
  }
}

function stateOf(word: string): NotificationState {
  if (word === 'waiting' || word === 'sent' || word === 'failed') return word
  throw new TypeError(`unknown notification state: ${word}`)
}
