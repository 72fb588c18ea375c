import type { Explanation, ExplanationStep } from '../../contract'
import { authorOrManager } from '../../format/author'
import { objectName, shownSteps, stepAuthor } from '../../format/explanation'
import { timeColumn } from '../changeColumns'
import { chosenCluster, clusterOption } from '../chosenCluster'
import { keyArgument, namespaceOption, resolveKey } from '../objectKey'
import { queryCommand } from '../queryCommand'
import { Table, type TerminalColumn } from '../terminal/table'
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
    },
    examples: [
      { line: 'etcdscope explain deploy/mailer -n shop', description: 'find out why a Deployment is degraded' },
      { line: 'etcdscope explain svc/web -n shop --at 2h', description: 'explain an outage that is already over' },
    ],
  },
  async ({ key, cluster, namespace, at }, { source, terminal, asJson, printJson }) => {
    const { name } = await chosenCluster(source, cluster)
    const resolved = await resolveKey(source, name, key, namespace)
    const result = await source.request('explain', {
      cluster: name,
      key: 'key' in resolved ? resolved.key : key,
      at: parseRevisionOrTime(at, 'at'),
    })
    if (asJson) return printJson(result)
    const { symptom, causes, recentChanges, incomplete } = result
    if (symptom === null) return terminal.note(`${objectName(result)} ${withoutSymptom(result)}`)
    await terminal.write(new Table(stepColumns, terminal).lines(shownSteps(result)))
    const [root] = causes
    if (root?.change)
      terminal.note(
        `To undo the cause, run: etcdscope rollback ${quoted(root.key)} --undo ${root.revision} --cluster ${quoted(name)}`,
      )
    if (root !== undefined) return
    terminal.note(`No cause was found.${incomplete ? ' Part of the history is not recorded or not accessible.' : ''}`)
    if (recentChanges.length === 0) return
    terminal.note('These recent changes are not known to be related:')
    await terminal.write(new Table(changeColumns, terminal).lines(recentChanges))
  },
)

const withoutSymptom = ({ state }: Explanation) =>
  state === 'unknown' ? 'cannot be read as a Kubernetes object.' : 'has no problem that etcdscope can detect.'

/** Quotes a word for the shell, because the names of RBAC objects can contain any character. */
const quoted = (word: string) => (/^[\w./:-]+$/.test(word) ? word : `'${word.replaceAll("'", "'\\''")}'`)

const stepColumns: readonly TerminalColumn<ExplanationStep>[] = [
  timeColumn,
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
  { head: 'CHANGE', text: ({ summary }) => summary, minWidth: 20 },
]
