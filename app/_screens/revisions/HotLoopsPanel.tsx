'use client'

import { formatCount } from '@/app/_client/format'
import { useSharedSearch } from '@/app/_client/useUrlState'
import { Bytes, Count, Duration } from '@/app/_ui/Figures'
import { Panel } from '@/app/_ui/Panel'
import { objectHref } from '@/lib/contract/plain'
import type { HotLoop } from './revisionsSummary'

const maxRows = 12

/** Lists objects that are rewritten repeatedly without a meaningful change. Renders nothing if there are none. */
export function HotLoopsPanel({ cluster, loops }: { cluster: string; loops: readonly HotLoop[] }) {
  const shared = useSharedSearch()
  if (loops.length === 0) return null
  return (
    <Panel
      title="Hot loops"
      note="rewritten, nothing meaningful changed"
      foot={loops.length > maxRows ? `The ${maxRows} largest of ${formatCount(loops.length)}` : undefined}
      flush
    >
      <table className="plain-table">
        <thead>
          <tr>
            <th scope="col">Object</th>
            <th scope="col" className="num">
              Rewrites
            </th>
            <th scope="col" className="num">
              Bytes
            </th>
            <th scope="col" className="num">
              Every
            </th>
          </tr>
        </thead>
        <tbody>
          {loops.slice(0, maxRows).map((loop) => (
            <tr key={loop.key}>
              <td className="loop-key">
                <a className="link mono" title={loop.key} href={objectHref(cluster, { key: loop.key }, {}, shared)}>
                  {loop.key.replace(/^\/registry\//, '')}
                </a>
              </td>
              <td className="num">
                <Count value={loop.rewrites} />
              </td>
              <td className="num">
                <Bytes value={loop.bytes} />
              </td>
              <td className="num">
                <Duration ms={loop.everyMs} />
              </td>
            </tr>
          ))}
        </tbody>
      </table>
    </Panel>
  )
}
