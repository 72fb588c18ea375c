'use client'

import { useMemo } from 'react'
import { formatCount, formatDuration } from '@/app/_client/format'
import { useSharedSearch } from '@/app/_client/useUrlState'
import { Breakable } from '@/app/_ui/Breakable'
import { type Column, DataTable } from '@/app/_ui/DataTable'
import { Time } from '@/app/_ui/Figures'
import { Panel } from '@/app/_ui/Panel'
import { EmptyState } from '@/app/_ui/States'
import { Status } from '@/app/_ui/StatusMark'
import type { Rollout, WorkloadResponse } from '@/lib/contract'
import { objectHref } from '@/lib/contract/plain'
import { writerOf } from '@/lib/format/author'
import { outcomeLabels } from '../workloadLabels'
import {
  compareWithUsual,
  describeConvergeHistory,
  type RolloutBar,
  rolloutBar,
  rolloutDurationMs,
  rolloutTone,
  summarizeFailures,
} from './prepareRollouts'

interface RolloutsPanelProps {
  readonly cluster: string
  readonly workload: WorkloadResponse
  readonly endMs: number
  readonly selected: string | null
  readonly onSelect: (generation: string | null) => void
  readonly onShowAll: () => void
}

/** Lists the rollouts in the time range, with their outcome and their duration compared with earlier ones. */
export function RolloutsPanel({ cluster, workload, endMs, selected, onSelect, onShowAll }: RolloutsPanelProps) {
  const { rollouts, converge, key } = workload
  const listable = workload.brief?.rollouts ?? rollouts.length
  const total = workload.rolloutsTotal ?? listable
  const unlistedNote =
    total > listable
      ? ` Only the newest ${listable} can be listed. For the others, which can include failed ones, choose an earlier range.`
      : ''
  const columns = useMemo(() => rolloutColumns({ cluster, key, rollouts, endMs }), [cluster, key, rollouts, endMs])
  return (
    <Panel
      className="rollouts-panel"
      title="Rollouts"
      note={`${formatCount(total)} in this range. Whole history: ${describeConvergeHistory(converge)}`}
      actions={
        listable > rollouts.length && (
          <button type="button" className="link text-xs" onClick={onShowAll}>
            Show {formatCount(listable - rollouts.length)} older
          </button>
        )
      }
      foot={
        rollouts.length === 0
          ? undefined
          : `A rollout has converged when the actual state matches the desired one.${unlistedNote}`
      }
      flush
    >
      {rollouts.length === 0 ? (
        <EmptyState title="No rollout in this range">A longer range shows earlier ones.</EmptyState>
      ) : (
        <DataTable
          id="rollouts"
          label="Rollouts, newest first"
          rows={rollouts}
          columns={columns}
          rowKey={generationOf}
          selectedKey={selected}
          twoLines
          maxHeightPx={540}
          onOpen={({ generation }) => onSelect(generation === selected ? null : generation)}
        />
      )}
    </Panel>
  )
}

const generationOf = ({ generation }: Rollout) => generation

interface ColumnsInput {
  readonly cluster: string
  readonly key: string
  readonly rollouts: readonly Rollout[]
  readonly endMs: number
}

function rolloutColumns({ cluster, key, rollouts, endMs }: ColumnsInput): readonly Column<Rollout>[] {
  const longestMs = Math.max(0, ...rollouts.map((rollout) => rolloutDurationMs(rollout, endMs)))
  return [
    {
      id: 'generation',
      head: 'Gen.',
      cell: (rollout) => <b>{rollout.generation}</b>,
      text: generationOf,
      sort: ({ generation }) => Number(generation),
      align: 'end',
      width: '58px',
    },
    {
      id: 'started',
      head: 'Started',
      cell: ({ startedAt }) => <Time value={startedAt} nowMs={endMs} />,
      text: ({ startedAt }) => startedAt,
      sort: ({ startedAt }) => Date.parse(startedAt),
      width: '96px',
    },
    {
      id: 'change',
      narrow: 'title',
      head: 'Change',
      cell: (rollout) => <ChangeCell cluster={cluster} objectKey={key} rollout={rollout} />,
      text: ({ summary }) => summary,
      width: 'minmax(120px, 1.7fr)',
    },
    {
      id: 'took',
      narrow: 'line',
      head: 'Duration',
      cell: (rollout) => <DurationCell rollout={rollout} bar={rolloutBar(rollout, longestMs, endMs)} endMs={endMs} />,
      text: (rollout) => String(rolloutDurationMs(rollout, endMs)),
      sort: (rollout) => rolloutDurationMs(rollout, endMs),
      width: 'minmax(158px, 1.2fr)',
    },
    {
      id: 'outcome',
      narrow: 'side',
      head: 'Outcome',
      cell: (rollout) => (
        <Status tone={rolloutTone(rollout, endMs)}>
          {rollout.outcome === 'in-progress' ? 'not converged' : outcomeLabels[rollout.outcome].label}
        </Status>
      ),
      text: ({ outcome }) => outcome,
      sort: ({ outcome }) => outcome,
      width: '130px',
    },
    {
      id: 'failures',
      head: 'Errors',
      cell: (rollout) => <Failures rollout={rollout} />,
      text: ({ failures }) => failures.map(({ object, reason }) => `${object} ${reason}`).join('; '),
      sort: ({ failures }) => failures.length,
      width: 'minmax(116px, 1.1fr)',
    },
    {
      id: 'pods',
      head: 'Pods replaced',
      cell: ({ podsReplaced }) => podsReplaced,
      sort: ({ podsReplaced }) => podsReplaced,
      align: 'end',
      width: '96px',
      optional: true,
    },
  ]
}

/** Links to the diff that started the rollout. */
function ChangeCell({ cluster, objectKey, rollout }: { cluster: string; objectKey: string; rollout: Rollout }) {
  const shared = useSharedSearch()
  const writer = writerOf(rollout)
  return (
    <>
      <a
        className="rollout-change"
        href={objectHref(cluster, { key: objectKey }, { to: rollout.fromRevision }, shared)}
        title={`${rollout.summary}: open in History`}
      >
        {rollout.summary}
      </a>
      <small>
        {rollout.cause}
        {writer === null ? '' : `, by ${writer}`}
      </small>
    </>
  )
}

function DurationCell({ rollout, bar, endMs }: { rollout: Rollout; bar: RolloutBar; endMs: number }) {
  return (
    <>
      <span className="took">
        <span className="bar took-bar" data-tone={bar.tone} data-over={bar.over}>
          <i style={{ width: `${bar.share * 100}%` }} />
          {bar.usual !== null && <u style={{ left: `${bar.usual * 100}%` }} />}
        </span>
        <b>{formatDuration(rolloutDurationMs(rollout, endMs))}</b>
      </span>
      <small>{compareWithUsual(rollout) ?? 'no earlier rollout to compare with'}</small>
    </>
  )
}

function Failures({ rollout }: { rollout: Rollout }) {
  const summary = summarizeFailures(rollout)
  if (summary === null) return <span className="dim">none recorded</span>
  const [first] = rollout.failures
  return (
    <>
      <span className="tone-warn rollout-failed">
        <Breakable text={summary} at={/(?<=[a-z])(?=[A-Z])/} />
      </span>
      <small title={rollout.failures.map(({ object, reason }) => `${object}: ${reason}`).join('\n')}>
        {first?.object}
      </small>
    </>
  )
}
