import type { ChannelHealthRow, OutboxCount } from '../../store/interfaces/notify'

/** A test or another alert can be accepted while a message that the channel owes is not, so both are asked. */
export function isChannelFailing(health: ChannelHealthRow | undefined, outbox: OutboxCount | undefined): boolean {
  return (health?.failures ?? 0) > 0 || (outbox !== undefined && outbox.rejected + outbox.retried > 0)
}
