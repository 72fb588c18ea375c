import type { NotificationState, NotifyReader } from '../../interfaces/notify'
import type { MetadataReader } from '../../metadata/metadataReader'
import { int, json, mapped, text } from '../engine/columns'
import type { Statements } from '../engine/statements'

export function createNotifyReader(statements: Statements): Omit<NotifyReader, keyof MetadataReader> {
  return {
    outboxCounts: async () =>
      statements
        .select({
          channelId: text,
          waiting: countOf('ended_ms IS NULL'),
          rejected: countOf("state = 'rejected'"),
          retried: countOf("state = 'waiting' AND attempts > 0"),
          failed: countOf("state = 'failed'"),
        })
        .from("notification WHERE state <> 'sent' GROUP BY channel_id")
        .all(),
    async notifiedOf(alertIds) {
      const newest = statements
        .select({ channelId: text, atMs: int('coalesce(ended_ms, created_ms)'), state: mapped(text, shownStateOf) })
        .from(
          `notification WHERE id IN
           (SELECT coalesce(max(CASE WHEN sent.ended_ms IS NULL THEN sent.id END), max(sent.id))
            FROM notification_alert AS about JOIN notification AS sent ON sent.id = about.notification_id
            WHERE about.alert_id = ? GROUP BY sent.channel_id) ORDER BY channel_id`,
        )
      const rows = statements.each(alertIds, (alertId) => [newest, alertId])
      return alertIds.flatMap((alertId, at) => rows[at]?.map((row) => ({ alertId, ...row })) ?? [])
    },
    messagesAbout: async (alertIds) =>
      statements
        .select({
          channelId: text,
          atMs: int('coalesce(ended_ms, created_ms)'),
          state: mapped(text, shownStateOf),
          reason: text.orNull(statements.dialect.jsonField('document', 'reason')),
        })
        .from(`notification WHERE id IN
          (SELECT notification_id FROM notification_alert WHERE alert_id ${statements.dialect.inTexts}) ORDER BY id`)
        .all(JSON.stringify(alertIds)),
    notifyGroups: async () =>
      statements
        .select({ channelId: text, groupKey: text, dueMs: int.orNull, document: json })
        .from('notify_group')
        .all(),
    notifyState: async () =>
      statements.select({ cursor: int, revision: int }).from('notify_state').get() ?? { cursor: 0, revision: 0 },
  }
}

const countOf = (condition: string) => int(`count(CASE WHEN ${condition} THEN 1 END)`)

const shownStates = { waiting: 'waiting', held: 'waiting', sent: 'sent', rejected: 'failed', failed: 'failed' } as const
const shownStateOf = (value: string) => shownStates[stateOf(value)]

export function stateOf(value: string): NotificationState {
  if (value === 'waiting' || value === 'held' || value === 'rejected' || value === 'sent' || value === 'failed')
    return value
  throw new TypeError(`unknown notification state: ${value}`)
}
