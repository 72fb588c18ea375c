import { type Change, type Cluster, filterWaitMs, type ResponseOf, significancesOfPeople } from '../../contract'
import { prefixesLeftOut } from '../../contract/history/correctedPrefixes'
import { badRequest } from '../../core/errors'
import { printKeyName } from '../../core/text/printedKey'
import { parseInstant, timeOf } from '../../core/time/instant'
import { authorOrManager } from '../../format/author'
import { changeColumn, objectColumn, timeColumn, unknownAuthorsNote } from '../changeColumns'
import { chosenCluster, clusterOption } from '../chosenCluster'
import { followChanges, requestFeed } from '../followChanges'
import { allPages, firstItems, limitOption } from '../pages'
import { queryCommand } from '../queryCommand'
import { RewrittenKeys } from '../rewrittenKeys'
import { type Parameters, quietly, type Source } from '../source/source'
import { Table, type TerminalColumn, writeRows } from '../terminal/table'
import { visibleJson } from '../terminal/visibleText'
import { parseTimeOption } from '../timeOptions'

const defaultLimit = 50
/** The maximum number of buffered changes. Changes of several clusters are buffered to print them oldest first. */
const maxBufferedChanges = 100_000
/** A list with a limit stops looking for edits behind this many rewrites. */
const maxFolded = 5000
const olderChangesNote = 'There are older changes. Use --limit or --from to show more.'
const noAuditLogNote = 'This cluster has no audit log, so field managers stand in for authors.'
const noUsersNote = 'This cluster has no audit log, so no change has a user.'
const noChangesNote = 'No matching changes were recorded.'

export const changeFilterOptions = {
  namespace: { short: 'n', value: 'NAMES', isList: true, help: 'comma-separated namespaces' },
  resource: {
    short: 'r',
    value: 'KINDS',
    isList: true,
    help: 'comma-separated resources, such as deploy, pods or widgets.example.io',
  },
  manager: {
    short: 'm',
    value: 'NAMES',
    isList: true,
    help: 'comma-separated field managers, such as kubectl or kubelet',
  },
  user: { value: 'TEXT', help: 'filter by user, client or address from the audit log' },
  author: {
    value: 'NAMES',
    isList: true,
    help: 'comma-separated users; * matches any text, and --author=-NAME excludes one',
  },
  people: { help: 'leave out service accounts, nodes, the control plane and other automation' },
  op: { value: 'OPS', isList: true, help: 'comma-separated operations: create, update, delete' },
  search: { short: 's', value: 'TEXT', help: 'search keys, authors, and changed fields and lines' },
} as const

export const defaultSignificances = (people: boolean | undefined) =>
  people ? significancesOfPeople.join() : 'spec,metadata'

export const changes = queryCommand(
  {
    name: 'changes',
    summary: 'list or follow recorded changes, newest last',
    about:
      'Status updates, heartbeats and, in the table, plain keys that a program keeps rewriting are hidden unless you use --all, --search or a prefix. --people includes those of people. All clusters are ' +
      'included by default, but --follow works on one cluster. JSON output has one change per line.',
    arguments: { prefix: { placeholder: 'PREFIX', help: 'filter by key prefix', optional: true, completes: 'key' } },
    options: {
      follow: { short: 'f', help: 'stream new changes until you press Ctrl+C' },
      all: { short: 'a', help: 'include status updates, heartbeats and other routine work' },
      from: { value: 'TIME', help: 'start time, such as 1h, yesterday or 2026-01-31 14:00 (lifts the default limit)' },
      to: { value: 'TIME', help: 'end time (a date includes that day)' },
      ...changeFilterOptions,
      'search-all': {
        help: 'continue --search through the changed lines that are not indexed, which can take minutes',
      },
      limit: { ...limitOption, help: 'maximum number of changes (default: 50)' },
      cluster: { ...clusterOption.cluster, help: 'filter by cluster' },
    },
    examples: [
      { line: 'etcdscope changes --follow -n shop', description: 'watch who changes what in a namespace' },
      {
        line: 'etcdscope changes --people --from 1d',
        description: 'list what people changed in the last day',
      },
      {
        line: 'etcdscope changes --from 1h -r deploy,cm',
        description: 'list Deployment and ConfigMap changes in the last hour',
      },
      {
        line: 'etcdscope changes -a /registry/leases/ -o json | jq .valueBytes',
        description: 'print the size of recent writes under a prefix',
      },
    ],
  },
  async (values, { source, terminal, asJson, abort }) => {
    const { prefix, namespace, resource, manager, user, op, search, follow } = values
    const includesAllWrites = values.all || prefix !== undefined || search !== undefined
    const rewritten = includesAllWrites || asJson || follow ? null : new RewrittenKeys()
    const filter = {
      grouping: rewritten ? 'true' : undefined,
      prefix,
      namespace,
      resource,
      manager,
      user,
      author: values.author,
      people: values.people ? 'true' : undefined,
      op,
      q: search,
      significance: includesAllWrites ? undefined : defaultSignificances(values.people),
    }
    const clusters = values.cluster === undefined && !follow ? (await source.request('clusters', {})).items : []
    const isAllClusters = clusters.length > 1
    const noteMarks = (listed: readonly Cluster[]) => {
      const marked = [...new Set(listed.flatMap(({ notConfiguration = [] }) => notConfiguration))]
      const hidden = prefixesLeftOut(marked, { ...filter, significance: filter.significance?.split(',') })
      if (hidden.length === 0) return
      const names = hidden.map((key) => printKeyName({ key })).join(', ')
      terminal.note(`Marked as not configuration, and hidden: ${names}. Pass a prefix to show its changes.`)
    }
    const table = new Table<Change & { cluster?: string }>(isAllClusters ? allClustersColumns : columns, terminal)
    const print = (items: readonly Change[]) => {
      if (values['search-all']) terminal.progress(null)
      return asJson
        ? terminal.write(items.map((item) => `${visibleJson(item)}\n`).join(''))
        : writeRows(table, items, terminal)
    }

    if (follow && values.to !== undefined) throw badRequest('--to', '--follow cannot be used with --to.')

    const range = { from: parseTimeOption(values.from, 'from'), to: parseTimeOption(values.to, 'to') }
    let isSearchCut = false
    const noteLimit = <T extends ResponseOf<'changes'>>(page: T): T => {
      const { search, items, caveats } = page
      source.report(caveats.filter(({ kind }) => kind !== 'limit' || !values['search-all']))
      if (search === undefined) return page
      if (!values['search-all']) {
        isSearchCut = true
        terminal.note('To continue, add --search-all.')
        return page
      }
      terminal.progress(`Searched as far as ${search.until} …`)
      return { ...page, items: items.slice(0, search.completeItems), nextCursor: search.cursor }
    }
    const folded = <T extends ResponseOf<'changes'>>(page: T): T => ({
      ...page,
      items: rewritten?.without(page.items) ?? page.items,
    })
    /** The newest changes. Once rewrites appear, the pages are long enough to get past them. */
    const newest = async (
      fetchPage: (page: { limit: number; cursor: string | undefined }) => Promise<ResponseOf<'changes'>>,
      limit: number,
    ) => {
      let isCut = false
      const { items, nextCursor } = await firstItems<Change, ResponseOf<'changes'>>(async (page) => {
        const result = folded(await fetchPage(rewritten?.count ? { ...page, limit: 1000 } : page))
        isCut = values.from === undefined && (rewritten?.count ?? 0) >= maxFolded && result.nextCursor !== null
        return isCut ? { ...result, nextCursor: null } : result
      }, limit)
      return { items: items.slice(0, limit), hasOlder: isCut || nextCursor !== null || items.length > limit }
    }
    const noteRest = (isEmpty: boolean) => {
      if (rewritten?.note) terminal.note(rewritten.note)
      else if (isEmpty && !isSearchCut) terminal.note(noChangesNote)
    }
    if (isAllClusters) {
      const limit = Number(values.limit ?? (values.from === undefined ? defaultLimit : maxBufferedChanges))
      const { items, hasOlder } = await newest(
        (page) =>
          quietly(source)
            .request('allChanges', { ...filter, ...range, ...page })
            .then(noteLimit),
        limit,
      )
      await print(items.reverse())
      noteMarks(clusters)
      noteRest(items.length === 0)
      if (hasOlder) terminal.note(olderChangesNote)
      return
    }
    const cluster = await chosenCluster(source, values.cluster)
    noteMarks([cluster])
    const requestPage = (page: Partial<Parameters<'changes'>>) =>
      quietly(source)
        .request('changes', { ...filter, ...range, ...page, cluster: cluster.name })
        .then(noteLimit)
    const selectsAuthors = values.people || (user ?? values.author) !== undefined
    const hasAuditLog = selectsAuthors && (await hasAuditEvents(source, cluster.name))
    if (selectsAuthors && !hasAuditLog)
      terminal.note(
        cluster.contents.kubernetes === false ? unknownAuthorsNote : user === undefined ? noAuditLogNote : noUsersNote,
      )
    let followFrom: string | undefined
    if (follow && hasAuditLog) {
      // The newest changes can still lack their authors, so they are followed instead of listed.
      const fromMs = range.from === undefined ? 0 : parseInstant(range.from, Date.now(), 'from')
      followFrom = timeOf(Math.max(fromMs, Date.now() - filterWaitMs))
      range.to = followFrom
    }
    // The feed starts before the list is read, so no change falls between them. A change can then be in both.
    const followed = { ...filter, cluster: cluster.name, from: followFrom }
    const first = follow ? await requestFeed(source, followed) : null
    const listed = new Set<string>()
    let isEmpty = true
    const printListed = (items: readonly Change[]) => {
      isEmpty &&= items.length === 0
      if (follow) for (const item of items) listed.add(idOf(item))
      return print(items)
    }
    if (values.from !== undefined && values.limit === undefined) {
      for await (const items of allPages((page) => requestPage({ ...page, order: 'asc' }).then(folded)))
        await printListed(items)
    } else {
      const { items, hasOlder } = await newest(requestPage, Number(values.limit ?? defaultLimit))
      await printListed(items.reverse())
      if (hasOlder && !follow) terminal.note(olderChangesNote)
    }
    if (!follow) noteRest(isEmpty)
    if (first === null) return
    for await (const items of followChanges(source, followed, first, abort.signal))
      await print(items.filter((item) => !listed.has(idOf(item))))
  },
)

const idOf = ({ epoch, revision, ordinal }: Change) => `${epoch} ${revision} ${ordinal}`

async function hasAuditEvents(source: Source, cluster: string): Promise<boolean> {
  const [newest] = (await quietly(source).request('changes', { cluster, limit: 1 })).items
  return (
    newest !== undefined &&
    (await source.request('author', { cluster, revision: newest.revision, epoch: newest.epoch })).known
  )
}

const columns: readonly TerminalColumn<Change>[] = [
  timeColumn,
  { head: 'REVISION', text: ({ revision }) => revision, align: 'end' },
  { head: 'AUTHOR', text: authorOrManager, wideOnly: true, minWidth: 9 },
  objectColumn,
  changeColumn,
]

const allClustersColumns: readonly TerminalColumn<Change & { cluster?: string }>[] = [
  timeColumn,
  { head: 'CLUSTER', text: ({ cluster }) => cluster ?? '', minWidth: 8 },
  ...columns.slice(1),
]
