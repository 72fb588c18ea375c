import type { Severity } from '../../contract'
import { compileMatchers } from '../../contract/alerts/labelMatch'
import { severityRank } from '../../format/severity'
import type { NotifyGroupRow } from '../../store'
import { type DecryptedChannel, isChat } from './channels/decryptedChannel'
import { type GroupDocument, type GroupRules, groupDocument } from './groupDocument'
import { resendMs } from './senders/alertmanager'
import { hasStateField } from './senders/customBody'
import { opensIncidents } from './senders/incident'

/** An enabled channel with its filter and timing. */
export interface ChannelRoute {
  readonly channel: DecryptedChannel
  readonly rules: GroupRules
  accepts(severity: Severity, labels: Readonly<Record<string, string>>): boolean
}

export function routesOf(channels: readonly DecryptedChannel[]): ChannelRoute[] {
  return channels
    .filter((channel) => channel.enabled)
    .map((channel) => {
      const matches = compileMatchers(channel.matchers)
      return {
        channel,
        rules: rulesOf(channel),
        accepts: (severity, labels) => severityRank[severity] >= severityRank[channel.minSeverity] && matches(labels),
      }
    })
}

/** Alertmanager does its own grouping and repeating, so it gets every change immediately and is refreshed regularly. */
function rulesOf(channel: DecryptedChannel): GroupRules {
  const { groupWaitMs, groupIntervalMs, repeatIntervalMs, sendResolved, target } = channel
  const keepAlive = target.kind === 'alertmanager'
  const isPager = opensIncidents(target)
  const tracksAlerts = keepAlive || isPager || (target.kind === 'webhook' && hasStateField(target.body))
  const timing = keepAlive
    ? { groupWaitMs: 0, groupIntervalMs: 0, repeatIntervalMs: resendMs }
    : { groupWaitMs, groupIntervalMs, repeatIntervalMs }
  return {
    ...timing,
    sendResolved,
    keepAlive,
    isPager,
    isChat: isChat(channel) && !channel.template.title && !channel.template.body,
    tracksAlerts,
  }
}

export const emptyGroup: GroupDocument = { members: [], statements: [], newsSinceMs: null, lastMs: null }

/** Treats an unreadable group from another release as empty. A duplicate notification is better than a lost one. */
export function documentOf(row: NotifyGroupRow): GroupDocument {
  return groupDocument.safeParse(row.document).data ?? emptyGroup
}
