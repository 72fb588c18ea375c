import type { Column } from '@/app/_ui/DataTable'
import { Status, type StatusTone } from '@/app/_ui/StatusMark'
import type { Alert, AlertRule } from '@/lib/contract'
import { isNotice, ruleHref } from '@/lib/contract/plain'
import { ruleTitle } from '@/lib/format/ruleTitle'
import { highestSeverity, severityTone } from '@/lib/format/severity'
import { measureText, templatePreview, thresholdsText } from './ruleText'

const states: Readonly<Record<AlertRule['state'], { readonly rank: number; readonly label: string }>> = {
  firing: { rank: 0, label: 'Firing' },
  pending: { rank: 1, label: 'Pending' },
  inactive: { rank: 2, label: 'Inactive' },
  disabled: { rank: 3, label: 'Disabled' },
}
const sources: Readonly<Record<AlertRule['source'], string>> = {
  builtin: 'built-in',
  database: 'custom',
  settings: 'config file',
}

export function ruleColumns(cluster: string, firing: readonly Alert[] = []): readonly Column<AlertRule>[] {
  return [
    { id: 'group', head: 'Topic', width: '186px', sort: ({ group }) => group, cell: ({ group }) => group },
    {
      id: 'name',
      narrow: 'title',
      head: 'Rule',
      width: 'minmax(220px, 3.4fr)',
      sort: ({ name }) => ruleTitle(name),
      text: ({ name }) => name,
      cell: (rule) => (
        <div>
          <a className="link" href={ruleHref(cluster, rule.id)} title={rule.name}>
            {ruleTitle(rule.name)}
          </a>
          <small title={purposeOf(rule)}>{rule.missingInput ?? purposeOf(rule)}</small>
        </div>
      ),
    },
    {
      id: 'state',
      narrow: 'side',
      head: 'State',
      width: '104px',
      sort: ({ state, missingInput }) => states[state].rank + (missingInput ? 0.5 : 0),
      text: stateLabel,
      cell: (rule) => <Status tone={toneOf(rule, firing)}>{stateLabel(rule)}</Status>,
    },
    {
      id: 'condition',
      narrow: 'line',
      head: 'Fires when',
      width: 'minmax(260px, 3fr)',
      sort: (rule) => measureText(rule.measure, rule.expression),
      cell: (rule) => {
        const measured = measureText(rule.measure, rule.expression)
        return (
          <div>
            <span title={measured}>{measured}</span>
            <small title={thresholdsText(rule)}>{thresholdsText(rule)}</small>
          </div>
        )
      },
    },
    {
      id: 'source',
      head: 'Source',
      width: '116px',
      sort: ({ source }) => sources[source],
      cell: ({ source, modified }) => (
        <span className="mid">{modified ? `${sources[source]}, edited` : sources[source]}</span>
      ),
      narrow: 'off',
    },
  ]
}

const stateLabel = ({ state, error, missingInput }: AlertRule) =>
  error !== null ? 'Error' : state === 'inactive' && missingInput ? 'No data' : states[state].label

const purposeOf = ({ runbook, annotations }: AlertRule) =>
  runbook?.meaning.replaceAll('`', '') ?? templatePreview(annotations.summary ?? '')

function toneOf(rule: AlertRule, firing: readonly Alert[]): StatusTone {
  if (rule.error !== null) return 'warn'
  if (rule.state === 'disabled') return 'unknown'
  if (rule.state === 'pending') return 'progress'
  if (rule.state === 'inactive') return rule.missingInput ? 'unknown' : 'ok'
  const own = firing.filter(({ ruleId }) => ruleId === rule.id)
  return severityTone[highestSeverity(own.filter((alert) => !isNotice(alert))) ?? (own.length > 0 ? 'info' : 'warning')]
}
