import { hasMemberData, type LeaderChange } from '../../contract'
import { AppError } from '../../core/errors'
import { estimatedMark } from '../../format/estimatedTime'
import {
  causeTitle,
  electionsText,
  leaderChangeType,
  leaderChangeWhen,
  leaderlessText,
} from '../../format/leaderChangeText'
import { leaderMoveText } from '../../format/leaderMove'
import { formatTimestamp } from '../../format/units'
import { timeColumn } from '../changeColumns'
import { chosenCluster, clusterOption } from '../chosenCluster'
import { limitOption } from '../pages'
import { queryCommand } from '../queryCommand'
import { Table, type TerminalColumn, writeRows } from '../terminal/table'
import { parseTimeOption } from '../timeOptions'

const defaultLimit = 50

export const leaderChanges = queryCommand(
  {
    name: 'leader-changes',
    summary: 'list leader changes with their type and likely cause, newest last',
    about: 'A change is planned if the leader handed over, and unplanned if the leader was lost.',
    options: {
      from: { value: 'TIME', help: 'start time (default: 24h)' },
      to: { value: 'TIME', help: 'end time' },
      limit: { ...limitOption, help: `maximum number of changes (default: ${defaultLimit})` },
      ...clusterOption,
    },
    examples: [
      { line: 'etcdscope leader-changes', description: 'list the leader changes of the last day' },
      { line: 'etcdscope leader-changes --from 7d --json', description: 'print a week of changes with their evidence' },
    ],
  },
  async (values, { source, terminal, asJson, printJson }) => {
    const cluster = await chosenCluster(source, values.cluster)
    const limit = Number(values.limit ?? defaultLimit)
    const response = await source.request('leaderChanges', {
      cluster: cluster.name,
      from: parseTimeOption(values.from ?? '24h', 'from'),
      to: parseTimeOption(values.to, 'to'),
      // The response does not say whether older changes exist.
      limit: limit + 1,
    })
    const items = response.items.slice(0, limit)
    if (items.length === 0 && !hasMemberData(cluster))
      throw new AppError('NOT_COVERED', "Leader changes are unknown. They need etcd's endpoints, metrics or log.")
    if (asJson) await printJson({ ...response, items })
    else await writeRows(new Table(columns, terminal), items.toReversed(), terminal)
    if (items.length === 0 && !asJson) terminal.note('No leader change was seen in the recorded part of this range.')
    if (response.items.length > limit) terminal.note('There are older leader changes. Use --limit to show more.')
  },
)

const importedNote = `${estimatedMark} The change was derived from metrics. It happened at this time or before, and more elections are possible.`

const unobservedNote = (change: LeaderChange) =>
  `${estimatedMark} The change to ${change.toName} was not observed. It happened ${leaderChangeWhen(change, (ms) => formatTimestamp(ms, Date.now()))}.`

function causeText({ causes: [cause] }: LeaderChange): string {
  return cause === undefined || cause.kind === 'unknown' ? causeTitle(cause) : `${causeTitle(cause)}: ${cause.evidence}`
}

const columns: readonly TerminalColumn<LeaderChange>[] = [
  {
    head: timeColumn.head,
    text: ({ at, imported, earliestAt }) => `${imported || earliestAt ? estimatedMark : ''}${timeColumn.text({ at })}`,
    note: (change) => (change.earliestAt ? unobservedNote(change) : change.imported ? importedNote : null),
  },
  {
    head: 'TYPE',
    text: leaderChangeType,
    tone: ({ classification }) => (classification === 'unplanned' ? 'bad' : null),
  },
  { head: 'LEADER', text: leaderMoveText, minWidth: 12 },
  { head: 'WITHOUT LEADER', text: leaderlessText, wideOnly: true },
  { head: 'ELECTIONS', text: electionsText, align: 'end', wideOnly: true },
  { head: 'LIKELY CAUSE', text: causeText, minWidth: 24 },
]
