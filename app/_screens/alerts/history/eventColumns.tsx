import type { Column } from '@/app/_ui/DataTable'
import { Time } from '@/app/_ui/Figures'
import { Status, type StatusTone } from '@/app/_ui/StatusMark'
import type { AlertEvent } from '@/lib/contract'
import { ruleTitle } from '@/lib/format/ruleTitle'
import { severityTone } from '@/lib/format/severity'
import { alertLabelsText } from '../prepareAlerts'

const kinds: Readonly<Record<AlertEvent['kind'], { readonly label: string; readonly tone: StatusTone | null }>> = {
  pending: { label: 'Pending', tone: 'progress' },
  firing: { label: 'Firing', tone: null },
  resolved: { label: 'Resolved', tone: 'ok' },
  cancelled: { label: 'Pending cleared', tone: 'unknown' },
  acknowledged: { label: 'Acknowledged', tone: 'info' },
}

const closed = { label: 'Closed', tone: 'unknown' } as const
const stateOf = ({ kind, endReason }: AlertEvent) => (endReason === undefined ? kinds[kind] : closed)

export function eventColumns(nowMs: number, onRule: (rule: string) => void): readonly Column<AlertEvent>[] {
  return [
    {
      id: 'at',
      narrow: 'side',
      head: 'When',
      width: '132px',
      text: ({ at }) => at,
      cell: ({ at }) => <Time value={at} as="moment" nowMs={nowMs} />,
    },
    {
      id: 'kind',
      head: 'State',
      width: 'minmax(150px, 0.8fr)',
      text: (event) => stateOf(event).label,
      cell: (event) => (
        <Status tone={stateOf(event).tone ?? severityTone[event.severity]}>{stateOf(event).label}</Status>
      ),
    },
    {
      id: 'rule',
      narrow: 'title',
      head: 'Rule',
      width: 'minmax(200px, 1.4fr)',
      text: ({ rule }) => rule,
      cell: ({ rule, labels }) => (
        <div>
          <button type="button" className="link" title={`Only ${rule}`} onClick={() => onRule(rule)}>
            {ruleTitle(rule)}
          </button>
          <small title={alertLabelsText(labels)}>{alertLabelsText(labels)}</small>
        </div>
      ),
    },
    {
      id: 'words',
      narrow: 'line',
      head: 'Summary',
      width: 'minmax(240px, 3fr)',
      text: ({ summary }) => summary,
      cell: ({ summary, by, note }) => {
        const who = by === null ? '' : `${by}${note === null || note === '' ? '' : `: ${note}`}`
        return (
          <div>
            <span title={summary}>{summary}</span>
            {who !== '' && <small title={who}>{who}</small>}
          </div>
        )
      },
    },
  ]
}
