import { leaderChangeLabel } from '@/app/_charts/leaderChangeLabels'
import { exactTimestamp, formatDuration, formatMetric, formatTimestamp } from '@/app/_client/format'
import { MarkTag } from '@/app/_ui/MarkTag'
import { StatusMark } from '@/app/_ui/StatusMark'
import { leaderChangeHref, leaderChangeId } from '@/lib/contract/plain'
import { classificationText } from '@/lib/format/leaderChangeText'
import { severityTone } from '@/lib/format/severity'
import type { FiringRow } from './prepareBacktest'

/** The maximum number of rows. A longer list would only show that the rule is noisy, which the total already shows. */
const SHOWN = 50

interface FiringsTableProps {
  readonly rows: readonly FiringRow[]
  readonly unit: string
  readonly cluster: string
}

export function FiringsTable({ rows, unit, cluster }: FiringsTableProps) {
  if (rows.length === 0)
    return <p className="backtest-none">It would not have fired. Drag the threshold to see when it would.</p>
  return (
    <div className="backtest-table">
      <table className="plain-table">
        <thead>
          <tr>
            <th className="end">No.</th>
            <th>What</th>
            <th>From</th>
            <th className="end">Open</th>
            <th className="end">Peak</th>
            <th>At the same time</th>
          </tr>
        </thead>
        <tbody>
          {rows.slice(0, SHOWN).map((row) => (
            <tr key={row.number}>
              <td className="end num">{row.number}</td>
              <td>
                <span className="firing-subject">
                  <StatusMark tone={severityTone[row.severity]} />
                  <span className="mono">{row.subject}</span>
                </span>
              </td>
              <td title={exactTimestamp(row.fromMs)}>{formatTimestamp(row.fromMs, 0)}</td>
              <td className="end num">{row.openMs === null ? 'ongoing' : formatDuration(row.openMs)}</td>
              <td className="end num">{row.peak === null ? 'no data' : formatMetric(row.peak, unit)}</td>
              <td>
                {row.leaderChange !== null && (
                  <a className="link" href={leaderChangeHref(cluster, leaderChangeId(row.leaderChange))}>
                    <MarkTag kind={leaderChangeLabel(row.leaderChange).mark} />{' '}
                    {row.leaderChange.planned
                      ? `${classificationText(row.leaderChange)} leader change`
                      : 'leader change'}
                  </a>
                )}
              </td>
            </tr>
          ))}
        </tbody>
      </table>
      {rows.length > SHOWN && <p className="backtest-none">{rows.length - SHOWN} earlier ones are not listed.</p>}
    </div>
  )
}
