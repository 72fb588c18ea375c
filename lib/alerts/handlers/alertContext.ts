import { type Alert, settingsChannelName } from '../../contract'
import { timeOf } from '../../query/common/instant'
import type { Scope } from '../../query/common/scope'
import type { AcknowledgeableAlert } from '../../store'
import { labelsOf } from '../notify/notification'
import { compileSilences } from '../notify/silencing'

export type AlertContext = Pick<Alert, 'silencedBy' | 'notified'>
export type AlertWithContext = { row: AcknowledgeableAlert; context: AlertContext }
type ContextLookup = (alerts: readonly AcknowledgeableAlert[]) => Promise<AlertWithContext[]>

/** Returns a function that looks up the matching silence and the notified channels of each alert. */
export async function alertContext({ reader, nowMs }: Scope): Promise<ContextLookup> {
  const silencing = compileSilences(await reader.silences(nowMs))
  const names = new Map((await reader.channels()).map(({ id, name }) => [id, name]))
  return async (alerts) => {
    const notified = await reader.notifiedOf(alerts.map((alert) => alert.id))
    return alerts.map((row) => ({
      row,
      context: {
        silencedBy: row.phase === 'resolved' ? null : (silencing.of(labelsOf(row), nowMs)?.id ?? null),
        notified: notified
          .filter(({ alertId }) => alertId === row.id)
          .map(({ channelId, atMs, state }) => ({
            channel: names.get(channelId) ?? settingsChannelName(channelId),
            at: timeOf(atMs),
            state,
          })),
      },
    }))
  }
}
