import type { ChangeOperation } from '../../contract'
import { writerOf } from '../../format/author'
import { changedObjectName } from '../../format/operationName'
import { incidentRoles, operationTitle } from '../../format/operationText'
import { sh } from '../../format/shellQuote'
import { formatTimestamp, plural } from '../../format/units'
import { chosenCluster, clusterOption } from '../chosenCluster'
import { chosenOperation } from '../chosenOperation'
import { queryCommand } from '../queryCommand'
import { quietly } from '../source/source'
import { visibleLines } from '../terminal/visibleText'
import { colorizeDiff } from './diff'

export const operation = queryCommand(
  {
    name: 'operation',
    summary: 'show what one release, sync, command or transaction changed',
    about:
      'Prints its author, outcome and incidents, one diff of all its changes, and the command that prepares its rollback. ' +
      'For a commit or a release with several operations, shows the newest.',
    arguments: {
      what: {
        placeholder: 'WHAT',
        help: 'the revision of any of its changes, a Git commit, or the name of a Helm release',
      },
    },
    options: clusterOption,
    examples: [
      { line: 'etcdscope operation 12345', description: 'show the operation that revision 12345 is part of' },
      { line: 'etcdscope operation 8088f4c', description: 'show what the sync of a commit changed' },
      { line: 'etcdscope operation shop/boutique', description: 'show the latest run of a Helm release' },
    ],
  },
  async ({ what, cluster }, { source, terminal, asJson, printJson }) => {
    const { name } = await chosenCluster(source, cluster)
    const { id, others } = await chosenOperation(source, name, what)
    const query = { cluster: name, id, limit: 200 }
    const found = await source.request('changeOperation', query)
    for (let cursor = found.nextCursor; cursor !== null;) {
      const page = await quietly(source).request('changeOperation', { ...query, cursor })
      found.items.push(...page.items)
      cursor = page.nextCursor
    }
    if (asJson) {
      await printJson({ ...found, nextCursor: null })
      return 0
    }
    await terminal.write(`${terminal.paint('strong', visibleLines(operationTitle(found)))}\n`)
    await terminal.write(visibleLines(`${factsOf(found, name).join('\n')}\n\n`))
    for (const { change, diff } of found.items) {
      const text = diff?.unified || `${changedObjectName(change)}: ${change.summary}\n`
      await terminal.write(colorizeDiff(visibleLines(text), terminal.paint))
    }
    for (const other of others) terminal.note(visibleLines(`Also found: ${other.id}, ${operationTitle(other)}`))
    return 0
  },
)

function factsOf(found: ChangeOperation, cluster: string): string[] {
  const { id, from, changes, truncated, outcome, incidents, undo } = found
  const epoch = undo === null ? [] : ['--epoch', String(undo.epoch)]
  const rollback =
    undo?.key && sh`etcdscope rollback -c ${cluster} --undo ${undo.undo} ${epoch} --related -- ${undo.key}`.text
  return [
    `ID:        ${id}`,
    `Author:    ${writerOf(found) ?? 'unknown'}`,
    `Time:      ${formatTimestamp(Date.parse(from), Date.now())}`,
    `Changes:   ${truncated ? 'at least ' : ''}${plural(changes, 'change')}`,
    `Outcome:   ${outcome.text}`,
    ...incidents.map((one) => `Incident:  ${incidentRoles[one.role]} ${one.id}, ${one.title}`),
    ...(rollback ? [`Roll back: ${rollback}`] : []),
  ]
}
