'use client'

import { useQuery } from '@tanstack/react-query'
import { useSearchParams } from 'next/navigation'
import { type ReactNode, useEffect, useRef, useState } from 'react'
import { ApiProblem, isNotCovered } from '@/app/_client/apiProblem'
import { useCluster } from '@/app/_client/queries'
import { useRange, useScreenDefaultRange } from '@/app/_client/range'
import { useSharedSearch, useUrlParam } from '@/app/_client/useUrlState'
import type { ScreenProps } from '@/app/_screens/screenPaths'
import { LinkButton } from '@/app/_ui/Button'
import { Headline } from '@/app/_ui/Headline'
import { Icon } from '@/app/_ui/Icon'
import { NotFound } from '@/app/_ui/NotFound'
import { Folded } from '@/app/_ui/Panel'
import { Segmented } from '@/app/_ui/Segmented'
import { LoadingState, queryState, StaleNote } from '@/app/_ui/States'
import type { WorkloadName, WorkloadResponse } from '@/lib/contract'
import { objectHref, screenHref } from '@/lib/contract/plain'
import { durationSince } from '@/lib/core/time/fittedRange'
import { AsOfPanel } from '../../AsOfPanel'
import { CausePanel } from '../../explanation/CausePanel'
import { useExplanation } from '../../explanation/useExplanation'
import { WhatChangedPanel } from '../../explanation/WhatChangedPanel'
import { ConflictsPanel } from '../../revisions/ConflictsPanel'
import { ToolLinks } from '../../ToolLinks'
import { NotCovered } from '../NotCovered'
import { SchedulePanel } from '../Schedule'
import { useRangeEnd } from '../useRangeEnd'
import { showsAllOfWorkload, workloadNameOf, workloadQuery } from '../workloadsQueries'
import { CompareWith } from './CompareWith'
import { ConfigPanel } from './ConfigPanel'
import { EventsPanel } from './EventsPanel'
import { InsightsPanel } from './InsightsPanel'
import { LogsCommand } from './LogsCommand'
import { OwnershipPanel } from './OwnershipPanel'
import { ReplicasPanel } from './ReplicasPanel'
import { RolloutCard } from './RolloutCard'
import { RolloutsPanel } from './RolloutsPanel'
import { AutoscalerPanel, VolumesPanel } from './ScalingPanels'
import { ServicesPanel } from './ServicesPanel'
import { StatusPanel } from './StatusPanel'
import { workloadHeadline } from './workloadHeadline'
import '../workloads.css'
import './workload.css'

interface WorkloadRef {
  readonly cluster: string
  readonly which: WorkloadName
}

/** Shows one workload: its desired and actual replicas over time, pods, rollouts, Services and configuration. */
export function WorkloadScreen({ cluster, parts }: ScreenProps) {
  const which = workloadNameOf(parts)
  const { params, usualParams, isChosen } = useRange()
  const search = useSearchParams()
  const [hasAllRollouts, setHasAllRollouts] = useState(false)
  const isFitted = !isChosen && params.to === 'now'
  const isFull = hasAllRollouts || showsAllOfWorkload(search)
  const query = useQuery(workloadQuery(cluster, which, isFitted ? usualParams : params, { isFitted, isFull }))
  const selected = search.get('rollout')
  const { brief, rollouts = [] } = query.data ?? {}
  const isSelectedMissing = selected !== null && !rollouts.some(({ generation }) => generation === selected)
  if (!hasAllRollouts && isSelectedMissing && rollouts.length < (brief?.rollouts ?? 0)) setHasAllRollouts(true)
  const duration = useSinceRollout(cluster, query.data)
  useScreenDefaultRange(duration === null ? null : { kind: 'relative', duration })
  useRefit(isFitted ? duration : null, query.refetch)
  if (query.data === undefined) {
    return (
      <div className="stack workload">
        <Breadcrumb cluster={cluster} which={which} />
        <div className="panel">
          {isNotCovered(query.error) ? (
            <NotCovered problem={query.error} />
          ) : query.error instanceof ApiProblem && query.error.status === 404 ? (
            <NotFound title="No such workload is recorded">{query.error.detail}</NotFound>
          ) : (
            queryState(query, { failed: 'The workload could not be loaded' })
          )}
        </div>
      </div>
    )
  }
  return (
    <WorkloadDetails
      cluster={cluster}
      which={which}
      workload={query.data}
      stale={query.isError}
      onAllRollouts={() => setHasAllRollouts(true)}
    />
  )
}

/** Returns a default range that includes the newest rollout, and the problem before or after it. Null for an archive. */
function useSinceRollout(cluster: string, workload: WorkloadResponse | undefined): string | null {
  const { nowMs } = useRange()
  const isArchive = useCluster(cluster).data?.state === 'archived'
  const problemAt = workload?.cause ? workload.current?.healthSince : null
  const timesMs = [workload?.lastRolloutAt, workload?.lastRolloutFollows, problemAt]
    .filter((time) => time != null)
    .map(Date.parse)
  return isArchive ? null : durationSince(timesMs, nowMs)
}

/** A fitted range grows with the age of its rollout, while the request stays the same. */
function useRefit(duration: string | null, refetch: () => unknown): void {
  const previous = useRef(duration)
  useEffect(() => {
    if (duration !== null && previous.current !== null && duration !== previous.current) refetch()
    previous.current = duration
  }, [duration, refetch])
}

/** These kinds run once or only start other objects, so they have no rollouts. */
const kindsWithoutRollouts = ['Pod', 'Job', 'CronJob']

const detailTabs = [
  { value: 'events', label: 'Events' },
  { value: 'ownership', label: 'Ownership' },
  { value: 'status', label: 'Status' },
] as const

interface WorkloadDetailsProps extends WorkloadRef {
  readonly workload: WorkloadResponse
  readonly stale: boolean
  readonly onAllRollouts: () => void
}

function WorkloadDetails({ cluster, which, workload, stale, onAllRollouts }: WorkloadDetailsProps) {
  const isFromApiServer = useCluster(cluster).data?.source === 'apiserver'
  const { nowMs } = useRange()
  const { endMs, live } = useRangeEnd()
  const [selected, select] = useUrlParam('rollout')
  const shared = useSharedSearch()
  const { current } = workload
  const [wantedTab, setTab] = useUrlParam('tab')
  const tabs = detailTabs.filter(({ value }) => value !== 'status' || current !== null)
  const tab = tabs.find(({ value }) => value === wantedTab)?.value ?? 'events'
  const point = live ? undefined : { at: workload.revision, epoch: workload.epoch }
  const { symptom, state } = useExplanation(cluster, workload.key, point).data ?? {}
  const summary = workloadHeadline({ workload, endMs, live, nowMs, symptom: state === 'problem' ? symptom : null })
  const chosen = workload.rollouts.find(({ generation }) => generation === selected)
  const insights = current?.insights ?? []
  const repeatsCause = state === 'problem' && insights.length === 1 && insights[0]?.kind === 'PodsCrashing'
  const sharedProps = { cluster, endMs, selected, onSelect: select }
  return (
    <div className="stack workload">
      <Breadcrumb cluster={cluster} which={{ ...which, kind: workload.kind }}>
        {stale && <StaleNote>Outdated: the refresh failed</StaleNote>}
        <span className="workload-links">
          <ToolLinks cluster={cluster} use="workloads" values={{ ...which, kind: workload.kind }} className="btn" />
          <CompareWith cluster={cluster} workload={workload} />
          <LinkButton icon="history" href={objectHref(cluster, { key: workload.key }, {}, shared)}>
            Object history
          </LinkButton>
        </span>
      </Breadcrumb>
      <Headline
        tone={summary.tone}
        sentence={summary.sentence}
        reasons={summary.reasons === '' ? undefined : summary.reasons}
      />
      <CausePanel
        cluster={cluster}
        objectKey={workload.key}
        point={point}
        foot={live && <LogsCommand cluster={cluster} insights={insights} />}
      />
      <ConflictsPanel cluster={cluster} objectKey={workload.key} />
      <WhatChangedPanel cluster={cluster} objectKey={workload.key} point={point} />
      <div className="workload-parts">
        <div className="stack">
          <ReplicasPanel {...sharedProps} workload={workload} />
          {!kindsWithoutRollouts.includes(workload.kind) && (
            <RolloutsPanel {...sharedProps} workload={workload} onShowAll={onAllRollouts} />
          )}
          <div className="workload-tabs">
            <Segmented label="Details" value={tab} options={tabs} onChange={(next) => setTab(next, 'replace')} />
          </div>
          {tab === 'events' && (
            <EventsPanel
              cluster={workload.eventsCluster}
              events={workload.events}
              hasMore={workload.brief?.hasMoreEvents ?? false}
              isFromApiServer={isFromApiServer}
              endMs={endMs}
            />
          )}
          {tab === 'ownership' &&
            (workload.brief ? <LoadingState /> : <OwnershipPanel cluster={cluster} workload={workload} />)}
          {tab === 'status' && current !== null && <StatusPanel cluster={cluster} item={current} endMs={endMs} />}
        </div>
        <div className="stack">
          {chosen !== undefined && (
            <RolloutCard
              cluster={cluster}
              workload={workload}
              endMs={endMs}
              rollout={chosen}
              onClose={() => select(null)}
            />
          )}
          {current?.schedule && <SchedulePanel schedule={current.schedule} endMs={endMs} />}
          {current !== null && (
            <Folded value={repeatsCause}>
              <InsightsPanel cluster={cluster} insights={insights} />
            </Folded>
          )}
          {workload.services.length > 0 && (
            <ServicesPanel cluster={cluster} services={workload.services} endMs={endMs} />
          )}
          {workload.config.length > 0 && <ConfigPanel cluster={cluster} config={workload.config} />}
          {workload.autoscaler !== null && <AutoscalerPanel cluster={cluster} autoscaler={workload.autoscaler} />}
          {workload.volumes.length > 0 && <VolumesPanel cluster={cluster} volumes={workload.volumes} />}
          <WorkloadAsOf cluster={cluster} workload={workload} />
        </div>
      </div>
    </div>
  )
}

function WorkloadAsOf({ cluster, workload }: { cluster: string; workload: WorkloadResponse }) {
  const { kind, group, name, namespace, revision, epoch, current, deletedAt } = workload
  const isDeleted = current === null && deletedAt !== null
  return (
    <AsOfPanel
      cluster={cluster}
      point={isDeleted ? { at: new Date(Date.parse(deletedAt) - 1).toISOString() } : { at: revision, epoch }}
      when={isDeleted ? 'before the deletion' : 'at the end of the range'}
      object={{ type: group === '' ? kind : `${kind}.${group}`, name }}
      namespace={namespace}
    />
  )
}

interface BreadcrumbProps extends WorkloadRef {
  readonly children?: ReactNode
}

function Breadcrumb({ cluster, which, children }: BreadcrumbProps) {
  const shared = useSharedSearch()
  return (
    <div className="workload-crumb">
      <a className="link" href={screenHref(cluster, 'workloads', {}, shared)}>
        All workloads
      </a>
      <Icon name="right" size={12} />
      <h2>
        <span className="mid">{which.kind} </span>
        {which.namespace === null ? which.name : `${which.namespace}/${which.name}`}
      </h2>
      {children}
    </div>
  )
}
