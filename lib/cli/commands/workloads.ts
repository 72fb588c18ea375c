import type { WorkloadItem, WorkloadStatus } from '../../contract'
import { workloadWords } from '../../words/clusterWords'
import { formatSpan } from '../../words/format'
import { chosenCluster, clusterOption } from '../chosenCluster'
import { objectWords } from '../objectKey'
import { firstItems, limitOption } from '../pages'
import { question } from '../question'
import { type Column, Table } from '../terminal/table'
import type { Tone } from '../terminal/terminal'
import { typedMoment } from '../typedMoment'

export const workloads = question(
  {
    name: 'workloads',
    summary: 'list desired and actual workload state, problems first',
    options: {
      at: { value: 'REV|TIME', help: 'a revision (12345) or a time (1h, yesterday, 2026-01-31 14:00)' },
      namespace: { short: 'n', value: 'NAMES', help: 'comma-separated namespaces' },
      kind: { short: 'k', value: 'KINDS', help: 'comma-separated kinds, such as Deployment or StatefulSet' },
      status: {
        value: 'STATUS',
        help: 'Failed, InProgress, Terminating, Unknown, Current, or notCurrent for all except Current',
      },
      search: { short: 's', value: 'TEXT', help: 'search names, reasons and insights' },
      limit: { ...limitOption, help: 'maximum number of rows (default: all)' },
      ...clusterOption,
    },
    examples: [
      {
        line: 'etcdscope workloads --status notCurrent',
        does: 'list workloads that have not reached their desired state',
      },
      {
        line: 'etcdscope workloads -n shop --at 14:00',
        does: 'show the workloads in a namespace as they were at 14:00',
      },
    ],
  },
  async ({ at, namespace, kind, status, search, limit, cluster }, { source, terminal, asJson, printJson }) => {
    const { name } = await chosenCluster(source, cluster)
    const filter = { cluster: name, at: typedMoment(at, 'at'), namespace, kind, status, q: search }
    const { items, nextCursor, first } = await firstItems(
      (page) => source.ask('workloads', { ...filter, ...page }),
      Number(limit ?? Number.POSITIVE_INFINITY),
    )
    if (asJson) return printJson({ ...first, items, nextCursor })
    await terminal.write(new Table(columnsAt(Date.parse(first.at)), terminal).lines(items))
    const { words, detail } = workloadWords(first)
    terminal.note([words, detail].filter((part) => part !== '').join(': '))
  },
)

const tones: Readonly<Record<WorkloadStatus, Tone | null>> = {
  Current: 'good',
  InProgress: 'warn',
  Failed: 'bad',
  Terminating: 'dim',
  Unknown: 'dim',
}

/** `since` counts up to the moment that was asked for. */
function columnsAt(atMs: number): readonly Column<WorkloadItem>[] {
  return [
    { head: 'WORKLOAD', text: objectWords, least: 24, cut: 'start' },
    { head: 'STATUS', text: ({ status }) => status, tone: ({ status }) => tones[status] },
    { head: 'READY', text: readyWords },
    { head: 'SINCE', text: ({ since }) => formatSpan(Math.max(0, atMs - Date.parse(since))) },
    { head: 'WHY', text: whyWords, least: 20 },
  ]
}

function readyWords({ ready, desired }: WorkloadItem): string {
  return desired === null ? '' : `${ready ?? '?'}/${desired}`
}

/** Our own insights say more than the status does; a Current workload needs no reason. */
function whyWords({ status, message, reason, insights }: WorkloadItem): string {
  if (insights.length > 0) return insights.map((insight) => insight.message).join('; ')
  return status === 'Current' ? '' : (message ?? reason ?? '')
}
