import type { Change } from '../../contract'
import { isKubernetesObject } from '../../core/cluster/resourceLabel'
import { authorOrManager } from '../../format/author'
import { plural } from '../../format/units'
import { changeColumn, timeColumn, unknownAuthorsNote } from '../changeColumns'
import { clusterOption } from '../chosenCluster'
import { chosenKey, type KeyArgument, keyArgument, namespaceOption } from '../objectKey'
import { firstItems, limitOption } from '../pages'
import { queryCommand } from '../queryCommand'
import type { Source } from '../source/source'
import { Table, type TerminalColumn, writeRows } from '../terminal/table'

export const history = queryCommand(
  {
    name: 'history',
    summary: 'list the versions of a key, newest first',
    about: 'Status updates to Kubernetes objects are hidden by default. JSON output includes them.',
    arguments: { key: keyArgument },
    options: {
      ...clusterOption,
      ...namespaceOption,
      all: { short: 'a', help: 'include status updates, heartbeats and other routine work' },
      limit: { ...limitOption, help: 'maximum number of versions (default: 50)' },
    },
    examples: [
      {
        line: 'etcdscope history deploy/web -n shop',
        description: 'show who changed a Deployment and what they changed',
      },
      { line: 'etcdscope history /registry/configmaps/shop/web', description: 'look up an object by its etcd key' },
    ],
  },
  async ({ key, cluster, namespace, all, limit }, { source, terminal, asJson, printJson }) => {
    const { name, keyName } = await chosenKey(source, { cluster, key, namespace })
    const parameters = { ...keyName, cluster: name }
    const { first, items, nextCursor } = await versionsOf(source, parameters, Number(limit ?? 50), all || asJson)
    if (asJson) return printJson({ ...first, items, nextCursor })
    await writeRows(new Table(columns, terminal), items, terminal)
    if (items.some((item) => !isKubernetesObject(item))) terminal.note(unknownAuthorsNote)
    if (first.meant !== undefined) terminal.note(`Showing ${first.meant} because ${key} was not found.`)
    if (nextCursor !== null) terminal.note('There are older versions. Use --limit to show more.')
    else if (first.items[0]?.revision !== items[0]?.revision)
      terminal.note('Status updates and other routine work are hidden. Use --all to show them.')
    for (const { fromRevision, toRevision, changes } of first.removed) {
      const where =
        fromRevision === toRevision
          ? `at revision ${toRevision}`
          : `between revisions ${fromRevision} and ${toRevision}`
      terminal.note(`Retention removed ${plural(changes, 'version')} ${where}.`)
    }
  },
)

/** Returns only spec and metadata changes. Returns every change if `all` is set or there are none, as for a Lease. */
async function versionsOf(source: Source, parameters: KeyArgument & { cluster: string }, count: number, all: boolean) {
  const newest = (limit: number) => firstItems((page) => source.request('history', { ...parameters, ...page }), limit)
  if (all) return newest(count)
  const { first } = await newest(1)
  const filter = { ...parameters, significance: 'spec,metadata' }
  const significant = await firstItems((page) => source.request('changes', { ...filter, ...page }), count)
  return significant.items.length === 0 ? newest(count) : { ...significant, first }
}

const columns: readonly TerminalColumn<Change>[] = [
  timeColumn,
  { head: 'REVISION', text: ({ revision }) => revision, align: 'end' },
  { head: 'AUTHOR', text: authorOrManager, minWidth: 12 },
  changeColumn,
]
