'use client'

import { formatSpan } from '@/app/_client/format'
import { useDenialReason } from '@/app/_client/session'
import { useApiItems } from '@/app/_client/useApi'
import { Bytes, Count } from '@/app/_ui/Figures'
import { Panel } from '@/app/_ui/Panel'
import { ShareBar } from '@/app/_ui/QuotaBar'
import { queryState } from '@/app/_ui/States'
import { screenHref } from '@/lib/contract/plain'
import { dayMs } from '@/lib/core/time/lengths'

const MAX_RESOURCES = 8

/** Shows the daily growth of the history: by resource for this cluster, and in total for the others. */
export function CostPanel({ cluster }: { cluster: string }) {
  const refusal = useDenialReason('recordCosts')
  const query = useApiItems('recordCosts', {})
  if (refusal !== null) return null
  const own = query.data?.find((one) => one.cluster === cluster)
  const others = (query.data ?? []).filter((one) => one.cluster !== cluster)
  const maxBytesPerDay = Math.max(1, own?.resources[0]?.bytesPerDay ?? 0)
  return (
    <Panel
      title="Storage growth"
      note={
        own === undefined
          ? undefined
          : own.overMs < dayMs
            ? `per day, based on the last ${formatSpan(own.overMs)}`
            : 'a day'
      }
      foot="The estimate covers only changes. The audit log, metrics and derived data add to it."
      flush
    >
      {queryState(query, { failed: 'The storage growth could not be loaded' }) ?? (
        <table className="plain-table growth">
          <thead>
            <tr>
              <th scope="col">Resource</th>
              <th scope="col" className="num">
                Changes per day
              </th>
              <th scope="col" className="num">
                Estimated size per day
              </th>
            </tr>
          </thead>
          <tbody>
            {own?.resources.slice(0, MAX_RESOURCES).map((one) => (
              <CostRow key={one.resource} {...one} share={one.bytesPerDay / maxBytesPerDay}>
                <a className="link" href={screenHref(cluster, 'history', { resource: one.resource, noise: '1' })}>
                  {one.resource === '' ? 'no resource' : one.resource}
                </a>
              </CostRow>
            ))}
            {own !== undefined && (
              <CostRow {...own} share={null}>
                <b>{cluster}</b>
              </CostRow>
            )}
            {others.map((one) => (
              <CostRow key={one.cluster} {...one} share={null}>
                <a className="link" href={screenHref(one.cluster, 'settings')}>
                  {one.cluster}
                </a>
              </CostRow>
            ))}
          </tbody>
        </table>
      )}
    </Panel>
  )
}

interface CostRowProps {
  readonly changesPerDay: number
  readonly bytesPerDay: number
  /** The size relative to the largest resource, or null for a total row. */
  readonly share: number | null
  readonly children: React.ReactNode
}

function CostRow({ changesPerDay, bytesPerDay, share, children }: CostRowProps) {
  return (
    <tr>
      <td>{children}</td>
      <td className="num">
        <Count value={changesPerDay} />
      </td>
      <td className="num growth-by">
        {share === null ? <span /> : <ShareBar share={share} />}
        <Bytes value={bytesPerDay} />
      </td>
    </tr>
  )
}
