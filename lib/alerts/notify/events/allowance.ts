import type { NotifyGroupRow, NotifyWriter } from '../../../store'
import { documentOf, emptyGroup } from '../routes'

const burst = 3

/** Grants have an allowance of their own, so that other changes cannot use it up. */
export interface Allowances<T> {
  readonly grants: T
  readonly edits: T
}

/**
 * Limits the messages that a rule about changes sends to a channel. A rule can have many groups, so its allowance is
 * stored as a group without members. Create one per cycle. Groups that are sent in the same cycle spend one message
 * together, so that a busy cluster cannot starve another.
 */
export function allowancesAt(writer: Pick<NotifyWriter, 'group'>, nowMs: number) {
  const spent = new Map<string, NotifyGroupRow>()
  async function read(channelId: string, groupKey: string, regainMs: number) {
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
        spent.set(`${channelId}\n${groupKey}`, { channelId, groupKey, dueMs, document })
      },
    }
  }
  return {
    of: async (channelId: string, rule: string, regainMs: number) => ({
      grants: await read(channelId, JSON.stringify({ allowance: rule, of: 'grants' }), regainMs),
      edits: await read(channelId, JSON.stringify({ allowance: rule }), regainMs),
    }),
    /** The rows to commit with the messages. */
    rows: () => [...spent.values()],
  }
}
