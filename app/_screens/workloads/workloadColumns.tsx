'use client'

import { useMemo } from 'react'
import { useChartScope } from '@/app/_charts/ChartScope'
import { StepSpark } from '@/app/_charts/StepSpark'
import { formatCount, formatDuration, formatSpan, plural } from '@/app/_client/format'
import { useSharedSearch } from '@/app/_client/useUrlState'
import { Revision, Time } from '@/app/_ui/Figures'
import { Status } from '@/app/_ui/StatusMark'
import type { Column, SortValue } from '@/app/_ui/table'
import type { WorkloadItem } from '@/lib/contract'
import { workloadHref } from '@/lib/contract/plain'
import { type WorkloadSort, worstHealthFirst } from '@/lib/core/cluster/workloadOrder'
import { itemLines } from './prepareItemSteps'
import type { ListRow } from './prepareList'
import { ScheduleLine } from './Schedule'
import { shownMessage, shownReason } from './shownReason'
import { seriesKeyOf, useExpandedSeries } from './useExpandedRuns'
import { useRangeEnd } from './useRangeEnd'
import {
  formatReplicaProgress,
  healthLabel,
  healthTone,
  isBelowTarget,
  outcomeLabels,
  replicaProgress,
} from './workloadLabels'

/** Adapts a column of workloads to list rows. Group headers span all columns and have no cells. */
function workloadColumn(column: {
  readonly id: string
  readonly head: string
  readonly cell: (item: WorkloadItem) => React.ReactNode
  readonly text?: (item: WorkloadItem) => string
  readonly sort?: (item: WorkloadItem) => SortValue
  readonly rest?: Partial<Pick<Column<ListRow>, 'align' | 'width' | 'optional' | 'narrow'>>
}): Column<ListRow> {
  const { id, head, cell, text, sort, rest } = column
  const item = (row: ListRow) => (row.kind === 'workload' ? row.item : null)
  return {
    id,
    head,
    ...rest,
    cell: (row) => (row.kind === 'workload' ? cell(row.item) : null),
    ...(text !== undefined && { text: (row: ListRow) => (row.kind === 'workload' ? text(row.item) : '') }),
    ...(sort !== undefined && {
      sort: (row: ListRow) => {
        const one = item(row)
        return one === null ? null : sort(one)
      },
    }),
  }
}

/** Maps column IDs to the API's sort names. The server sorts all pages by the same value as the column's `sort`. */
const serverSorts = new Map<string, WorkloadSort>([
  ['status', 'health'],
  ['name', 'name'],
  ['namespace', 'namespace'],
  ['actual', 'missingReplicas'],
  ['reason', 'reason'],
  ['insights', 'insights'],
  ['since', 'healthAge'],
  ['usual', 'usualDuration'],
  ['rollout', 'rolloutAge'],
  ['revision', 'revision'],
])

/** Converts the table's sort in the URL to the API's `sort` parameter. */
export function serverSortOf(text: string | null): WorkloadSort | `-${WorkloadSort}` | undefined {
  const by = serverSorts.get(text?.replace(/^-/, '') ?? '')
  return by !== undefined && text?.startsWith('-') ? `-${by}` : by
}

const digits = (value: number | null) => (value === null ? '' : String(value))

export const workloadColumns: readonly Column<ListRow>[] = [
  workloadColumn({
    id: 'status',
    head: 'Health',
    cell: (item) => <StatusCell item={item} />,
    text: healthLabel,
    sort: (item) => worstHealthFirst.indexOf(item.health),
    rest: { narrow: 'side', width: '116px' },
  }),
  workloadColumn({
    id: 'name',
    head: 'Workload',
    cell: (item) => <NameCell item={item} />,
    text: (item) => `${item.kind} ${item.name}`,
    sort: (item) => item.name,
    rest: { narrow: 'title', width: 'minmax(132px, 1.2fr)' },
  }),
  workloadColumn({
    id: 'namespace',
    head: 'Namespace',
    cell: (item) => (
      <span title={item.namespace ?? undefined}>{item.namespace ?? <span className="dim">none</span>}</span>
    ),
    text: (item) => item.namespace ?? '',
    sort: (item) => item.namespace,
    rest: { width: 'minmax(104px, 0.8fr)' },
  }),
  workloadColumn({
    id: 'actual',
    head: 'Actual',
    cell: (item) => <ActualCell item={item} />,
    text: (item) => formatReplicaProgress(item) ?? '',
    sort: (item) => {
      const progress = replicaProgress(item)
      return progress === null || progress.have === null || progress.want === null
        ? null
        : progress.want - progress.have
    },
    rest: { align: 'end', width: '86px' },
  }),
  workloadColumn({
    id: 'updated',
    head: 'Up to date',
    cell: (item) => <UpdatedCell item={item} />,
    text: (item) => digits(item.updated),
    rest: { align: 'end', width: '84px' },
  }),
  workloadColumn({
    id: 'steps',
    head: 'Replicas',
    cell: (item) => <StepsCell item={item} />,
    text: () => '',
    rest: { width: 'minmax(84px, 0.8fr)', narrow: 'off' },
  }),
  workloadColumn({
    id: 'reason',
    head: 'Reason and findings',
    cell: (item) => <ReasonCell item={item} />,
    text: (item) =>
      [...new Set([shownReason(item), shownMessage(item), ...item.insights.map(({ message }) => message)])]
        .filter((part) => part !== null)
        .join(': '),
    sort: (item) => item.healthReason,
    rest: { narrow: 'line', width: 'minmax(196px, 2.6fr)' },
  }),
  workloadColumn({
    id: 'insights',
    head: 'Findings',
    cell: (item) => <InsightsCell item={item} />,
    text: (item) => item.insights.map(({ message }) => message).join(' '),
    sort: (item) => (item.insights.length === 0 ? null : -item.insights.length),
    rest: { narrow: 'line', width: 'minmax(130px, 1.6fr)', optional: true },
  }),
  workloadColumn({
    id: 'since',
    head: 'Since',
    cell: (item) => <SinceCell item={item} />,
    text: (item) => item.healthSince,
    sort: (item) => -Date.parse(item.healthSince),
    rest: { width: '116px' },
  }),
  workloadColumn({
    id: 'usual',
    head: 'Usual duration',
    cell: (item) => <UsualCell item={item} />,
    text: (item) => digits(item.usualConvergeMs),
    sort: (item) => item.usualConvergeMs,
    rest: { width: '92px', align: 'end', optional: true },
  }),
  workloadColumn({
    id: 'rollout',
    head: 'Last rollout',
    cell: (item) => <RolloutCell item={item} />,
    text: (item) => (item.lastRollout === null ? '' : `${item.lastRollout.startedAt} ${item.lastRollout.outcome}`),
    sort: (item) => (item.lastRollout === null ? null : -Date.parse(item.lastRollout.startedAt)),
    rest: { narrow: 'off', width: '124px' },
  }),
  workloadColumn({
    id: 'generation',
    head: 'Generation, observed',
    cell: (item) => (
      <span className="num">
        {item.generation ?? 'none'}, {item.observedGeneration ?? 'none'}
      </span>
    ),
    text: (item) => `${item.generation ?? ''} ${item.observedGeneration ?? ''}`,
    rest: { width: '96px', optional: true },
  }),
  workloadColumn({
    id: 'figures',
    head: 'Updated, ready',
    cell: (item) => (
      <span className="num">
        {item.updated === null ? 'none' : formatCount(item.updated)},{' '}
        {item.ready === null ? 'none' : formatCount(item.ready)}
      </span>
    ),
    text: (item) => `${digits(item.updated)} ${digits(item.ready)}`,
    rest: { width: '96px', optional: true },
  }),
  workloadColumn({
    id: 'revision',
    head: 'Revision',
    cell: (item) => <Revision value={item.revision} />,
    text: (item) => item.revision,
    sort: (item) => BigInt(item.revision),
    rest: { width: '118px', align: 'end', optional: true },
  }),
]

interface CellProps {
  readonly item: WorkloadItem
}

function StatusCell({ item }: CellProps) {
  const { endMs } = useRangeEnd()
  return <Status tone={healthTone(item, endMs)}>{healthLabel(item)}</Status>
}

function NameCell({ item }: CellProps) {
  const { cluster } = useChartScope()
  const shared = useSharedSearch()
  const [expanded, setExpanded] = useExpandedSeries()
  const series = seriesKeyOf(item)
  return (
    <div className="workload-identity" data-nested={item.run !== undefined && item.run.count === undefined}>
      <a className="workload-name" href={workloadHref(cluster ?? '', item, shared)} title={item.name}>
        {series === null && (item.run?.lastDay?.total ?? 1) === 1 ? item.name : item.run?.series}
      </a>
      {series === null ? (
        <small title={item.kind}>{item.kind}</small>
      ) : (
        <small>
          <button
            type="button"
            className="link"
            aria-expanded={series === expanded}
            onClick={() => setExpanded(series === expanded ? null : series, 'replace')}
          >
            {plural(item.run?.count ?? 0, item.kind)}
          </button>
        </small>
      )}
    </div>
  )
}

function ActualCell({ item }: CellProps) {
  const progress = replicaProgress(item)
  if (progress === null) return <span className="dim">no count</span>
  return (
    <>
      <b className={isBelowTarget(progress) ? 'tone-warn' : undefined}>{progress.have ?? '?'}</b>
      {progress.want !== null && <span className="mid"> of {formatCount(progress.want)}</span>}
      <small>{progress.word}</small>
    </>
  )
}

/** Old Pods stay available during a stuck rollout, so the available count alone looks healthy. */
function UpdatedCell({ item: { updated, desired, current } }: CellProps) {
  if (updated === null || desired === null) return null
  const old = (current ?? 0) - updated
  return (
    <>
      <b className={updated < desired || old > 0 ? 'tone-warn' : undefined}>{formatCount(updated)}</b>
      <span className="mid"> of {formatCount(desired)}</span>
      {old > 0 && <small>{formatCount(old)} old</small>}
    </>
  )
}

function StepsCell({ item }: CellProps) {
  const { endMs } = useRangeEnd()
  const lines = useMemo(() => itemLines(item, endMs), [item, endMs])
  if (lines === null) return null
  return (
    <StepSpark
      label={`Desired and available: now ${formatReplicaProgress(item) ?? 'not counted'}`}
      {...lines}
      cutAtMs={item.stepsTruncated && item.steps?.[0]?.t}
      endMs={endMs}
    />
  )
}

function ReasonCell({ item }: CellProps) {
  const { endMs } = useRangeEnd()
  const lastDay = item.run?.lastDay
  if (item.schedule === undefined && lastDay === undefined) return <Reason item={item} />
  return (
    <div className="workload-scheduled">
      <Reason item={item} />
      {item.schedule && <ScheduleLine schedule={item.schedule} endMs={endMs} />}
      {lastDay && (
        <small className="workload-schedule">
          {formatCount(lastDay.failed)} of {formatCount(lastDay.total)} failed in 24 hours
        </small>
      )}
    </div>
  )
}

function Reason({ item }: CellProps) {
  const { insights } = item
  const message = shownMessage(item)
  if (item.healthReason === null || healthLabel(item) !== item.health) return <InsightsCell item={item} />
  const finding = insights.find(({ severity }) => severity === 'warning')
  const all = [message, ...insights.map((one) => one.message)].filter((text) => text !== null)
  return (
    <div className="workload-reason" title={[...new Set(all)].join('\n')}>
      <b>{shownReason(item)}</b> <span className="mid">{finding?.message ?? message}</span>
    </div>
  )
}

function InsightsCell({ item }: CellProps) {
  const sorted = [...item.insights].sort((a, b) => Number(a.severity === 'info') - Number(b.severity === 'info'))
  const [first] = sorted
  if (first === undefined) return null
  const rest = sorted.length - 1
  return (
    <span className="workload-insight" title={sorted.map(({ message }) => message).join('\n')} data-more={rest > 0}>
      <span className={first.severity === 'warning' ? undefined : 'mid'}>{first.message}</span>
      {rest > 0 && <small>and {rest} more</small>}
    </span>
  )
}

function SinceCell({ item }: CellProps) {
  const { endMs } = useRangeEnd()
  const sinceMs = Math.max(0, endMs - Date.parse(item.healthSince))
  return (
    <>
      <b className="workload-since">
        {item.healthSinceIsBound && <span title="Recording began or resumed at this time">≥ </span>}
        {formatSpan(sinceMs)}
      </b>
      <small>
        <Time value={item.healthSince} as="moment" nowMs={endMs} />
      </small>
    </>
  )
}

function UsualCell({ item }: CellProps) {
  if (item.usualConvergeMs === null) return <span className="dim">not known</span>
  return <span className="mid">{formatDuration(item.usualConvergeMs)}</span>
}

function RolloutCell({ item }: CellProps) {
  const { endMs } = useRangeEnd()
  const rollout = item.lastRollout
  if (rollout === null) return <span className="dim">none</span>
  const { tone, label } = outcomeLabels[rollout.outcome]
  const took = rollout.convergedMs === null ? label : formatDuration(rollout.convergedMs)
  const usual = item.usualConvergeMs === null ? undefined : `Usually ${formatDuration(item.usualConvergeMs)}`
  return (
    <>
      <span className={tone === 'critical' ? 'tone-critical' : 'mid'} title={usual}>
        {took}
      </span>
      <small>
        <Time value={rollout.startedAt} nowMs={endMs} />
      </small>
    </>
  )
}
