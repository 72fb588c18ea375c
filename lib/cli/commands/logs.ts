import type { LogLine } from '../../contract/clusters/etcdLog'
import { estimatedMark } from '../../format/estimatedTime'
import { logText } from '../../format/logLine'
import { timeColumn } from '../changeColumns'
import { chosenCluster, clusterOption } from '../chosenCluster'
import { firstItems, limitOption } from '../pages'
import { queryCommand } from '../queryCommand'
import { Table, type TerminalColumn, writeRows } from '../terminal/table'

export const logs = queryCommand(
  {
    name: 'logs',
    summary: "show the newest lines of etcd's log, from all members",
    options: {
      since: { value: 'TIME', help: 'start of the range (default: 1h)' },
      until: { value: 'TIME', help: 'end of the range (default: now)' },
      member: { value: 'NAME', help: 'filter by member' },
      level: {
        value: 'LEVEL',
        choices: ['info', 'warn', 'error', 'fatal'],
        help: 'lowest level: info, warn, error or fatal',
      },
      limit: { ...limitOption, help: 'maximum number of lines (default: 50)' },
      ...clusterOption,
    },
    examples: [{ line: 'etcdscope logs --level warn --since 15m', description: 'show recent warnings and errors' }],
  },
  async ({ since, until, member, level, limit, cluster }, { source, terminal, asJson, printJson }) => {
    const { name } = await chosenCluster(source, cluster)
    const { items, nextCursor, first } = await firstItems(
      (page) => source.request('logLines', { ...page, cluster: name, from: since, to: until, member, level }),
      Number(limit ?? 50),
    )
    if (asJson) return printJson({ ...first, items, nextCursor })
    await writeRows(new Table(columns, terminal), items.toReversed(), terminal)
    if (items.length === 0) terminal.note('No log lines are stored for this range.')
    if (nextCursor !== null) terminal.note('There are older lines. Use --limit to show more.')
  },
)

const columns: readonly TerminalColumn<LogLine>[] = [
  {
    head: timeColumn.head,
    text: ({ at, fields }) => `${fields.isTimeEstimated ? estimatedMark : ''}${timeColumn.text({ at })}`,
    note: ({ fields }) =>
      fields.isTimeEstimated
        ? `${estimatedMark} Estimated time. The line has no timestamp of its own, or no time zone.`
        : null,
  },
  { head: 'MEMBER', text: ({ member }) => member },
  { head: 'LEVEL', text: ({ level }) => level },
  { head: 'MESSAGE', text: logText, minWidth: 30 },
]
