'use client'

import { formatDuration } from '@/app/_client/format'
import { useRange } from '@/app/_client/range'
import { useApiItems } from '@/app/_client/useApi'
import { useSharedSearch } from '@/app/_client/useUrlState'
import { Panel } from '@/app/_ui/Panel'
import type { PendingDeletion } from '@/lib/contract'
import { screenHref } from '@/lib/contract/plain'

/** A deletion counts as stuck after this time. */
const STUCK_AFTER_MS = 60_000

/** Lists objects that are stuck in deletion, with the finalizers that block them. Renders nothing if there are none. */
export function DeletionsPanel({ cluster }: { cluster: string }) {
  const { nowMs } = useRange()
  const shared = useSharedSearch()
  const { data } = useApiItems('deletions', { cluster })
  const stuck = (data ?? []).filter(({ since }) => nowMs - Date.parse(since) > STUCK_AFTER_MS)
  if (stuck.length === 0) return null
  return (
    <Panel title="Stuck in deletion" flush>
      <table className="plain-table deletions">
        <thead>
          <tr>
            <th scope="col">Object</th>
            <th scope="col">Since</th>
            <th scope="col">Waits for</th>
          </tr>
        </thead>
        <tbody>
          {stuck.map((one) => (
            <tr key={one.key}>
              <td>
                <a href={screenHref(cluster, 'history/object', { key: one.key }, shared)}>
                  {one.kind} <b>{one.name}</b>
                </a>{' '}
                <span className="mid">{one.namespace}</span>
              </td>
              <td>{formatDuration(nowMs - Date.parse(one.since))}</td>
              <td>
                <Blockers of={one} />
              </td>
            </tr>
          ))}
        </tbody>
      </table>
    </Panel>
  )
}

function Blockers({ of: { waitsFor, remarks } }: { of: PendingDeletion }) {
  if (waitsFor.length + remarks.length === 0) return <span className="mid">its grace period</span>
  return (
    <>
      {waitsFor.map(({ finalizer, words }) => (
        <div key={finalizer}>
          <span className="mono">{finalizer}</span>: {words}
        </div>
      ))}
      {remarks.map((remark) => (
        <small key={remark} className="mid">
          {remark}
        </small>
      ))}
    </>
  )
}
