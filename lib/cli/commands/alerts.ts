import { type Alert, isNotice } from '../../contract'
import { endExplanationOf } from '../../format/endReasons'
import { withAsOf } from '../../format/heldAlert'
import { entrySummary } from '../../format/notice'
import { formatTimestamp } from '../../format/units'
import { timeHead } from '../changeColumns'
import { chosenCluster, clusterOption } from '../chosenCluster'
import { firstItems, limitOption } from '../pages'
import { queryCommand } from '../queryCommand'
import { severityTones } from '../severityTones'
import { Table, type TerminalColumn } from '../terminal/table'

export const alerts = queryCommand(
  {
    name: 'alerts',
    summary: 'list firing or past alerts, newest first',
    options: {
      state: {
        value: 'STATE',
        choices: ['firing', 'pending', 'resolved', 'all'],
        help: 'firing (default), pending, resolved or all',
      },
      severity: {
        value: 'SEVERITY',
        choices: ['critical', 'warning', 'info'],
        help: 'filter by severity: critical, warning or info',
      },
      rule: { value: 'NAME', help: 'filter by rule' },
      limit: { ...limitOption, help: 'maximum number of alerts (default: 50)' },
      cluster: { ...clusterOption.cluster, help: 'filter by cluster' },
    },
    examples: [
      { line: 'etcdscope alerts', description: 'list firing alerts' },
      {
        line: 'etcdscope alerts --state all --severity critical',
        description: 'list critical alerts, including resolved ones',
      },
    ],
  },
  async ({ state = 'firing', severity, rule, limit, cluster }, { source, terminal, asJson, printJson }) => {
    const { items, nextCursor, first } = await firstItems(
      async (page) =>
        source.request('alerts', {
          ...page,
          state: state === 'all' ? undefined : state,
          severity,
          rule,
          perOperation: asJson ? undefined : 'true',
          cluster: cluster && (await chosenCluster(source, cluster)).name,
        }),
      Number(limit ?? 50),
    )
    if (asJson) return printJson({ ...first, items, nextCursor })
    await terminal.write(new Table(columns, terminal).lines(items))
    if (items.length === 0) terminal.note(state === 'all' ? 'No alert has fired yet.' : `No alert is ${state}.`)
    if (nextCursor !== null) terminal.note('There are older alerts. Use --limit to show more.')
  },
)

const columns: readonly TerminalColumn<Alert>[] = [
  {
    head: 'SEVERITY',
    text: ({ severity }) => severity,
    tone: (alert) => (isNotice(alert) ? null : severityTones[alert.severity]),
  },
  { head: 'STATE', text: formatState },
  { head: timeHead('SINCE'), text: ({ startsAt }) => formatTimestamp(Date.parse(startsAt), Date.now()) },
  { head: 'CLUSTER', text: ({ cluster }) => cluster, wideOnly: true },
  { head: 'RULE', text: ({ rule }) => rule, wideOnly: true, minWidth: 12 },
  { head: 'SUMMARY', text: (alert) => withAsOf(entrySummary(alert), alert, Date.now()), minWidth: 20 },
]

function formatState(alert: Alert): string {
  const { state, silencedBy, supersededBy, acknowledged } = alert
  if (isNotice(alert) && silencedBy === null && state !== 'pending') return 'notice'
  if (endExplanationOf(alert) !== undefined) return 'closed'
  if (silencedBy !== null && state !== 'resolved') return 'silenced'
  if (supersededBy !== null && state === 'firing') return 'superseded'
  return acknowledged !== null && state === 'firing' ? 'acknowledged' : state
}
