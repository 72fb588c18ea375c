'use client'

import { useMemo } from 'react'
import { formatCount } from '@/app/_client/format'
import { useSharedSearch } from '@/app/_client/useUrlState'
import { Revision } from '@/app/_ui/Figures'
import { Panel } from '@/app/_ui/Panel'
import { EmptyState, queryState } from '@/app/_ui/States'
import { useDeferredRows } from '@/app/_ui/useStableRows'
import type { Cluster } from '@/lib/contract'
import { screenHref } from '@/lib/contract/plain'
import { mayContinue } from '@/lib/format/changeEntries'
import { plural } from '@/lib/format/units'
import { ChangeSummary, ChangeTime, Writer } from '../history/change/ChangeParts'
import { rowIdOf } from '../history/changeId'
import { GroupSummary, groupNameParts } from '../history/log/GroupParts'
import { editHref, editNameParts } from './prepareEdits'
import { MAX_ROWS, type RecentChange, recentConfigChanges, separateConfiguration } from './recentConfigChanges'
import { useRecentChanges } from './useRecentChanges'

interface RecentChangesPanelProps {
  readonly cluster: Cluster
  /** The number of heartbeat and status writes in the time range, or null while it is unknown. */
  readonly noise: number | null
}

/** Lists recent configuration changes, newest first. Heartbeats and status writes are only counted. */
export function RecentChangesPanel({ cluster, noise }: RecentChangesPanelProps) {
  const { items, ends, reading, skipped, skippedKeys, query } = useRecentChanges(cluster.name)
  // Hold back new changes while the pointer is over the list, so that rows do not move under it.
  const byTime = useMemo(() => items.toSorted((a, b) => Date.parse(b.at) - Date.parse(a.at)), [items])
  const held = useDeferredRows(byTime, rowIdOf, true)
  const changes = useMemo(() => recentConfigChanges(held.shown, MAX_ROWS), [held.shown])
  const { data } = useMemo(() => separateConfiguration(held.shown), [held.shown])
  const isMinimum = ({ group }: RecentChange) =>
    (group?.kind === 'rewrites' ? [ends.updates] : [ends.updates, ends.others]).some(
      (end) => end !== undefined && (group === undefined || mayContinue(group, end)),
    )
  const shared = useSharedSearch()
  const historyHref = (params: { noise?: '1' }) => screenHref(cluster.name, 'history', params, shared)
  const empty =
    cluster.coverage.length === 0
      ? { title: 'Nothing is recorded yet' }
      : items.length > 0
        ? { title: 'No configuration among the newest changes', children: 'History lists all changes.' }
        : { title: 'No configuration change in this range', children: 'Try a longer time range.' }
  const hasAuthors = cluster.contents.kubernetes !== false
  return (
    <Panel
      title="Recent configuration changes"
      flush
      className="lately-panel"
      actions={
        held.waiting > 0 ? (
          <button type="button" className="new-rows" onClick={held.release}>
            {formatCount(held.waiting)} new, show
          </button>
        ) : (
          <a className="link text-xs" href={historyHref({})}>
            Open history
          </a>
        )
      }
      foot={
        <span>
          <a className="link link-in-text" href={historyHref({ noise: '1' })}>
            {noise === null ? 'Routine writes' : plural(noise, 'routine write')}
          </a>{' '}
          hidden in this range
          {data > 0 && `. At least ${formatCount(data)} writes of counters are listed only in History`}
          {query.isError && changes.length > 0 && '. Some changes could not be loaded'}
          {reading.isReading && '. Loading older changes…'}
          {skippedKeys !== '' && `. Older ${skippedKeys} are listed only in History`}
          {reading.isStopped &&
            `. Updates${skipped.length > 0 ? ` by ${skipped.join(', ')}` : ''} before the newest ${formatCount(reading.loaded)} are listed only in History`}
        </span>
      }
    >
      {changes.length > 0 ? (
        <div {...held.watch}>
          <ChangeList cluster={cluster.name} {...{ changes, hasAuthors, isMinimum }} />
        </div>
      ) : (
        (queryState(query, { failed: 'The change log could not be loaded' }) ?? <EmptyState query={query} {...empty} />)
      )}
    </Panel>
  )
}

const rowId = ({ change }: RecentChange) => `${change.epoch} ${change.revision} ${change.ordinal}`

function ChangeList({
  cluster,
  changes,
  hasAuthors,
  isMinimum,
}: {
  changes: readonly RecentChange[]
  cluster: string
  hasAuthors: boolean
  /** Whether a row can have older changes that are not loaded. */
  isMinimum: (row: RecentChange) => boolean
}) {
  return (
    <div className="overflow-x-auto">
      <table className="plain-table lately">
        <thead>
          <tr>
            <th>Time</th>
            <th>Object</th>
            <th>Change</th>
            {hasAuthors && <th>Author</th>}
            <th className="num">Revision</th>
          </tr>
        </thead>
        <tbody>
          {changes.map((row) => (
            <tr key={rowId(row)}>
              <td className="mono dim">
                <ChangeTime change={row.change} />
              </td>
              <td>
                <ObjectName {...row} isMinimum={isMinimum(row)} cluster={cluster} />
              </td>
              <td>
                {row.group === undefined ? (
                  <ChangeSummary change={row.change} />
                ) : (
                  <GroupSummary entry={row.group} isMinimum={isMinimum(row)} />
                )}
              </td>
              {hasAuthors && (
                <td className="mid lately-author">
                  {row.group?.kind !== 'first-read' && <Writer change={row.change} />}
                </td>
              )}
              <td className="num">
                <Revision value={row.change.revision} />
              </td>
            </tr>
          ))}
        </tbody>
      </table>
    </div>
  )
}

function ObjectName(props: RecentChange & { cluster: string; isMinimum: boolean }) {
  const { cluster, change, times, group, isMinimum } = props
  const parts = group && groupNameParts(group)
  const count =
    group === undefined && times > 1 ? `latest of ${isMinimum ? 'at least ' : ''}${formatCount(times)} changes` : null
  const where = [parts?.where ?? change.namespace, count].filter((part) => part !== null).join(', ')
  const { kind, name } = parts ?? editNameParts(change)
  const href = editHref(cluster, group ?? { kind: 'change', change, changes: [change] })
  return (
    <a href={href} className="lately-object" title={parts?.name ?? change.key ?? name}>
      {kind && <span className="dim">{kind}</span>} <b className={kind === null ? 'mono' : undefined}>{name}</b>
      {where !== '' && <small>{where}</small>}
    </a>
  )
}
