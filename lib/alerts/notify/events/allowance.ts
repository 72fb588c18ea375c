import type { NotifyGroupRow, NotifyWriter } from '../../../store'
import { documentOf, emptyGroup } from '../routes'

const burst = 3

/**
 * Limits the messages that a rule about changes sends to a channel. A rule can have many groups, so its allowance is
 * stored as a group without members. Create one per cycle. Groups that are sent in the same cycle spend one message
 * together, so that a busy cluster cannot starve another.
 */
export function allowancesAt(writer: Pick<NotifyWriter, 'group'>, nowMs: number) {
  const spent = new Map<string, NotifyGroupRow>()
  return {
    async of(channelId: string, rule: string, regainMs: number) {
      const groupKey = JSON.stringify({ allowance: rule })
      const row = await writer.group(channelId, groupKey)
      const storedMs = (row && documentOf(row).allowanceFullMs) ?? nowMs
      // A time beyond an empty allowance means that the clock was set back, or that the interval was shortened.
      const fullMs = storedMs > nowMs + burst * regainMs ? nowMs : Math.max(storedMs, nowMs)
      return {
        /** When the rule has a message left. */
        availableMs: fullMs - (burst - 1) * regainMs,
        spend() {
          const dueMs = fullMs + regainMs
          const document = { ...emptyGroup, allowanceFullMs: dueMs }
          spent.set(`${channelId}\n${rule}`, { channelId, groupKey, dueMs, document })
        },
      }
    },
    /** The rows to commit with the messages. */
    rows: () => [...spent.values()],
  }
}
