import type { CompareItem } from '../../contract'
import { badRequest } from '../../core/errors'
import { alwaysDiffers, isNoise } from '../../format/compareNoise'
import { notComparedNote } from '../../format/diffNotes'
import { approximateDiffNote } from '../../format/pruned'
import { shortSummary } from '../../format/shortSummary'
import { plural } from '../../format/units'
import { objectColumn } from '../changeColumns'
import { chosenCluster, clusterOption } from '../chosenCluster'
import { comparisonCodes } from '../comparisonCodes'
import { allPages } from '../pages'
import { queryCommand } from '../queryCommand'
import { Table, type TerminalColumn } from '../terminal/table'
import { visibleJson } from '../terminal/visibleText'
import { epochOption, parseRevisionOrTime } from '../timeOptions'

export const compare = queryCommand(
  {
    name: 'compare',
    summary: 'compare keys between two points in time or two environments',
    about:
      'Keys with equal values are omitted, even if they changed in between. Between clusters, namespaces or prefixes, fields set by ' +
      'the API server and controllers are ignored. The table hides routine differences unless you use --all. JSON output has one key per line, and ' +
      'includes them. So does the exit code, except between two environments without --all.',
    arguments: { prefix: { placeholder: 'PREFIX', help: 'filter by key prefix', optional: true, completes: 'key' } },
    options: {
      from: {
        value: 'REV|TIME',
        help: 'a revision (12345) or a time (1h, yesterday, 2026-01-31 14:00); required unless a --with option is set',
      },
      to: { value: 'REV|TIME', help: 'revision or time to compare with (default: now)' },
      with: { value: 'NAME', help: 'second cluster, which --to refers to', completes: 'cluster' },
      'with-namespace': { value: 'NAME', help: 'second namespace, to compare with --namespace' },
      'with-prefix': { value: 'PREFIX', help: 'second prefix, to compare with PREFIX' },
      namespace: { short: 'n', value: 'NAME', help: 'compare only the objects in this namespace' },
      all: { short: 'a', help: 'also list differences in status, heartbeats and other routine work' },
      ...epochOption,
      ...clusterOption,
    },
    examples: [
      {
        line: 'etcdscope compare /registry/configmaps/ --from yesterday',
        description: 'list ConfigMaps that changed since yesterday',
      },
      {
        line: 'etcdscope compare -c staging --with production /registry/deployments/',
        description: 'list Deployments that differ between two clusters',
      },
      {
        line: 'etcdscope compare -n shop-staging --with-namespace shop',
        description: 'list what differs between two namespaces',
      },
    ],
    exitCodes: comparisonCodes,
    failureCode: 4,
  },
  async ({ prefix, from, to, epoch, cluster, with: other, namespace, all, ...more }, { source, terminal, asJson }) => {
    const second = { with: other, withNamespace: more['with-namespace'], withPrefix: more['with-prefix'] }
    const isBetween = Object.values(second).some((given) => given !== undefined)
    if (from === undefined && !isBetween) {
      throw badRequest('--from', 'compare requires --from, --with, --with-namespace or --with-prefix.')
    }
    const { name } = await chosenCluster(source, cluster)
    const parameters = {
      cluster: name,
      ...second,
      prefix,
      namespace,
      epoch,
      from: from === undefined ? 'now' : parseRevisionOrTime(from, 'from'),
      to: parseRevisionOrTime(to, 'to'),
    }
    const table = new Table(isBetween ? columns.slice(1) : columns, terminal)
    let isSame = true
    let isApproximate = false
    let isIncomplete = false
    let hiddenCount = 0
    const notCompared: string[] = []
    const pages = allPages(async (page) => {
      const response = await source.request('compare', { ...parameters, ...page })
      // A key whose state was removed with the routine writes is listed as a difference.
      isIncomplete ||= response.caveats.some(({ kind }) => kind !== 'retention')
      notCompared.push(...(response.notCompared ?? []))
      return response
    })
    for await (const items of pages) {
      const shown = all || asJson ? items : items.filter((item) => !isNoise(item))
      hiddenCount += items.length - shown.length
      isApproximate ||= items.some(({ approximate }) => approximate)
      isSame &&= items.every((item) => isBetween && !all && isNoise(item))
      await terminal.write(asJson ? items.map((item) => `${visibleJson(item)}\n`).join('') : table.lines(shown))
    }
    if (hiddenCount > 0)
      terminal.note(
        `Hidden: ${plural(hiddenCount, 'difference')} ${isBetween ? alwaysDiffers : 'in status, heartbeats or other routine work'}. Use --all to show them.`,
      )
    const unseen = notComparedNote(notCompared)
    if (unseen !== null) terminal.note(unseen)
    if (isApproximate && !asJson) terminal.note(approximateDiffNote)
    return isSame && !isIncomplete ? 0 : 1
  },
)

const opLabels = { create: 'created', delete: 'deleted', update: 'changed', unknown: 'unknown' } as const
const tones = { create: 'good', delete: 'bad', update: null, unknown: null } as const

const columns: readonly TerminalColumn<CompareItem>[] = [
  { head: 'WAS', text: ({ op }) => opLabels[op], tone: ({ op }) => tones[op] },
  objectColumn,
  { head: 'DIFFERENCE', text: ({ summary }) => shortSummary(summary), minWidth: 24, cut: 'summary' },
]
