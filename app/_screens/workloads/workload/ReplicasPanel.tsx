'use client'

import { useMemo } from 'react'
import { Chart } from '@/app/_charts/Chart'
import { ChartScope, useChartScope } from '@/app/_charts/ChartScope'
import type { Band } from '@/app/_charts/Overlays'
import type { ChartMark } from '@/app/_charts/prepareMarks'
import { Tracks } from '@/app/_charts/Tracks'
import { formatCount, formatSpan, plural } from '@/app/_client/format'
import { Panel } from '@/app/_ui/Panel'
import { EmptyState, StaleNote } from '@/app/_ui/States'
import type { WorkloadResponse } from '@/lib/contract'
import { PodLanes } from './PodLanes'
import {
  emptyBands,
  endpointSeries,
  generationOf,
  ROLLOUT_MARK,
  replicaSeries,
  rolloutMarks,
  statusBands,
} from './prepareTimeline'

interface ReplicasPanelProps {
  readonly cluster: string
  readonly workload: WorkloadResponse
  readonly title?: string
  readonly endMs: number
  readonly selected: string | null
  readonly onSelect: (generation: string | null) => void
}

/** Only this many Services get a chart, to keep the page short. The Services panel lists all of them. */
const MAX_SERVICE_TRACKS = 3

/** Charts desired and actual replicas, pod phases and Service endpoints on one time axis. */
export function ReplicasPanel({ cluster, workload, title, endMs, selected, onSelect }: ReplicasPanelProps) {
  const { marks } = useChartScope()
  const own = useMemo(() => rolloutMarks(workload.rollouts), [workload.rollouts])
  const all = useMemo(() => [...marks, ...own], [marks, own])
  const series = useMemo(() => replicaSeries(workload), [workload])
  const bands = useMemo(() => {
    const healthBands = statusBands(workload.timeline, endMs)
    const chosen = selectedBand(workload, selected, endMs)
    return chosen === null ? healthBands : [...healthBands, chosen]
  }, [workload, selected, endMs])
  const open = (mark: ChartMark) => {
    const generation = generationOf(mark)
    if (generation !== null) onSelect(generation === selected ? null : generation)
  }
  const markId = selected === null ? null : `${ROLLOUT_MARK}${selected}`
  const existingPods = workload.brief?.existingPods ?? workload.pods.filter(({ to }) => to === null).length
  return (
    <Panel
      className="replicas-panel"
      title={title ?? (workload.podsTotal > 0 ? 'Replicas and pods' : 'State')}
      note={noteOf(workload, existingPods)}
      foot={omissionsOf(workload)}
      actions={
        <span className="legend replicas-key">
          {workload.truncated && <StaleNote>the newest 20,000 steps of the range</StaleNote>}
        </span>
      }
    >
      <ChartScope cluster={cluster} marks={all}>
        <Tracks>
          <Chart
            kind="step"
            unit="count"
            label="Desired, updated, ready and available over time"
            series={series}
            filled={series.at(-1)?.id}
            endMs={endMs}
            heightPx={152}
            bands={bands}
            markTags
            selectedMarkId={markId}
            onOpenMark={open}
            track={{ title: workload.kind === 'Job' ? 'Completions' : 'Replicas' }}
            state={
              series.length === 0 && workload.timeline.length === 0 ? (
                <EmptyState plot title="No data in this range" />
              ) : undefined
            }
          />
          {workload.pods.length > 0 && (
            <PodLanes
              cluster={cluster}
              pods={workload.pods}
              listed={workload.brief?.pods ?? workload.pods.length}
              total={workload.podsTotal}
              workloadName={workload.name}
              endMs={endMs}
              selectedMarkId={markId}
            />
          )}
          {workload.services.slice(0, MAX_SERVICE_TRACKS).map((service) => (
            <Chart
              kind="step"
              unit="count"
              key={service.key}
              label={`Endpoints of the Service ${service.name} over time`}
              series={endpointSeries(service)}
              filled={`${service.key} ready`}
              endMs={endMs}
              heightPx={56}
              bands={emptyBands(service, endMs)}
              selectedMarkId={markId}
              track={{ title: service.name }}
            />
          ))}
        </Tracks>
      </ChartScope>
    </Panel>
  )
}

function selectedBand(workload: WorkloadResponse, selected: string | null, endMs: number): Band | null {
  const rollout = workload.rollouts.find(({ generation }) => generation === selected)
  if (rollout === undefined) return null
  const toMs = rollout.endedAt === null ? endMs : Date.parse(rollout.endedAt)
  return { fromMs: Date.parse(rollout.startedAt), toMs, tone: 'selected' }
}

function noteOf({ current, podsTotal }: WorkloadResponse, existingPods: number): string {
  const parts: string[] = []
  if (current?.generation != null) {
    const seen = current.observedGeneration
    parts.push(`generation ${current.generation}${seen === null ? '' : `, observed ${seen}`}`)
  }
  if (podsTotal > 0) parts.push(`${plural(podsTotal, 'pod')} in this range, ${formatCount(existingPods)} at its end`)
  return parts.join('; ')
}

function omissionsOf({ brief, rollouts, rolloutsTotal = 0 }: WorkloadResponse): string | undefined {
  const sentences = [
    brief?.intervalMs != null &&
      `The charts show only the failures and the worst periods of each ${formatSpan(brief.intervalMs)}. Zoom in for every step.`,
    rollouts.length < rolloutsTotal && `The newest ${rollouts.length} rollouts are marked.`,
  ]
  return sentences.filter(Boolean).join(' ') || undefined
}
