import type { AuthChange } from '../../contract'
import { AppError } from '../../core/errors'
import { wideningOf } from '../../format/authEdit'
import { timeColumn, timeHead } from '../changeColumns'
import { chosenCluster, clusterOption } from '../chosenCluster'
import { firstItems, limitOption } from '../pages'
import { queryCommand } from '../queryCommand'
import { Table, type TerminalColumn, writeRows } from '../terminal/table'
import { parseTimeOption } from '../timeOptions'

const defaultLimit = 50

export const authChanges = queryCommand(
  {
    name: 'auth-changes',
    summary: "list the changes of etcd's users and roles, newest last",
    about: 'etcd stores no times, so each change has the two times between which it was made.',
    options: {
      from: { value: 'TIME', help: 'start time (default: 24h)' },
      to: { value: 'TIME', help: 'end time' },
      limit: { ...limitOption, help: `maximum number of changes (default: ${defaultLimit})` },
      ...clusterOption,
    },
    examples: [{ line: 'etcdscope auth-changes --from 30d', description: 'list the changes of the last 30 days' }],
  },
  async (values, { source, terminal, asJson, printJson }) => {
    const { name: cluster } = await chosenCluster(source, values.cluster)
    const range = { from: parseTimeOption(values.from ?? '24h', 'from'), to: parseTimeOption(values.to, 'to') }
    const { items, nextCursor, first } = await firstItems(
      (page) => source.request('authChanges', { cluster, ...range, ...page }),
      Number(values.limit ?? defaultLimit),
    )
    if (items.length === 0 && !first.readable)
      throw new AppError('NOT_COVERED', "The changes of etcd's users and roles are unknown.")
    if (asJson) await printJson({ ...first, items, nextCursor })
    else await writeRows(new Table(columns, terminal), items.toReversed(), terminal)
    if (items.length === 0 && !asJson) terminal.note('No change was found in the recorded part of this range.')
    if (nextCursor !== null) terminal.note('There are older changes. Use --limit to show more.')
  },
)

const columns: readonly TerminalColumn<AuthChange>[] = [
  { head: timeHead('AFTER'), text: ({ from }) => timeColumn.text({ at: from }) },
  { head: timeHead('BEFORE'), text: ({ to }) => timeColumn.text({ at: to }) },
  { head: 'ACCESS', text: (change) => wideningOf(change) ?? '', tone: ({ widens }) => (widens ? 'bad' : null) },
  { head: 'CHANGE', text: ({ summary }) => summary, minWidth: 24 },
]
