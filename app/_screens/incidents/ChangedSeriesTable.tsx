import type { ChangedSeries } from '@/lib/contract'
import { changedMembersOf, changeText } from '@/lib/format/changedSeries'
import './incidents.css'

/** Shows the mean of each series before and during a period, by member. The values that changed are emphasized. */
export function ChangedSeriesTable({ rows }: { rows: readonly ChangedSeries[] }) {
  const members = changedMembersOf(rows)
  return (
    // biome-ignore lint/a11y/noNoninteractiveTabindex: A region that scrolls must be reachable by keyboard.
    <div className="overflow-x-auto" tabIndex={0}>
      <table className="plain-table incident-metrics">
        <thead>
          <tr>
            <th scope="col">Metric, before → during</th>
            {members.map((member) => (
              <th key={member} scope="col">
                {member || 'Cluster'}
              </th>
            ))}
          </tr>
        </thead>
        <tbody>
          {rows.map((row) => (
            <tr key={row.label}>
              <th scope="row" title={row.metric}>
                {row.label}
              </th>
              {members.map((member) => (
                <td key={member} data-changed={row.members.some((one) => one.member === member && one.isChanged)}>
                  {changeText(row, member)}
                </td>
              ))}
            </tr>
          ))}
        </tbody>
      </table>
    </div>
  )
}
