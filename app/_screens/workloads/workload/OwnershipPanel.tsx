'use client'

import { useMemo } from 'react'
import { formatCount, plural } from '@/app/_client/format'
import { useSharedSearch, useUrlParam } from '@/app/_client/useUrlState'
import { Time } from '@/app/_ui/Figures'
import { Panel } from '@/app/_ui/Panel'
import { Status, type StatusTone } from '@/app/_ui/StatusMark'
import type { OwnedObject, WorkloadResponse } from '@/lib/contract'
import { objectHref } from '@/lib/contract/plain'
import { isCountReason } from '../shownReason'
import { type OwnershipRow, prepareOwnership, withoutDeleted } from './prepareOwnership'

const MAX_ROWS = 200

/** Shows the owners and dependents of the workload at the end of the range. Deleted objects are hidden by default. */
export function OwnershipPanel({ cluster, workload }: { cluster: string; workload: WorkloadResponse }) {
  const [param, setParam] = useUrlParam('owned')
  const rows = useMemo(() => prepareOwnership(workload), [workload])
  const existing = useMemo(() => withoutDeleted(rows), [rows])
  const deletedCount = rows.length - existing.length
  const all = param === 'all'
  const shown = (all ? rows : existing).slice(0, MAX_ROWS)
  const omittedCount = (all ? rows : existing).length - shown.length
  return (
    <Panel
      className="ownership-panel"
      title="Ownership"
      note={`${plural(existing.length - 1, 'object')} at the end of the range`}
      flush
      foot={
        (deletedCount > 0 || omittedCount > 0) && (
          <>
            {omittedCount > 0 && <span>{formatCount(omittedCount)} more are not listed here.</span>}
            {deletedCount > 0 && (
              <button type="button" className="link" onClick={() => setParam(all ? null : 'all')}>
                {all ? 'Hide deleted' : `Show ${formatCount(deletedCount)} deleted`}
              </button>
            )}
          </>
        )
      }
    >
      <ul className="ownership">
        {shown.map((row) => (
          <OwnedRow key={row.id} cluster={cluster} row={row} />
        ))}
      </ul>
    </Panel>
  )
}

function OwnedRow({ cluster, row }: { cluster: string; row: OwnershipRow }) {
  const shared = useSharedSearch()
  const { object } = row
  return (
    <li data-gone={row.gone} data-root={object === null} style={{ ['--depth' as string]: row.depth }}>
      <span className="ownership-name">
        <span className="mid">{row.kind} </span>
        {object === null ? (
          <b>{row.name}</b>
        ) : (
          <a href={objectHref(cluster, { key: row.key }, {}, shared)} title={row.key}>
            {row.name}
          </a>
        )}
        {object !== null && relationLabels[object.relation] !== '' && (
          <span className="dim"> {relationLabels[object.relation]}</span>
        )}
        {row.node !== null && (
          <span className="mid">
            {' '}
            on <a href={objectHref(cluster, { key: row.node.key }, {}, shared)}>{row.node.name}</a>
            {row.node.status !== null && row.node.status !== 'Current' && (
              <span className="tone-warn"> ({row.node.reason ?? row.node.status})</span>
            )}
          </span>
        )}
      </span>
      {object !== null && <ObjectStatus object={object} />}
    </li>
  )
}

const relationLabels: Readonly<Record<OwnedObject['relation'], string>> = {
  owner: 'owns it',
  owned: '',
  autoscaler: 'scales it',
  service: 'selects its pods',
  endpoints: '',
  volume: 'mounted',
  node: '',
}

const tones: Readonly<Record<string, StatusTone>> = {
  Current: 'ok',
  InProgress: 'progress',
  Failed: 'critical',
  Terminating: 'info',
}

function ObjectStatus({ object }: { object: OwnedObject }) {
  if (object.to !== null) {
    return (
      <span className="dim">
        gone <Time value={object.to} />
      </span>
    )
  }
  if (object.status === null) return null
  return (
    <span title={object.reason ?? undefined}>
      <Status tone={tones[object.status] ?? 'unknown'}>
        {object.reason === null || isCountReason(object.reason) ? object.status : object.reason}
      </Status>
    </span>
  )
}
