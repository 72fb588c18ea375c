'use client'

import { useQuery } from '@tanstack/react-query'
import { formatCount } from '@/app/_client/format'
import { showLine } from '@/app/_client/keyName'
import { useRange } from '@/app/_client/range'
import { apiQuery } from '@/app/_client/useApi'
import { useSharedSearch, useUrlParam } from '@/app/_client/useUrlState'
import { Revision, Time } from '@/app/_ui/Figures'
import { Panel } from '@/app/_ui/Panel'
import { EmptyState, queryState } from '@/app/_ui/States'
import { useDeferredRows } from '@/app/_ui/useStableRows'
import type { Change, Cluster } from '@/lib/contract'
import { allHistoryHref, objectHref, screenHref } from '@/lib/contract/plain'
import { ChangeSummary, Writer } from '../history/change/ChangeParts'
import { objectNameParts } from '../history/objectNames'
import {
  helmReleaseOf,
  type RecentChange,
  recentConfigChanges,
  separateConfiguration,
  withoutDerived,
} from './recentConfigChanges'

const MAX_ROWS = 8
/** Fetch more than is shown, because repeated keys, data keys and counters are filtered out afterwards. */
const FETCH_LIMIT = 200
const REFRESH_MS = 1000

interface RecentChangesPanelProps {
  readonly clusters: readonly Cluster[]
  /** True if `clusters` contains every watched cluster. */
  readonly isAllClusters: boolean
  /** The number of heartbeat and status writes in the time range, or null while it is unknown. */
  readonly noise: number | null
}

/** Lists recent configuration changes, newest first. Heartbeats and status writes are only counted. */
export function RecentChangesPanel({ clusters, isAllClusters, noise }: RecentChangesPanelProps) {
  const { params, isChosen } = useRange()
  // Unless the user selected a time range, show the newest changes regardless of their age.
  const rangeParams = isChosen ? params : {}
  const names = isAllClusters ? undefined : clusters.map(({ name }) => name)
  const queryOf = (op: Change['op'][]) => ({
    ...apiQuery('allChanges', {
      cluster: names,
      significance: ['spec', 'metadata'],
      resource: withoutDerived,
      op,
      ...rangeParams,
      limit: FETCH_LIMIT,
    }),
    enabled: clusters.length > 0,
    meta: { everyMs: REFRESH_MS },
  })
  // Fetch updates separately. Otherwise, a program that keeps creating keys could fill the whole result limit.
  const updates = useQuery(queryOf(['update']))
  const others = useQuery(queryOf(['create', 'delete']))
  const items = [...(updates.data?.items ?? []), ...(others.data?.items ?? [])].sort((a, b) =>
    Number(b.epoch - a.epoch || BigInt(b.revision) - BigInt(a.revision)),
  )
  const pages = clusters.map(({ name }) => ({
    cluster: name,
    changes: items.filter(({ cluster }) => cluster === name),
  }))
  const changes = recentConfigChanges(pages, MAX_ROWS)
  const data = pages.reduce((sum, page) => sum + separateConfiguration(page.changes).data, 0)
  // Hold back new rows while the pointer is over the list, so that rows do not move under it.
  const held = useDeferredRows(changes, rowId, true)
  const [first] = clusters
  const shared = useSharedSearch()
  const [label] = useUrlParam('label')
  const several = clusters.length > 1
  const empty = clusters.every(({ coverage }) => coverage.length === 0)
    ? { title: 'Nothing is recorded yet' }
    : items.length > 0
      ? { title: 'No configuration among the newest changes', children: 'History lists all changes.' }
      : { title: 'No configuration change in this range', children: 'Try a longer time range.' }
  const hasAuthors = clusters.some(({ contents }) => contents.kubernetes !== false)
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
          first !== undefined && (
            <a
              className="link text-xs"
              href={several ? allHistoryHref({ label }, shared) : screenHref(first.name, 'history', {}, shared)}
            >
              Open history
            </a>
          )
        )
      }
      foot={
        <span>
          {noise === null ? 'Heartbeat' : `${formatCount(noise)} heartbeat`} and status writes hidden in this range
          {data > 0 && `. At least ${formatCount(data)} writes of data keys and counters are listed only in History`}
        </span>
      }
    >
      {changes.length > 0 ? (
        <div {...held.watch}>
          <ChangeList changes={held.shown} several={several} hasAuthors={hasAuthors} />
        </div>
      ) : (
        (queryState(others.isSuccess ? updates : others, { failed: 'The change log could not be loaded' }) ?? (
          <EmptyState {...empty} />
        ))
      )}
    </Panel>
  )
}

const rowId = ({ cluster, change }: Pick<RecentChange, 'cluster' | 'change'>) =>
  `${cluster} ${change.epoch} ${change.revision} ${change.ordinal}`

function ChangeList({
  changes,
  several,
  hasAuthors,
}: {
  changes: readonly RecentChange[]
  several: boolean
  hasAuthors: boolean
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
          {changes.map(({ cluster, change, times }) => (
            <tr key={rowId({ cluster, change })}>
              <td className="mono dim">
                <Time value={change.at} />
              </td>
              <td>
                <ObjectName cluster={cluster} change={change} times={times} several={several} />
              </td>
              <td>
                <ChangeSummary change={change} />
              </td>
              {hasAuthors && (
                <td className="mid lately-author">
                  <Writer change={change} />
                </td>
              )}
              <td className="num">
                <Revision value={change.revision} />
              </td>
            </tr>
          ))}
        </tbody>
      </table>
    </div>
  )
}

function ObjectName({ cluster, change, times, several }: RecentChange & { several: boolean }) {
  const where = [change.namespace, several ? cluster : null, times > 1 ? `${formatCount(times)} changes` : null]
    .filter((part) => part !== null)
    .join(', ')
  const release = helmReleaseOf(change)
  const { kind, name } =
    release === null ? objectNameParts(change) : { kind: 'Helm release', name: showLine(release.name) }
  return (
    <a href={objectHref(cluster, change, { to: change.revision })} className="lately-object" title={change.key ?? name}>
      {kind !== null && <span className="dim">{kind}</span>}{' '}
      <b className={kind === null ? 'mono' : undefined}>{name}</b>
      {where !== '' && <small>{where}</small>}
    </a>
  )
}
