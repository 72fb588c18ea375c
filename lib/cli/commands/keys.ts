import type { KeyItem } from '../../contract'
import { uncertainKeyMeaning } from '../../format/estimatedTime'
import { exactNumber, formatBytes, plural } from '../../format/units'
import { chosenCluster, clusterOption } from '../chosenCluster'
import { firstKeys } from '../keyPages'
import { formatKeyItem } from '../objectKey'
import { limitOption } from '../pages'
import { queryCommand } from '../queryCommand'
import { Table, type TerminalColumn } from '../terminal/table'
import { epochOption, parseRevisionOrTime } from '../timeOptions'

export const keys = queryCommand(
  {
    name: 'keys',
    summary: 'list current or past keys under a prefix',
    arguments: { prefix: { placeholder: 'PREFIX', help: 'filter by key prefix', optional: true, completes: 'key' } },
    options: {
      at: { value: 'REV|TIME', help: 'a revision (12345) or a time (1h, yesterday, 2026-01-31 14:00)' },
      recursive: { short: 'R', help: 'list all keys instead of only the next level' },
      search: { value: 'TEXT', help: 'list the keys at every level whose value has this text' },
      limit: { ...limitOption, help: 'maximum number of rows (default: all)' },
      ...epochOption,
      ...clusterOption,
    },
    examples: [
      { line: 'etcdscope keys /registry/', description: 'show the number and size of keys for each resource' },
      {
        line: 'etcdscope keys /registry/secrets/shop/ -R --at yesterday',
        description: 'list the Secrets that existed yesterday',
      },
      { line: 'etcdscope keys --search 10.0.4.17', description: 'find the keys that hold an address now' },
    ],
  },
  async ({ prefix, at, epoch, recursive, search, limit, cluster }, { source, terminal, asJson, printJson }) => {
    const { name } = await chosenCluster(source, cluster)
    const delimiter = recursive || search !== undefined ? undefined : '/'
    const parameters = { cluster: name, prefix, at: parseRevisionOrTime(at, 'at'), epoch, delimiter, q: search }
    const { first, ...found } = await firstKeys(
      source,
      parameters,
      Number(limit ?? Number.POSITIVE_INFINITY),
      (count) => terminal.progress(count === null ? null : `Searched ${exactNumber(count)} keys …`),
    )
    if (asJson) return printJson({ ...first, ...found })
    const { items, nextCursor, searched } = found
    await terminal.write(new Table(search === undefined ? columns : searchColumns, terminal).lines(items))
    if (first.meant !== undefined) terminal.note(`Showing ${first.meant} because there are no keys under ${prefix}.`)
    if (items.length === 0)
      terminal.note(
        searched ? `No value matches in ${plural(searched, 'key')}.` : 'No keys had this prefix at that time.',
      )
    if (nextCursor !== null)
      terminal.note(
        `${search === undefined ? 'There are more keys' : 'More keys may match'}. Use --limit to show more.`,
      )
  },
)

const revisionColumn: TerminalColumn<KeyItem> = {
  head: 'REVISION',
  text: (item) => (item.uncertain ? 'uncertain' : 'modRevision' in item ? item.modRevision : ''),
  note: ({ uncertain }) => (uncertain ? `uncertain: ${uncertainKeyMeaning}` : null),
  align: 'end',
}

const searchColumns: readonly TerminalColumn<KeyItem>[] = [
  revisionColumn,
  { head: 'KEY', text: formatKeyItem, minWidth: 30, cut: 'start' },
  { head: 'MATCH', text: (item) => ('prefix' in item ? '' : (item.match ?? '')) },
]

const columns: readonly TerminalColumn<KeyItem>[] = [
  { head: 'KEYS', text: (item) => exactNumber('count' in item ? item.count : 1), align: 'end' },
  { head: 'SIZE', text: ({ valueBytes }) => formatBytes(valueBytes), align: 'end' },
  revisionColumn,
  { head: 'KEY', text: formatKeyItem, tone: (item) => ('prefix' in item ? 'name' : null), minWidth: 30, cut: 'start' },
]
