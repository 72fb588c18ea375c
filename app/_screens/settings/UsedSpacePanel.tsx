import { Bytes } from '@/app/_ui/Figures'
import { Panel } from '@/app/_ui/Panel'
import { ShareBar } from '@/app/_ui/QuotaBar'
import type { RetentionResponse, SpaceUse } from '@/lib/contract'

const titles: Readonly<Record<SpaceUse, string>> = {
  changes: 'Changes',
  chain: 'Hash chain',
  audit: 'Audit log',
  counts: 'Counts for charts',
  workloads: 'Workload states',
  metrics: 'Metrics',
  logs: "etcd's log",
  alerts: 'Alerts and incidents',
  other: 'Other',
}

export function UsedSpacePanel({ retention: { usedBy, usedBytes } }: { retention: RetentionResponse }) {
  if (usedBy.length === 0) return null
  return (
    <Panel title="Used space" note="of all clusters, with keys and indexes" flush>
      <table className="plain-table growth">
        <thead>
          <tr>
            <th scope="col">Data</th>
            <th scope="col" className="num">
              Size
            </th>
          </tr>
        </thead>
        <tbody>
          {usedBy
            .toSorted((a, b) => b.bytes - a.bytes)
            .map(({ use, bytes }) => (
              <tr key={use}>
                <td>{titles[use]}</td>
                <td className="num growth-by">
                  <ShareBar share={bytes / usedBytes} />
                  <Bytes value={bytes} />
                </td>
              </tr>
            ))}
        </tbody>
      </table>
    </Panel>
  )
}
