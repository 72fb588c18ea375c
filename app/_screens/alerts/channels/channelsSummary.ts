import { plural } from '@/app/_client/format'
import type { Channel } from '@/lib/contract'

export function channelsSummary(channels: readonly Channel[] | undefined) {
  if (channels === undefined) return { sentence: 'Channels' }
  const used = channels.filter(({ enabled }) => enabled)
  const failing = used.filter(({ health }) => health.state === 'failing')
  const waiting = used.reduce((sum, { health }) => sum + health.waiting, 0)
  if (used.length === 0) return { tone: 'warn' as const, sentence: 'No channel is enabled' }
  const reasons = [
    ...(failing.length > 0 ? [`Open ${failing.map(({ name }) => name).join(' or ')} to see the error`] : []),
    ...(waiting > 0 ? [`${plural(waiting, 'message')} queued`] : []),
  ]
  return {
    tone: failing.length > 0 ? ('critical' as const) : ('ok' as const),
    sentence:
      failing.length > 0
        ? `${plural(failing.length, 'channel')} ${failing.length === 1 ? 'is' : 'are'} failing`
        : `${plural(used.length, 'channel')} ${used.length === 1 ? 'is' : 'are'} enabled`,
    reasons: reasons.map((reason) => `${reason.replace(/\.$/, '')}. `).join(''),
  }
}
