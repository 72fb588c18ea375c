'use client'

import { exactTimestamp, formatClock } from '@/app/_client/format'
import { useMemberStates, useSeries } from '@/app/_client/queries'
import { useApi } from '@/app/_client/useApi'
import { LoadingState } from '@/app/_ui/States'
import type { LeaderChange } from '@/lib/contract'
import { ChangeLine } from '../../history/change/ChangeLine'
import { configurationOf, withoutDerived } from '../../overview/recentConfigChanges'
import { memberMetrics } from '../memberMetrics'
import { comparisonWindows } from './prepareComparison'
import { type NearbyEvent, prepareNearby } from './prepareNearby'

/** Causes precede effects, so more rows are shown from before the leader change than from after it. */
const ROWS_BEFORE = 5
const ROWS_AFTER = 3
/** Restarts and defragmentations are relevant over a wider window than object changes. */
const MEMBER_WINDOW_MS = 5 * 60_000
const STEP_MS = 15_000

/** Lists the configuration changes, member outages and defragmentations around a leader change. */
export function NearbySection({ cluster, change }: { cluster: string; change: LeaderChange }) {
  const { around, atMs } = comparisonWindows(change)
  const wide = { from: String(atMs - MEMBER_WINDOW_MS), to: String(atMs + MEMBER_WINDOW_MS) }
  const filter = { significance: ['spec', 'metadata'], resource: withoutDerived, limit: 200 } as const
  const before = useApi('changes', { cluster, ...filter, from: String(around.fromMs), to: String(atMs), order: 'desc' })
  const after = useApi('changes', { cluster, ...filter, from: String(atMs + 1), to: String(around.toMs), order: 'asc' })
  const earlier = configurationOf(before.data?.items ?? [])
  const later = configurationOf(after.data?.items.toReversed() ?? [])
  const changes = [...earlier.slice(0, ROWS_BEFORE), ...later.slice(-ROWS_AFTER)]
  const hasMore = changes.length < earlier.length + later.length || [before, after].some(({ data }) => data?.nextCursor)
  const states = useMemberStates(cluster, wide)
  const defrag = useSeries(cluster, { metric: memberMetrics.defrag, ...wide, stepMs: STEP_MS, agg: 'rate' })
  const loading = before.data === undefined || after.data === undefined || states.data === undefined
  const found = prepareNearby({ changes, states: states.data ?? [], defrag: defrag.data })
  return (
    <section aria-label="Nearby">
      <h3>Nearby</h3>
      {loading ? (
        <LoadingState />
      ) : found.length === 0 ? (
        <p className="incident-none">No configuration changes, member outages or defragmentations were recorded</p>
      ) : (
        <ul className="moment-list">
          {found.map((one) => (
            <li key={one.id}>
              <time className="mono" title={exactTimestamp(one.atMs)} dateTime={new Date(one.atMs).toISOString()}>
                {formatClock(one.atMs)}
              </time>
              <EventDescription cluster={cluster} one={one} />
            </li>
          ))}
          {hasMore && (
            <li>
              <span />
              <span className="dim">and more</span>
            </li>
          )}
        </ul>
      )}
    </section>
  )
}

function EventDescription({ cluster, one }: { cluster: string; one: NearbyEvent }) {
  if (one.kind !== 'change') {
    return (
      <span>
        <b className="mono">{one.name}</b> {one.text}
      </span>
    )
  }
  return <ChangeLine cluster={cluster} change={one.change} />
}
