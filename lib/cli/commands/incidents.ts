import type { IncidentCause, IncidentDetail, ListedIncident } from '../../contract'
import { hasCaveat } from '../../contract/plain'
import { changeText } from '../../format/changedSeries'
import { exportVariablesCommand, exportVariablesLabel } from '../../format/commandVariables'
import {
  basisLabels,
  causeLabel,
  impactLabel,
  incidentDuration,
  noteHeading,
  symptomsHeading,
  unexplainedLabel,
} from '../../format/incident'
import { factLines, factsHeading } from '../../format/incidentFacts'
import { logGroupsHeading, logGroupText, unquotedLogGroups } from '../../format/logGroup'
import { presentStep } from '../../format/presentStep'
import type { Shell } from '../../format/shellQuote'
import { formatTimestamp } from '../../format/units'
import { timeHead } from '../changeColumns'
import { chosenCluster, clusterOption } from '../chosenCluster'
import { problemLines } from '../problemLines'
import { queryCommand } from '../queryCommand'
import { severityTones } from '../severityTones'
import { quietly } from '../source/source'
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
      about: { value: 'SUBJECT', help: 'etcd, kubernetes or all (default: all, and etcd with --json)' },
      ...clusterOption,
    },
    examples: [
      { line: 'etcdscope incidents', description: 'list the incidents of the last day' },
      {
        line: 'etcdscope incidents --from 7d --json',
        description: "print a week of etcd's incidents with their causes",
      },
      {
        line: 'etcdscope incidents --about kubernetes --json',
        description: 'print the incidents of Kubernetes objects',
      },
    ],
  },
  async (values, { source, terminal, asJson, printJson }) => {
    const present = await chosenCluster(source, values.cluster)
    const cluster = present.name
    const describeWithValues = async (incident: Parameters<typeof describe>[0]) => {
      const members =
        incident.to === null && incident.problem === undefined
          ? (await quietly(source).request('members', { cluster })).items
          : []
      return describe(incident, (advice, cause) => exportVariablesCommand(advice, cause, present, members))
    }
    if (values.id !== undefined) {
      const incident = await source.request('incident', { cluster, id: values.id })
      return asJson ? printJson(incident) : terminal.write(visibleLines(await describeWithValues(incident)))
    }
    const from = parseTimeOption(values.from ?? '24h', 'from')
    const about = values.about ?? (asJson ? undefined : 'all')
    const response = await source.request('incidents', { cluster, from, to: parseTimeOption(values.to, 'to'), about })
    if (asJson) return printJson(response)
    const { items } = response
    await terminal.write(new Table(columns, terminal).lines(items))
    for (const { problem: _, ...open } of items.filter(({ to, problem }) => to === null && problem === undefined))
      await terminal.write(visibleLines(`\n${await describeWithValues(open)}`))
    if (items.length === 0 && !hasCaveat(response, 'unfinished'))
      terminal.note('No incident was found in the recorded data.')
  },
)

const maxChangedSeries = 5

const timeOf = (time: string) => formatTimestamp(Date.parse(time), Date.now())

const columns: readonly TerminalColumn<ListedIncident>[] = [
  { head: 'ID', text: ({ id }) => id },
  { head: 'SEVERITY', text: ({ severity }) => severity, tone: ({ severity }) => severityTones[severity] },
  { head: timeHead('START'), text: ({ from }) => timeOf(from) },
  { head: 'DURATION', text: (incident) => incidentDuration(incident, Date.now()) },
  { head: 'IMPACT', text: impactLabel, wideOnly: true },
  { head: 'TITLE', text: ({ title }) => title, minWidth: 20 },
]

const section = (name: string, texts: readonly string[]) =>
  texts.length === 0 ? [] : ['', `${name}:`, ...texts.map((text) => `   ${text}`)]

function describe(
  incident: Omit<ListedIncident, 'problem'> & Partial<IncidentDetail>,
  exportOf: (advice: string, cause: IncidentCause) => Shell | null,
): string {
  const { title, from, impact, causes, observations, precededBy = [], assessments = [], notes = [] } = incident
  const lines = [`${title}, from ${timeOf(from)}, ${incidentDuration(incident, Date.now())}`, impact.summary]
  lines.push(
    ...section(
      factsHeading,
      factLines(incident, (ms) => formatTimestamp(ms, Date.now())),
    ),
  )
  for (const [index, cause] of causes.entries()) {
    const { summary, evidence, unexplained = [], check } = cause
    const step = presentStep(incident, cause)
    const values = exportOf(step.text, cause)
    lines.push('', `${index + 1}. ${causeLabel(cause, index)}: ${summary}`)
    lines.push(
      ...evidence.map(({ text, supports }) => `   ${supports ? '+' : '-'} ${text}`),
      ...unexplained.map(({ text }) => `   ${unexplainedLabel}: ${text}`),
      ...(check ? [`   To confirm: ${check}`] : []),
      `   ${step.label}: ${step.text}`,
      ...(values ? [`   ${exportVariablesLabel}: ${values}`] : []),
    )
  }
  const sections = {
    ...(incident.problem && problemLines(incident.problem, timeOf)),
    [logGroupsHeading]: unquotedLogGroups(incident).map(logGroupText),
    [symptomsHeading]: observations,
    'What changed just before': precededBy.map(({ at, summary }) => `${timeOf(at)} ${summary}`),
    'What changed in the metrics': (incident.changedSeries ?? []).slice(0, maxChangedSeries).map((row) => {
      const changed = row.members.filter(({ isChanged }) => isChanged)
      return `${row.label}: ${changed.map(({ member }) => `${member} ${changeText(row, member)}`.trim()).join(', ')}`
    }),
    Assessments:
      assessments.length < 2
        ? []
        : assessments.map((one) => `${timeOf(one.at)} ${basisLabels[one.basis]}: ${one.title}`),
    Notes: notes.flatMap((note) => [
      `${timeOf(note.at)} ${noteHeading(note)}`,
      ...note.text
        .split('\n')
        .filter(Boolean)
        .map((line) => `  ${line}`),
    ]),
  }
  for (const [name, texts] of Object.entries(sections)) lines.push(...section(name, texts))
  return `${lines.join('\n')}\n`
}
