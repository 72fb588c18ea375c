import type { Explanation, ExplanationStep } from '../../contract'
import { authorOrManager } from '../../format/author'
import { contextNote } from '../../format/clusterCommands'
import {
  noKnownCauseText,
  objectName,
  otherChanges,
  reasonLabels,
  revertedText,
  shownSteps,
  stepAuthor,
  stepText,
} from '../../format/explanation'
import { sh } from '../../format/shellQuote'
import { shortSummary } from '../../format/shortSummary'
import { timeColumn } from '../changeColumns'
import { chosenCluster, clusterOption } from '../chosenCluster'
import { keyArgument, namespaceOption, resolveKey } from '../objectKey'
import { queryCommand } from '../queryCommand'
import { Table, type TerminalColumn, writeRows } from '../terminal/table'
import { visibleLines } from '../terminal/visibleText'
import { parseRevisionOrTime } from '../timeOptions'

export const explain = queryCommand(
  {
    name: 'explain',
    summary: 'show which change broke or deleted a Kubernetes object',
    about: 'The chain starts with the symptom and ends with the cause. In JSON output, the cause comes first.',
    arguments: { key: keyArgument },
    options: {
      ...clusterOption,
      ...namespaceOption,
      at: { value: 'REV|TIME', help: 'a revision (12345) or a time (1h, yesterday, 2026-01-31 14:00)' },
      since: {
        value: 'REV|TIME',
        help: 'rank the changes around the start of a failure, even if the object looks healthy',
      },
    },
    examples: [
      { line: 'etcdscope explain deploy/mailer -n shop', description: 'find out why a Deployment is degraded' },
      { line: 'etcdscope explain svc/web -n shop --at 2h', description: 'explain an outage that is already over' },
      { line: 'etcdscope explain ns/shop --since 30m', description: 'ask what changed when requests began to fail' },
    ],
  },
  async ({ key, cluster, namespace, at, since }, { source, terminal, asJson, printJson }) => {
    const { name, commandTarget } = await chosenCluster(source, cluster)
    const resolved = await resolveKey(source, name, key, namespace)
    const result = await source.request('explain', {
      cluster: name,
      key: 'key' in resolved ? resolved.key : key,
      at: parseRevisionOrTime(at, 'at'),
      since: parseRevisionOrTime(since, 'since'),
    })
    if (asJson) return printJson(result)
    const {
      symptom,
      causes: [root],
      suspects,
    } = result
    const advice = ({ key, revision, canRollBack, operation }: ExplanationStep) => [
      ...(operation.length > 0
        ? [`Same operation: ${operation.map((one) => `${one.resource}/${one.name}`).join(', ')}`]
        : []),
      ...(canRollBack
        ? [`To undo it, run: ${sh`etcdscope rollback ${key} --undo ${revision} --cluster ${name}`}`]
        : []),
    ]
    if (symptom === null) terminal.note(`${objectName(result)} ${withoutSymptom(result)}`)
    else await writeRows(new Table(stepColumns, terminal), shownSteps(result), terminal)
    if (symptom === null && since === undefined) return terminal.note('If it fails anyway, add --since TIME.')
    const { remedy } = root ?? result.evidence[0] ?? {}
    const remedyLines = remedy
      ? [remedy.text, `Run: ${remedy.command}`, commandTarget && contextNote(commandTarget)]
      : []
    for (const line of remedyLines) if (line) terminal.note(visibleLines(line))
    if (root?.reverted) terminal.note(`The root cause was ${revertedText}.`)
    if (root !== undefined) for (const line of advice(root)) terminal.note(visibleLines(line))
    else terminal.note(suspects.length > 0 ? 'No cause is proven.' : noKnownCauseText)
    const entries = suspects.map((one, index) =>
      [
        `${index + 1}. ${stepText(one)} (revision ${one.revision})`,
        `${reasonLabels.for}: ${one.reasonsFor.join(' ')}`,
        ...(one.reasonsAgainst.length > 0 ? [`${reasonLabels.against}: ${one.reasonsAgainst.join(' ')}`] : []),
        ...advice(one),
      ].join('\n   '),
    )
    if (entries.length > 0) await terminal.write(visibleLines(`Possibly related:\n${entries.join('\n')}\n`))
    const others = otherChanges(result)
    if (others.length === 0) return
    terminal.note('These recent changes are not known to be related:')
    await writeRows(new Table(changeColumns, terminal), others, terminal)
  },
)

const withoutSymptom = ({ state }: Explanation) =>
  state === 'unknown' ? 'cannot be read as a Kubernetes object.' : 'has no problem that etcdscope can detect.'

const stepColumns: readonly TerminalColumn<ExplanationStep>[] = [
  {
    ...timeColumn,
    text: (step) => timeColumn.text(step.change ?? step),
    note: ({ change }) => timeColumn.note(change ?? {}),
  },
  { head: 'REVISION', text: ({ revision }) => revision, align: 'end' },
  { head: 'OBJECT', text: objectName, minWidth: 20 },
  { head: 'AUTHOR', text: (step) => stepAuthor(step) ?? '', minWidth: 12 },
  { head: 'WHAT HAPPENED', text: ({ summary }) => summary, minWidth: 30 },
]

const changeColumns: readonly TerminalColumn<Explanation['recentChanges'][number]>[] = [
  timeColumn,
  { head: 'REVISION', text: ({ revision }) => revision, align: 'end' },
  { head: 'OBJECT', text: ({ resource, name }) => `${resource}/${name}`, minWidth: 20 },
  { head: 'AUTHOR', text: authorOrManager, minWidth: 12 },
  { head: 'CHANGE', text: ({ summary }) => shortSummary(summary), minWidth: 20 },
]
