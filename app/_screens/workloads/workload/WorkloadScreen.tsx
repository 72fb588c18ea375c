'use client'

import type { ReactNode } from 'react'
import { ApiProblem } from '@/app/_client/apiProblem'
import { useCluster } from '@/app/_client/queries'
import { useRange, useScreenDefaultRange } from '@/app/_client/range'
import { fittedDuration, type Range } from '@/app/_client/urlState'
import { useSharedSearch, useUrlParam } from '@/app/_client/useUrlState'
import { useWorkload } from '@/app/_client/workloadQueries'
import type { ScreenProps } from '@/app/_screens/screenPaths'
import { LinkButton } from '@/app/_ui/Button'
import { Icon } from '@/app/_ui/Icon'
import { NotFound } from '@/app/_ui/NotFound'
import { Segmented } from '@/app/_ui/Segmented'
import { queryState, StaleNote } from '@/app/_ui/States'
import { Verdict } from '@/app/_ui/Verdict'
import type { WorkloadName, WorkloadResponse } from '@/lib/contract'
import { objectHref, screenHref } from '@/lib/contract/plain'
import { DerivedNote } from '../DerivedNote'
import { isNotCovered, NotCovered } from '../NotCovered'
import { useEnd } from '../useEnd'
import { CausePanel } from './CausePanel'
import { ConfigPanel } from './ConfigPanel'
import { EventsPanel } from './EventsPanel'
import { InsightsPanel } from './InsightsPanel'
import { OwnershipPanel } from './OwnershipPanel'
import { workloadVerdict } from './prepareVerdict'
import { ReplicasPanel } from './ReplicasPanel'
import { RolloutCard } from './RolloutCard'
import { RolloutsPanel } from './RolloutsPanel'
import { AutoscalerPanel, VolumesPanel } from './ScalingPanels'
import { ServicesPanel } from './ServicesPanel'
import { StatusPanel } from './StatusPanel'
import '../workloads.css'
import './workload.css'

interface OfWorkload {
  readonly cluster: string
  readonly which: WorkloadName
}

/** Shows one workload: its desired and actual replicas over time, pods, rollouts, Services and configuration. */
export function WorkloadScreen({ cluster, parts: [kind = '', namespace = '', name = ''] }: ScreenProps) {
  const which = { kind, namespace: namespace === '-' ? null : namespace, name }
  const { params } = useRange()
  const query = useWorkload(cluster, which, params)
  useScreenDefaultRange(useSinceRollout(cluster, query.data))
  if (query.data === undefined) {
    return (
      <div className="stack workload">
        <Crumb cluster={cluster} which={which} />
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
  return <OfAnswer cluster={cluster} which={which} answer={query.data} stale={query.isError} />
}

/** Returns a range that starts before both the newest rollout and the current problem. An archive keeps its range. */
function useSinceRollout(cluster: string, answer: WorkloadResponse | undefined): Range | null {
  const { nowMs } = useRange()
  const isArchive = useCluster(cluster).data?.state === 'archived'
  const problemAt = answer?.cause ? answer.current?.healthSince : null
  const [at = null] = [answer?.lastRolloutAt, problemAt].filter((time) => time != null).sort()
  if (at === null || isArchive) return null
  return { kind: 'relative', duration: fittedDuration((nowMs - Date.parse(at)) * ROOM_BEFORE) }
}
const ROOM_BEFORE = 1.2

/** These kinds run once or only start other objects, so they have no rollouts. */
const withoutRollouts = ['Pod', 'Job', 'CronJob']

const detailTabs = [
  { value: 'events', label: 'Events' },
  { value: 'ownership', label: 'Ownership' },
  { value: 'status', label: 'Status' },
] as const

interface OfAnswerProps extends OfWorkload {
  readonly answer: WorkloadResponse
  readonly stale: boolean
}

function OfAnswer({ cluster, which, answer, stale }: OfAnswerProps) {
  const { nowMs } = useRange()
  const { endMs, live } = useEnd()
  const [selected, select] = useUrlParam('rollout')
  const shared = useSharedSearch()
  const { current } = answer
  const [wantedTab, setTab] = useUrlParam('tab')
  const tabs = detailTabs.filter(({ value }) => value !== 'status' || current !== null)
  const tab = tabs.find(({ value }) => value === wantedTab)?.value ?? 'events'
  const verdict = workloadVerdict({ answer, endMs, live, nowMs })
  const chosen = answer.rollouts.find(({ generation }) => generation === selected)
  const shares = { cluster, endMs, selected, onSelect: select }
  return (
    <div className="stack workload">
      <Crumb cluster={cluster} which={{ ...which, kind: answer.kind }}>
        <DerivedNote through={answer.derivedThrough} revision={answer.revision} />
        {stale && <StaleNote>Outdated: the refresh failed</StaleNote>}
        <span className="workload-links">
          <LinkButton icon="history" href={objectHref(cluster, { key: answer.key }, {}, shared)}>
            Object history
          </LinkButton>
        </span>
      </Crumb>
      <Verdict
        tone={verdict.tone}
        sentence={verdict.sentence}
        reasons={verdict.reasons === '' ? undefined : verdict.reasons}
      />
      <CausePanel cluster={cluster} answer={answer} endMs={endMs} />
      <div className="workload-parts">
        <div className="stack">
          <ReplicasPanel {...shares} answer={answer} />
          {!withoutRollouts.includes(answer.kind) && <RolloutsPanel {...shares} answer={answer} />}
          <div className="workload-tabs">
            <Segmented label="Details" value={tab} options={tabs} onChange={(next) => setTab(next, 'replace')} />
          </div>
          {tab === 'events' && <EventsPanel cluster={answer.eventsCluster} events={answer.events} endMs={endMs} />}
          {tab === 'ownership' && <OwnershipPanel cluster={cluster} answer={answer} />}
          {tab === 'status' && current !== null && <StatusPanel cluster={cluster} item={current} endMs={endMs} />}
        </div>
        <div className="stack">
          {chosen !== undefined && (
            <RolloutCard
              cluster={cluster}
              answer={answer}
              endMs={endMs}
              rollout={chosen}
              onClose={() => select(null)}
            />
          )}
          {current !== null && <InsightsPanel cluster={cluster} insights={current.insights} />}
          {answer.services.length > 0 && <ServicesPanel cluster={cluster} services={answer.services} endMs={endMs} />}
          {answer.config.length > 0 && <ConfigPanel cluster={cluster} config={answer.config} />}
          {answer.autoscaler !== null && <AutoscalerPanel cluster={cluster} autoscaler={answer.autoscaler} />}
          {answer.volumes.length > 0 && <VolumesPanel cluster={cluster} volumes={answer.volumes} />}
        </div>
      </div>
    </div>
  )
}

interface CrumbProps extends OfWorkload {
  readonly children?: ReactNode
}

function Crumb({ cluster, which, children }: CrumbProps) {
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
