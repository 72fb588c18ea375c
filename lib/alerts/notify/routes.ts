import type { Severity } from '../../contract'
import { severityRank } from '../../format/severity'
import type { NotifyGroupRow } from '../../store'
import { compileMatchers } from '../rules/labelMatch'
import type { DecryptedChannel } from './channels/decryptedChannel'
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
  if (target.kind === 'alertmanager') {
    const immediate = { groupWaitMs: 0, groupIntervalMs: 0, repeatIntervalMs: resendMs }
    return {
      ...immediate,
      sendResolved,
      keepAlive: true,
      sendAcknowledged: false,
      resolvesGroups: false,
      tracksAlerts: true,
    }
  }
  const sendAcknowledged = opensIncidents(target)
  const tracksAlerts = sendAcknowledged || (target.kind === 'webhook' && hasStateField(target.body))
  const timing = { groupWaitMs, groupIntervalMs, repeatIntervalMs }
  return {
    ...timing,
    sendResolved,
    keepAlive: false,
    sendAcknowledged,
    resolvesGroups: opensIncidents(target),
    tracksAlerts,
  }
}

export const emptyGroup: GroupDocument = { members: [], newsSinceMs: null, lastMs: null }

/** Treats an unreadable group from another release as empty. A duplicate notification is better than a lost one. */
export function documentOf(row: NotifyGroupRow): GroupDocument {
  return groupDocument.safeParse(row.document).data ?? emptyGroup
}
