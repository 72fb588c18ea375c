import type { AuditRequestItem, ResponseOf } from '../../contract'
import { badRequest } from '../../core/errors'
import { formatUser } from '../../format/author'
import { hiddenReadsText, sumOfHidden } from '../../format/hiddenReads'
import { requestTarget } from '../../format/requestTarget'
import { timeColumn } from '../changeColumns'
import { chosenCluster, clusterOption } from '../chosenCluster'
import { firstItems, limitOption } from '../pages'
import { queryCommand } from '../queryCommand'
import { Table, type TerminalColumn, writeRows } from '../terminal/table'
import { writeDownload } from '../terminal/writeDownload'
import { parseTimeOption } from '../timeOptions'
import { changeFilterOptions } from './changes'

const defaultLimit = 50

export const secretReads = queryCommand(
  {
    name: 'secret-reads',
    summary: 'list or export who read Secrets, newest last',
    about:
      "It needs the audit log. Helm's reads of its releases, and the reads of controllers, are only counted unless you use --all.",
    arguments: {
      name: { placeholder: 'NAME', help: "a part of the Secret's name, or NAMESPACE/NAME", optional: true },
    },
    options: {
      namespace: changeFilterOptions.namespace,
      user: changeFilterOptions.user,
      all: { short: 'a', help: 'include routine reads' },
      from: { value: 'TIME', help: 'start time (default: 24h)' },
      to: { value: 'TIME', help: 'end time' },
      limit: { ...limitOption, help: `maximum number of reads (default: ${defaultLimit})` },
      csv: { help: 'write every matching read as CSV, newest first' },
      ...clusterOption,
    },
    examples: [
      { line: 'etcdscope secret-reads shop/db-password --from 7d', description: 'list who read one Secret this week' },
      { line: 'etcdscope secret-reads --from 30d --csv > reads.csv', description: 'export a month of reads' },
    ],
  },
  async (values, { source, terminal, abort, asJson, printJson }) => {
    if (values.csv && (asJson || values.limit !== undefined))
      throw badRequest('--csv', `--csv cannot be combined with ${asJson ? 'JSON output' : '--limit'}.`)
    const selection = {
      cluster: (await chosenCluster(source, values.cluster)).name,
      kind: 'secret',
      from: parseTimeOption(values.from ?? '24h', 'from'),
      to: parseTimeOption(values.to, 'to'),
      user: values.user,
      namespace: values.namespace,
      name: values.name,
      routine: values.all ? undefined : 'false',
    }
    if (values.csv) return writeDownload(source.download('exportRequests', selection), terminal, abort.signal)

    const pages: Pick<ResponseOf<'requests'>, 'hidden'>[] = []
    const { items, nextCursor, first } = await firstItems(
      async (page) => {
        const response = await source.request('requests', { ...selection, ...page })
        pages.push({ hidden: response.hidden })
        return response
      },
      Number(values.limit ?? defaultLimit),
    )
    const hidden = sumOfHidden(pages)
    if (asJson) await printJson({ items, nextCursor, hidden, caveats: first.caveats })
    else await writeRows(new Table(columns, terminal), items.toReversed(), terminal)
    if (items.length === 0 && !asJson) terminal.note('No matching read was found in the stored audit log.')
    const hiddenText = hiddenReadsText(hidden, nextCursor !== null)
    if (hiddenText !== null) terminal.note(`${hiddenText} Use --all to show them.`)
    if (nextCursor !== null) terminal.note('There can be older reads. Use --limit or --csv to show more.')
  },
)

const columns: readonly TerminalColumn<AuditRequestItem>[] = [
  { head: timeColumn.head, text: timeColumn.text },
  { head: 'USER', text: formatUser, minWidth: 16 },
  { head: 'READ', text: (request) => `${request.verb} ${requestTarget(request)}`, minWidth: 24 },
  { head: 'CLIENT', text: ({ tool }) => tool },
  { head: 'FROM', text: ({ from }) => from.at(-1) ?? '' },
]
