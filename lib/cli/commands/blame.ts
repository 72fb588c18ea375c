import type { AnswerOf } from '../../contract'
import { personOf } from '../../words/author'
import { timeColumn } from '../changeColumns'
import { chosenCluster, clusterOption } from '../chosenCluster'
import { isManagedField, managedFieldsOption } from '../managedFields'
import { keyArgument, keyMeant, namespaceOption } from '../objectKey'
import { question } from '../question'
import { type Column, Table } from '../terminal/table'
import { typedMoment } from '../typedMoment'

export const blame = question(
  {
    name: 'blame',
    summary: 'show who last changed each line of a value, and when',
    about: '"<=12345" means that the line changed in that revision or in an earlier one that was not recorded.',
    arguments: { key: keyArgument },
    options: {
      at: { value: 'REV|TIME', help: 'a revision (12345) or a time (1h, yesterday, 2026-01-31 14:00)' },
      ...namespaceOption,
      ...clusterOption,
      ...managedFieldsOption,
    },
    examples: [{ line: 'etcdscope blame deploy/web -n shop', does: 'show who wrote each line of a Deployment' }],
  },
  async ({ key, at, namespace, cluster, ...more }, { source, terminal, asJson, printJson }) => {
    const { name } = await chosenCluster(source, cluster)
    const answer = await source.ask('blame', {
      ...(await keyMeant(source, name, key, namespace)),
      cluster: name,
      at: typedMoment(at, 'at'),
    })
    if (asJson) return printJson(answer)
    const isShown = ({ path }: Line) => more['show-managed-fields'] || !isManagedField(path)
    await terminal.write(new Table(columns, terminal).lines(answer.lines.filter(isShown)))
    if (answer.note !== null) terminal.note(answer.note)
  },
)

type Line = AnswerOf<'blame'>['lines'][number]

const columns: readonly Column<Line>[] = [
  { head: 'REVISION', text: revisionWords, align: 'end' },
  { ...timeColumn, text: ({ at }) => (at === null ? '' : timeColumn.text({ at })), tone: () => 'dim' },
  {
    head: 'BY',
    text: ({ user, actingAs = null, manager }) => (user === undefined ? (manager ?? '') : personOf({ user, actingAs })),
    tone: () => 'name',
    least: 9,
  },
  { head: 'LINE', text: ({ text }) => text, least: 30 },
]

function revisionWords({ revision, afterGap }: Line): string {
  if (revision === null) return 'older'
  return afterGap ? `<=${revision}` : revision
}
