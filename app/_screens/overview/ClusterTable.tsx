'use client'

import { useMemo } from 'react'
import { historyGaps } from '@/app/_charts/prepareGaps'
import { Spark } from '@/app/_charts/Spark'
import { formatCount, formatNumber, formatSpan, plural, splitBytes } from '@/app/_client/format'
import { useRange } from '@/app/_client/range'
import { useDenialReason } from '@/app/_client/session'
import { sourceLabel } from '@/app/_client/sourceLabel'
import { useSharedSearch, useUrlParam } from '@/app/_client/useUrlState'
import { CoverageBar } from '@/app/_ui/CoverageBar'
import { QuotaBar } from '@/app/_ui/QuotaBar'
import { Status } from '@/app/_ui/StatusMark'
import type { Cluster } from '@/lib/contract'
import { alertsHref, screenHref } from '@/lib/contract/plain'
import { labelCaptions } from '@/lib/core/cluster/clusterLabels'
import { clusterHealth, detailWithMemberCount } from '@/lib/format/clusterHealth'
import { formatRecordingStatus, quotaStatus, workloadsStatus } from '@/lib/format/clusterStatus'
import { highestSeverity, severityTone } from '@/lib/format/severity'
import { leaderSince } from '../members/prepareMembersSummary'
import { groupClusters } from './clusterLabels'
import { newestRate } from './newestRate'
import type { OverviewFacts } from './useClusterFacts'

const COLUMNS = 8

interface ClusterTableProps {
  readonly clusters: readonly Cluster[]
  readonly factsOf: (cluster: string) => OverviewFacts
}

export function ClusterTable({ clusters, factsOf }: ClusterTableProps) {
  const [group] = useUrlParam('group')
  return (
    <section className="panel overflow-x-auto" aria-label="Clusters">
      <table className="plain-table clusters">
        <thead>
          <tr>
            <th>Cluster</th>
            <th>Health</th>
            <th>Leader</th>
            <th>Changes/s</th>
            <th>Database / quota</th>
            <th>Workloads</th>
            <th>Alerts</th>
            <th>Recorded changes</th>
          </tr>
        </thead>
        {groupClusters(clusters, group).map(({ title, clusters: inside }) => (
          <tbody key={title}>
            {group !== null && (
              <tr className="clusters-group">
                <th colSpan={COLUMNS} scope="rowgroup">
                  {title ?? `without ${group}`} <small>{plural(inside.length, 'cluster')}</small>
                </th>
              </tr>
            )}
            {inside.map((cluster) => (
              <ClusterRow key={cluster.name} cluster={cluster} facts={factsOf(cluster.name)} />
            ))}
          </tbody>
        ))}
      </table>
    </section>
  )
}

function ClusterRow({ cluster, facts }: { cluster: Cluster; facts: OverviewFacts }) {
  const search = useSharedSearch()
  const { nowMs, outer } = useRange()
  const mayVerify = useDenialReason('verify') === null
  const health = clusterHealth(cluster, nowMs)
  const healthDetail = detailWithMemberCount(health, cluster)
  const gaps = useMemo(() => historyGaps(cluster, outer), [cluster, outer])
  const recordingGaps = gaps.filter((gap) => gap.kind !== 'before')
  const recordingStatus = formatRecordingStatus(cluster, recordingGaps)
  const since = leaderSince(cluster, facts.lastLeaderChange ? [facts.lastLeaderChange] : [])
  const isNotRecording = cluster.state === 'stopped' || cluster.state === 'reconnecting'
  return (
    <tr>
      <td>
        <a className="cluster-name" href={screenHref(cluster.name, 'overview', {}, search)}>
          <b>{cluster.name}</b>
          <small>
            {[sourceLabel(cluster), cluster.demo ? 'demo' : '', ...labelCaptions(cluster.labels)]
              .filter((part) => part !== '')
              .join(', ')}
          </small>
        </a>
      </td>
      <td data-label="Health">
        <Status tone={health.tone}>{health.label}</Status>
        <small className="clusters-indent" title={healthDetail}>
          {healthDetail}
        </small>
      </td>
      <td data-label="Leader">
        {cluster.leader === null ? (
          cluster.source === 'etcd' && <span className="dim">Unknown</span>
        ) : (
          <>
            <span className="mono clusters-leader" title={cluster.leader.name}>
              {cluster.leader.name}
            </span>
            <small suppressHydrationWarning>
              {since === null ? 'since unknown' : formatSpan(Math.max(0, nowMs - Date.parse(since)))}
              {cluster.raftTerm === null ? '' : `, term ${cluster.raftTerm}`}
            </small>
          </>
        )}
      </td>
      <td data-label="Changes/s" className="clusters-spark">
        <ChangeRate cluster={cluster} written={facts.written} />
      </td>
      <td data-label="Database">
        <Database cluster={cluster} nowMs={nowMs} />
      </td>
      <td data-label="Workloads">
        <Workloads cluster={cluster.name} workloads={facts.workloads} />
      </td>
      <td data-label="Alerts">
        <Alerts cluster={cluster.name} alerts={facts.alerts} />
      </td>
      <td data-label="Recording" className="clusters-record">
        <a className="clusters-way" href={mayVerify ? screenHref(cluster.name, 'record') : undefined}>
          <CoverageBar span={outer} gaps={gaps} label={`Recording: ${recordingStatus}`} />
          <small className={isNotRecording ? 'tone-critical' : undefined} title={recordingStatus}>
            {recordingStatus}
          </small>
        </a>
      </td>
    </tr>
  )
}

/** Counts the unhealthy workloads and links to them. If all are healthy, the cell is dimmed. */
function Workloads({ cluster, workloads }: { cluster: string; workloads: OverviewFacts['workloads'] }) {
  const search = useSharedSearch()
  if (workloads === undefined) return <LoadingValue />
  if (workloads === null || workloads.healthCounts.total === 0) return null
  const { tone, label, detail } = workloadsStatus(workloads)
  const isHealthy = tone === 'ok' || tone === null
  return (
    <a
      className="clusters-way"
      href={screenHref(
        cluster,
        'workloads',
        isHealthy || tone === 'unknown' ? {} : { health: 'Degraded,Progressing' },
        search,
      )}
      title={`${label}. A workload has converged if it is in its desired state.`}
    >
      {isHealthy ? (
        <span className="dim">{formatCount(workloads.healthCounts.Healthy)} converged</span>
      ) : (
        <>
          <Status tone={tone}>{label}</Status>
          <small className="clusters-indent">{detail}</small>
        </>
      )}
    </a>
  )
}

/** Counts the firing alerts, shows the highest severity and links to them. */
function Alerts({ cluster, alerts }: { cluster: string; alerts: OverviewFacts['alerts'] }) {
  const search = useSharedSearch()
  if (alerts === undefined) return <LoadingValue />
  const worst = highestSeverity(alerts ?? [])
  if (worst === null || alerts === null) return null
  return (
    <a className="clusters-way" href={alertsHref(cluster, 'firing', search)}>
      <Status tone={severityTone[worst]}>{formatCount(alerts.length)} firing</Status>
      <small className="clusters-indent">{worst}</small>
    </a>
  )
}

/** A placeholder that distinguishes a loading value from none or zero. */
const LoadingValue = () => <span className="dim">…</span>

function ChangeRate({ cluster, written }: { cluster: Cluster; written: OverviewFacts['written'] }) {
  const { outer, nowMs } = useRange()
  const points = written?.points ?? []
  const gaps = useMemo(() => historyGaps(cluster, outer), [cluster, outer])
  const rate = newestRate(points, written?.stepMs ?? 0, nowMs)
  return (
    <div className="clusters-rate">
      <Spark
        label={`Changes per second, now ${rate === null ? 'unknown' : formatNumber(rate)}`}
        points={points}
        stepMs={written?.stepMs}
        span={outer}
        gaps={gaps}
      />
      <b>{rate === null ? <span className="dim">no data</span> : formatNumber(rate)}</b>
    </div>
  )
}

function Database({ cluster, nowMs }: { cluster: Cluster; nowMs: number }) {
  const { dbSizeBytes, dbSizeInUseBytes, quotaBytes } = cluster
  if (dbSizeBytes === null) return <span className="dim">Unknown</span>
  const quota = quotaStatus(cluster, nowMs)
  const size = splitBytes(dbSizeBytes)
  const of = quotaBytes === null ? null : splitBytes(quotaBytes)
  return (
    <div className="clusters-database">
      <span>
        <b>
          {size.amount}
          {of !== null && of.unit === size.unit ? '' : ` ${size.unit}`}
        </b>
        {of === null ? '' : ` of ${of.amount} ${of.unit}`}
      </span>
      <QuotaBar sizeBytes={dbSizeBytes} inUseBytes={dbSizeInUseBytes} quotaBytes={quotaBytes} tone={quota.tone} />
      <small className={quota.tone === 'neutral' ? undefined : `tone-${quota.tone}`}>{quota.label}</small>
    </div>
  )
}
