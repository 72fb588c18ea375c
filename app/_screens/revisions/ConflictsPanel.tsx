'use client'

import { useRange } from '@/app/_client/range'
import { useApi } from '@/app/_client/useApi'
import { useSharedSearch } from '@/app/_client/useUrlState'
import { Count, Time } from '@/app/_ui/Figures'
import { Panel } from '@/app/_ui/Panel'
import { objectHref } from '@/lib/contract/plain'
import './revisions.css'

/** Lists field manager conflicts: fields that are repeatedly changed back to an earlier value. `objectKey` limits it to one object. */
export function ConflictsPanel({ cluster, objectKey }: { cluster: string; objectKey?: string }) {
  const { params } = useRange()
  const shared = useSharedSearch()
  const { data } = useApi('fights', { cluster, key: objectKey, ...params })
  if (data === undefined) return null
  const examined = (
    <>
      in the newest changes{' '}
      {data.examinedFrom ? (
        <>
          since <Time value={data.examinedFrom} as="moment" />
        </>
      ) : (
        'of this range'
      )}
    </>
  )
  if (data.items.length === 0) {
    return data.truncated && objectKey === undefined ? <p className="dim">No conflict was found {examined}.</p> : null
  }
  return (
    <Panel title="Controller conflicts" note={data.truncated ? examined : 'values that keep returning'} flush>
      <table className="plain-table">
        <thead>
          <tr>
            <th scope="col">Field</th>
            <th scope="col">Written by</th>
            <th scope="col" className="num">
              Times
            </th>
          </tr>
        </thead>
        <tbody>
          {data.items.map(({ key, name, field, managers, turns }) => (
            <tr key={key}>
              <td className={objectKey === undefined ? 'loop-key' : 'conflict-field'}>
                <a className="link" title={key} href={objectHref(cluster, { key }, {}, shared)}>
                  {objectKey === undefined && <b>{name} </b>}
                  <span className="mono">{field}</span>
                </a>
              </td>
              <td>{[...new Set(managers)].join(' and ')}</td>
              <td className="num">
                <Count value={turns} />
              </td>
            </tr>
          ))}
        </tbody>
      </table>
    </Panel>
  )
}
