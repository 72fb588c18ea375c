import type { Column } from '@/app/_ui/DataTable'
import { Time } from '@/app/_ui/Figures'
import { Status, type StatusTone } from '@/app/_ui/StatusMark'
import type { Alert } from '@/lib/contract'
import { isNotice } from '@/lib/contract/plain'
import { endExplanationOf } from '@/lib/format/endReasons'
import { entrySummary } from '@/lib/format/notice'
import { ruleTitle } from '@/lib/format/ruleTitle'
import { severityTone } from '@/lib/format/severity'
import { acknowledgementText } from '../deliveryText'
import { alertDurationText, alertLabelsText, alertSummaryText, entryHref, findingOf } from '../prepareAlerts'

function stateOf(alert: Alert): { readonly label: string; readonly tone: StatusTone } {
  if (isNotice(alert)) return { label: 'Notice', tone: 'info' }
  if (alert.state === 'firing') return { label: 'Firing', tone: severityTone[alert.severity] }
  return endExplanationOf(alert) ? { label: 'Closed', tone: 'unknown' } : { label: 'Resolved', tone: 'ok' }
}

/** The duration of a notice is only the window of its rule. */
const durationOf = (alert: Alert, nowMs: number) => (isNotice(alert) ? '' : alertDurationText(alert, nowMs))

/** The labels of one change do not describe its operation. */
const labelsOf = ({ labels, operation }: Alert) => (operation ? '' : alertLabelsText(labels))

export function alertColumns(nowMs: number, onRule: (rule: string) => void): readonly Column<Alert>[] {
  return [
    {
      id: 'at',
      narrow: 'side',
      head: 'Fired',
      width: '132px',
      text: ({ startsAt }) => startsAt,
      cell: ({ startsAt }) => <Time value={startsAt} as="moment" nowMs={nowMs} />,
    },
    {
      id: 'state',
      head: 'State',
      width: 'minmax(110px, 0.6fr)',
      text: (alert) => stateOf(alert).label,
      cell: (alert) => (
        <div title={endExplanationOf(alert)}>
          <Status tone={stateOf(alert).tone}>{stateOf(alert).label}</Status>
          <small>{alert.severity}</small>
        </div>
      ),
    },
    {
      id: 'duration',
      head: 'Duration',
      width: '110px',
      text: (alert) => durationOf(alert, nowMs),
      cell: (alert) => durationOf(alert, nowMs),
    },
    {
      id: 'rule',
      narrow: 'title',
      head: 'Rule',
      width: 'minmax(200px, 1.4fr)',
      text: ({ rule }) => rule,
      cell: (alert) => (
        <div>
          <button type="button" className="link" title={`Only ${alert.rule}`} onClick={() => onRule(alert.rule)}>
            {ruleTitle(alert.rule)}
          </button>
          <small title={labelsOf(alert)}>{labelsOf(alert)}</small>
        </div>
      ),
    },
    {
      id: 'words',
      narrow: 'line',
      head: 'Summary',
      width: 'minmax(240px, 3fr)',
      text: entrySummary,
      cell(alert) {
        const acknowledged = acknowledgementText([alert], nowMs)
        return (
          <div>
            <a className="link" href={entryHref(alert)} title={entrySummary(alert)}>
              {isNotice(alert) ? findingOf(alert) : alertSummaryText(alert)}
            </a>
            {acknowledged !== null && <small title={acknowledged}>{acknowledged}</small>}
          </div>
        )
      },
    },
  ]
}
