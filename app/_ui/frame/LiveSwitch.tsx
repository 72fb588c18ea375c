'use client'

import { formatClock } from '@/app/_client/format'
import { useConnectivity } from '@/app/_client/live/connectivity'
import { useStreamState } from '@/app/_client/live/LiveProvider'
import { useRange } from '@/app/_client/range'
import { serverNowMs } from '@/app/_client/serverClock'
import { useUrlState } from '@/app/_client/useUrlState'
import { Icon } from '../Icon'

/**
 * Shows and toggles whether the page is live. It is never green, because it says nothing about the cluster.
 * The pause time is stored in the URL.
 */
export function LiveSwitch({ hasRange }: { hasRange: boolean }) {
  const [{ pausedAtMs }, update] = useUrlState()
  const { following, state } = useRange()
  const stream = useStreamState()
  const { asOfMs } = useConnectivity()
  const isStopped = pausedAtMs !== null || (hasRange && !following)
  const toggle = () => {
    if (!isStopped) return update({ pausedAtMs: Math.floor(serverNowMs() / 1000) * 1000 })
    update({ pausedAtMs: null, zoom: null, ...(state.range.kind === 'absolute' && { range: lastHour }) })
  }
  const label = () => {
    if (pausedAtMs !== null) return `Paused at ${formatClock(pausedAtMs)}`
    if (asOfMs !== null) return asOfMs === 0 ? 'Not connected' : `As of ${formatClock(asOfMs)}`
    if (isStopped) return 'Fixed range'
    return stream === 'polling' ? 'Every 10 s' : 'Auto-refresh'
  }
  const hint = stream === 'polling' ? 'A proxy blocks live updates, so the page polls' : 'Pause live updates'
  return (
    <button
      type="button"
      className="btn live-btn"
      data-tone="plain"
      data-stream={stream}
      aria-pressed={!isStopped}
      title={isStopped ? 'Resume live updates' : hint}
      onClick={toggle}
    >
      {isStopped ? <Icon name="pause" size={14} /> : <i className="live-dot" />}
      <span>{label()}</span>
    </button>
  )
}

const lastHour = { kind: 'relative', duration: '1h' } as const
