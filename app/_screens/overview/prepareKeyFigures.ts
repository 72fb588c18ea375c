import { classificationCounts } from '@/app/_charts/leaderChangeLabels'
import { formatBytes, formatCount, formatTimestamp } from '@/app/_client/format'
import type { Alert, Application, Cluster, WorkloadsResponse } from '@/lib/contract'
import { clusterHealth, detailWithMemberCount } from '@/lib/format/clusterHealth'
import { quotaStatus, workloadsStatus } from '@/lib/format/clusterStatus'
import type { ClusterFacts } from '@/lib/format/overviewSummary'
import { highestSeverity, severityRank, severityTone } from '@/lib/format/severity'
import type { StatusTone } from '@/lib/format/statusTone'
import { convergence } from '../applications/prepareApplications'
import { nodesStatus } from '../managed/nodes'

interface Figure {
  readonly tone: StatusTone
  readonly value: string
  readonly detail: string
}

type Facts = ClusterFacts & { readonly isStorageFailing?: boolean }

const loading: Figure = { tone: 'unknown', value: '…', detail: '' }
const unknown = (detail: string): Figure => ({ tone: 'unknown', value: 'Unknown', detail })

/** Builds the figures at the top of a cluster's overview. Each links to the screen that has its details. */
export function prepareKeyFigures(
  cluster: Cluster,
  facts: Facts,
  nowMs: number,
  applications?: readonly Application[],
  pending: readonly Pick<Alert, 'severity'>[] = [],
  nodes?: WorkloadsResponse,
  asOfMs: number | null = null,
  nodesAsOfMs = asOfMs,
) {
  const recorded = (figure: Figure, knownMs = asOfMs): Figure =>
    knownMs === null || figure === loading
      ? figure
      : { ...figure, tone: 'unknown', detail: `As of ${formatTimestamp(knownMs, nowMs)}` }
  const health = clusterHealth(cluster, nowMs)
  const { tone, label, detail } = health
  // If the history is unavailable, show only that. The other figures are unknown, and no rules are evaluated.
  if (cluster.historyUnavailable) return [{ title: 'Recording', screen: 'members', tone, value: label, detail }]
  if (cluster.source === 'apiserver' && cluster.quorum.voters === 0) {
    const nodesFigure = nodes === undefined ? loading : recorded(nodesStatus(nodes), nodesAsOfMs)
    // Omit values that cannot be read. If a missing permission is the reason, a separate note on the screen says so.
    return [
      { title: 'Control plane', screen: 'metrics', tone, value: label, detail },
      ...(nodes?.counts.total === 0 ? [] : [{ title: 'Nodes', screen: 'members', ...nodesFigure }]),
      { title: 'Workloads', screen: 'workloads', ...recorded(workloads(facts)) },
      ...(cluster.dbSizeBytes === null
        ? []
        : [{ title: 'Database size', screen: 'metrics', ...database(cluster, nowMs) }]),
      { title: 'Alerts', screen: 'alerts', ...alerts(facts, pending, asOfMs === null) },
    ]
  }
  return [
    { title: 'etcd health', screen: 'members', tone, value: label, detail: detailWithMemberCount(health, cluster) },
    { title: 'Leader changes in range', screen: 'members', ...leaderChanges(cluster, facts, nowMs) },
    cluster.contents.kubernetes === false
      ? { title: 'Applications', screen: 'workloads', ...recorded(converged(applications)) }
      : { title: 'Workloads', screen: 'workloads', ...recorded(workloads(facts)) },
    { title: 'Database size', screen: 'members', ...database(cluster, nowMs) },
    { title: 'Alerts', screen: 'alerts', ...alerts(facts, pending, asOfMs === null) },
  ]
}

function leaderChanges({ leader, quorum }: Cluster, { leaderChanges: changes }: ClusterFacts, nowMs: number): Figure {
  if (changes == null) return loading
  const now =
    leader === null
      ? quorum.state === 'lost' && quorum.responding > 0
        ? 'There is no leader'
        : 'The current leader is unknown'
      : `${leader.name} is the leader`
  if (changes.length === 0) return leader === null ? unknown(now) : { tone: 'ok', value: 'None observed', detail: now }
  const lastMs = Math.max(...changes.map(({ at }) => Date.parse(at)))
  return {
    tone: changes.some(({ classification }) => classification === 'unplanned') ? 'warn' : 'info',
    value: classificationCounts(changes).join(', '),
    detail: `Last at ${formatTimestamp(lastMs, nowMs)}${leader === null ? `. ${now}` : ''}`,
  }
}

function workloads(facts: ClusterFacts): Figure {
  if (facts.workloads === undefined) return loading
  if (facts.workloads === null) return unknown('Nothing is recorded yet')
  if (facts.workloads.derivedThrough === '0') return unknown('Not computed yet')
  const { tone, label, detail } = workloadsStatus(facts.workloads)
  if (tone === null) return { tone: 'unknown', value: 'None', detail: 'No Kubernetes workloads were found' }
  return { tone, value: label, detail }
}

function converged(applications: readonly Application[] | undefined): Figure {
  if (applications === undefined) return loading
  if (applications.length === 0) return { tone: 'unknown', value: 'None', detail: 'No application was recognized' }
  return convergence(applications)
}

function database(cluster: Cluster, nowMs: number): Figure {
  const { dbSizeBytes, quotaBytes } = cluster
  if (dbSizeBytes === null) return unknown('')
  const { tone, label } = quotaStatus(cluster, nowMs)
  const isCurrent = cluster.state === 'live' || cluster.state === 'backfilling' || cluster.quorum.responding > 0
  return {
    tone: tone === 'neutral' ? (quotaBytes === null || !isCurrent ? 'unknown' : 'ok') : tone,
    value: `${formatBytes(dbSizeBytes)}${quotaBytes === null ? '' : ` of ${formatBytes(quotaBytes)}`}`,
    detail: label,
  }
}

function alerts(
  { alerts: firing, isStorageFailing }: Facts,
  pending: readonly Pick<Alert, 'severity'>[],
  isCurrent: boolean,
): Figure {
  // The alert about the database is sent without being stored, and the stored alerts may be out of date.
  if (isStorageFailing)
    return { tone: 'critical', value: 'Storage failing', detail: 'etcdscope cannot write to its database' }
  if (firing == null) return loading
  const worst = highestSeverity(firing)
  const worstPending = highestSeverity(pending)
  if (worst === null) {
    if (worstPending === null) return { tone: isCurrent ? 'ok' : 'unknown', value: 'None firing', detail: '' }
    const detail = `None firing yet. The highest severity is ${worstPending}`
    return { tone: worstPending === 'info' ? 'info' : 'warn', value: `${formatCount(pending.length)} pending`, detail }
  }
  const rules = new Set(
    firing.toSorted((a, b) => severityRank[b.severity] - severityRank[a.severity]).map(({ rule }) => rule),
  )
  return {
    tone: severityTone[worst],
    value: `${formatCount(firing.length)} firing${worstPending === null ? '' : `, ${formatCount(pending.length)} pending`}`,
    detail: [...rules].join(', '),
  }
}
