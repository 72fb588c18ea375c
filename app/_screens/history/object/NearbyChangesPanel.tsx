'use client'

import { useQuery } from '@tanstack/react-query'
import { useMemo } from 'react'
import { formatCount } from '@/app/_client/format'
import { useRange } from '@/app/_client/range'
import { apiQuery } from '@/app/_client/useApi'
import { useSharedSearch } from '@/app/_client/useUrlState'
import { Panel } from '@/app/_ui/Panel'
import { queryState } from '@/app/_ui/States'
import type { Change } from '@/lib/contract'
import { objectHref } from '@/lib/contract/plain'
import { writerOf } from '@/lib/format/author'
import { withoutDerived } from '../../overview/recentConfigChanges'
import { ChangeSummary, ObjectName } from '../change/ChangeParts'
import { rowIdOf } from '../changeId'
import { nearbyRows } from './prepareNearby'

const WINDOW_MS = 60_000
const MAX_CHANGES = 500
const LIVE_EVERY_MS = 1000
/** How long to wait after the window ends before it counts as complete, because recording lags behind etcd. */
const RECORDING_LAG_MS = 5000

/** Other configuration changes in the same namespace or under the same prefix, within a minute of a version. */
export function NearbyChangesPanel({ cluster, version }: { cluster: string; version: Change | null }) {
  const atMs = version === null ? 0 : Date.parse(version.at)
  const namespace = version?.namespace ?? null
  const parent = version?.key?.replace(/[^/]*$/, '') || undefined
  const around = {
    from: String(atMs - WINDOW_MS),
    to: String(atMs + WINDOW_MS),
    significance: ['spec', 'metadata'],
    resource: withoutDerived,
    ...(namespace === null ? { prefix: parent } : { namespace: [namespace] }),
    order: 'asc',
    limit: MAX_CHANGES,
  } as const
  const { nowMs } = useRange()
  const settled = nowMs > atMs + WINDOW_MS + RECORDING_LAG_MS
  const query = useQuery({
    ...apiQuery('changes', { cluster, ...around }),
    // A past window cannot change, so use a query key that live updates do not invalidate.
    ...(settled && { queryKey: ['recorded', cluster, 'around', around] }),
    enabled: version !== null,
    meta: { everyMs: LIVE_EVERY_MS },
  })
  const shared = useSharedSearch()
  const items = query.data?.items
  const nearby = useMemo(() => (version === null ? null : nearbyRows(items ?? [], version)), [items, version])
  if (version === null || nearby === null) return null
  return (
    <Panel
      title="Within a minute"
      className="nearby-panel"
      note={namespace === null ? parent : `namespace ${namespace}`}
      flush
    >
      {queryState(query, {
        failed: 'The changes around it could not be loaded',
        isEmpty: nearby.rows.length <= 1,
        empty: { title: 'No other configuration change' },
      }) ?? (
        <ul className="nearby-list">
          {nearby.rows.map(({ change, offset, self, times }) => (
            <li key={rowIdOf(change)} data-self={self}>
              <time dateTime={change.at}>{offset}</time>
              {self ? (
                <b>This change</b>
              ) : (
                <div>
                  <a className="nearby-name" href={objectHref(cluster, change, { to: change.revision }, shared)}>
                    <ObjectName change={change} />
                  </a>
                  <small>
                    <ChangeSummary change={change} />
                    {[writerOf(change), times > 1 && `${formatCount(times)} times`].filter(Boolean).join(', ')}
                  </small>
                </div>
              )}
            </li>
          ))}
        </ul>
      )}
      {nearby.left > 0 && <p className="nearby-left">{formatCount(nearby.left)} more changes to other keys</p>}
    </Panel>
  )
}
