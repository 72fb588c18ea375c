'use client'

import { useMemo } from 'react'
import { CaveatScope } from '@/app/_client/caveats'
import { plural } from '@/app/_client/format'
import { useRange } from '@/app/_client/range'
import { useApi } from '@/app/_client/useApi'
import { useSharedSearch } from '@/app/_client/useUrlState'
import { ScopeCaveats } from '@/app/_ui/Caveats'
import { Panel } from '@/app/_ui/Panel'
import { EmptyState, queryState } from '@/app/_ui/States'
import type { Change } from '@/lib/contract'
import { objectHref } from '@/lib/contract/plain'
import { writerOf } from '@/lib/format/author'
import { editHref } from '../../overview/prepareEdits'
import { withoutDerived } from '../../overview/recentConfigChanges'
import { ChangeSummary, ObjectName } from '../change/ChangeParts'
import { rowIdOf } from '../changeId'
import { GroupSummary, groupNameParts } from '../log/GroupParts'
import { nearbyRows } from './prepareNearby'

const WINDOW_MS = 60_000
/** On each side of the version. The nearest ones are read first. */
const MAX_CHANGES = 250
const LIVE_EVERY_MS = 1000
/** How long to wait after the window ends before it counts as complete, because recording lags behind etcd. */
const RECORDING_LAG_MS = 5000

/** Other configuration changes in the same namespace or under the same prefix, within a minute of a version. */
export const NearbyChangesPanel = ({ cluster, version }: { cluster: string; version: Change | null }) =>
  version && (
    <CaveatScope>
      <NearbyChanges cluster={cluster} version={version} />
    </CaveatScope>
  )

function NearbyChanges({ cluster, version }: { cluster: string; version: Change }) {
  const atMs = Date.parse(version.at)
  const { namespace } = version
  const parent = version.key?.replace(/[^/]*$/, '') || undefined
  const settled = useRange().nowMs > atMs + WINDOW_MS + RECORDING_LAG_MS
  const filter = {
    cluster,
    significance: ['spec', 'metadata'],
    resource: withoutDerived,
    ...(namespace === null ? { prefix: parent } : { namespace: [namespace] }),
    limit: MAX_CHANGES,
    grouping: 'true',
  } as const
  // A past window cannot change, so it gets a topic that live updates do not announce.
  const options = { refresh: { topic: settled ? 'recorded' : 'changes', everyMs: LIVE_EVERY_MS } } as const
  const before = useApi(
    'changes',
    { ...filter, from: String(atMs - WINDOW_MS), to: String(atMs), order: 'desc' },
    options,
  )
  const after = useApi(
    'changes',
    { ...filter, from: String(atMs + 1), to: String(atMs + WINDOW_MS), order: 'asc' },
    options,
  )
  const shared = useSharedSearch()
  const nearby = useMemo(
    () => nearbyRows([...(after.data?.items.toReversed() ?? []), ...(before.data?.items ?? [])], version),
    [before.data, after.data, version],
  )
  const hasMore = [before, after].some(({ data }) => data?.nextCursor)
  const isEmpty = nearby.rows.every(({ entry, self }) => self && entry.changes.length === 1)
  return (
    <Panel
      title="Within a minute"
      className="nearby-panel"
      note={namespace === null ? parent : `namespace ${namespace}`}
      flush
    >
      <ScopeCaveats />
      {queryState(before.data === undefined ? before : after, {
        failed: 'The changes around it could not be loaded',
      }) ??
        (isEmpty && !hasMore ? (
          <EmptyState title="No other configuration change" />
        ) : (
          <ul className="nearby-list">
            {nearby.rows.map(({ entry, change, offset, self }) => (
              <li key={rowIdOf(change)} data-self={self}>
                <time dateTime={change.at}>{offset}</time>
                {entry.kind !== 'change' ? (
                  <div>
                    {self && <b>This change, in </b>}
                    <a className="nearby-name" href={editHref(cluster, entry)}>
                      {groupNameParts(entry).name}
                    </a>
                    <small>
                      <GroupSummary entry={entry} isMinimum={hasMore} />
                      {writerOf(change)}
                    </small>
                  </div>
                ) : self ? (
                  <b>This change</b>
                ) : (
                  <div>
                    <a className="nearby-name" href={objectHref(cluster, change, { to: change.revision }, shared)}>
                      <ObjectName
                        change={{ ...change, namespace: change.namespace === namespace ? null : change.namespace }}
                      />
                    </a>
                    <small>
                      <ChangeSummary change={change} />
                      {writerOf(change)}
                    </small>
                  </div>
                )}
              </li>
            ))}
          </ul>
        ))}
      {(hasMore || nearby.left > 0) && (
        <p className="nearby-left">
          {hasMore ? 'There are more changes. History lists them all.' : plural(nearby.left, 'more change')}
        </p>
      )}
    </Panel>
  )
}
