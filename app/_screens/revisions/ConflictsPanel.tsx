'use client'

import { useRange } from '@/app/_client/range'
import { useApi } from '@/app/_client/useApi'
import { useSharedSearch } from '@/app/_client/useUrlState'
import { Count, Time } from '@/app/_ui/Figures'
import { Panel } from '@/app/_ui/Panel'
import { objectHref } from '@/lib/contract/plain'

/** Lists field manager conflicts: fields that are repeatedly changed back to an earlier value. */
export function ConflictsPanel({ cluster }: { cluster: string }) {
  const { params } = useRange()
  const shared = useSharedSearch()
  const { data } = useApi('fights', { cluster, ...params })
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
    return data.truncated ? <p className="dim">No conflict was found {examined}.</p> : null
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
              <td className="loop-key">
                <a className="link" title={key} href={objectHref(cluster, { key }, {}, shared)}>
                  <b>{name}</b> <span className="mono">{field}</span>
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
