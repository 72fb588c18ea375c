import type { Incident } from '../../contract'
import { impactLabels, incidentDuration } from '../../format/incident'
import { formatTimestamp } from '../../format/units'
import { timeHead } from '../changeColumns'
import { chosenCluster, clusterOption } from '../chosenCluster'
import { queryCommand } from '../queryCommand'
import { severityTones } from '../severityTones'
import { Table, type TerminalColumn } from '../terminal/table'
import { visibleLines } from '../terminal/visibleText'
import { parseTimeOption } from '../timeOptions'

export const incidents = queryCommand(
  {
    name: 'incidents',
    summary: 'list incidents, or explain one',
    arguments: { id: { placeholder: 'ID', help: 'show the causes and evidence of this incident', optional: true } },
    options: {
      from: { value: 'TIME', help: 'start time (default: 24h)' },
      to: { value: 'TIME', help: 'end time' },
      ...clusterOption,
    },
    examples: [
      { line: 'etcdscope incidents', description: 'list the incidents of the last day' },
      { line: 'etcdscope incidents --from 7d --json', description: 'print a week of incidents with their causes' },
    ],
  },
  async (values, { source, terminal, asJson, printJson }) => {
    const cluster = (await chosenCluster(source, values.cluster)).name
    if (values.id !== undefined) {
      const incident = await source.request('incident', { cluster, id: values.id })
      return asJson ? printJson(incident) : terminal.write(visibleLines(describe(incident)))
    }
    const from = parseTimeOption(values.from ?? '24h', 'from')
    const response = await source.request('incidents', { cluster, from, to: parseTimeOption(values.to, 'to') })
    if (asJson) return printJson(response)
    const { items, truncatedBefore } = response
    await terminal.write(new Table(columns, terminal).lines(items))
    for (const open of items.filter(({ to }) => to === null)) await terminal.write(visibleLines(`\n${describe(open)}`))
    if (items.length === 0) terminal.note('No incident was found in the recorded metrics.')
    if (truncatedBefore !== null) terminal.note(`Times before ${timeOf(truncatedBefore)} were not analyzed.`)
  },
)

const timeOf = (time: string) => formatTimestamp(Date.parse(time), Date.now())

const columns: readonly TerminalColumn<Incident>[] = [
  { head: 'ID', text: ({ id }) => id },
  { head: 'SEVERITY', text: ({ severity }) => severity, tone: ({ severity }) => severityTones[severity] },
  { head: timeHead('START'), text: ({ from }) => timeOf(from) },
  { head: 'DURATION', text: (incident) => incidentDuration(incident, Date.now()) },
  { head: 'IMPACT', text: ({ impact }) => impactLabels[impact.level], wideOnly: true },
  { head: 'CAUSE', text: ({ title }) => title, minWidth: 20 },
]

function describe(incident: Incident): string {
  const { title, from, impact, causes, observations } = incident
  const lines = [`${title}, from ${timeOf(from)}, ${incidentDuration(incident, Date.now())}`, impact.summary]
  for (const [index, { summary, evidence, nextStep }] of causes.entries()) {
    lines.push('', `${index + 1}. ${summary}`)
    lines.push(
      ...evidence.map(({ text, supports }) => `   ${supports ? '+' : '-'} ${text}`),
      `   Next step: ${nextStep}`,
    )
  }
  if (observations.length > 0) lines.push('', 'Observations:', ...observations.map((text) => `   ${text}`))
  return `${lines.join('\n')}\n`
}
