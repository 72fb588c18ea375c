import { classificationCounts } from '@/app/_charts/leaderChangeLabels'
import { formatBytes, formatCount, formatTimestamp, plural } from '@/app/_client/format'
import type { Alert, Application, Cluster, WorkloadsResponse } from '@/lib/contract'
import { clusterHealth } from '@/lib/format/clusterHealth'
import { quotaStatus, workloadsStatus } from '@/lib/format/clusterStatus'
import type { ClusterFacts } from '@/lib/format/overviewSummary'
import { highestSeverity, severityTone } from '@/lib/format/severity'
import type { StatusTone } from '@/lib/format/statusTone'
import { convergence } from '../applications/prepareApplications'
import { nodesStatus } from '../managed/nodes'

interface Figure {
  readonly tone: StatusTone
  readonly value: string
  readonly detail: string
}

const loading: Figure = { tone: 'unknown', value: '…', detail: '' }
const unknown = (detail: string): Figure => ({ tone: 'unknown', value: 'Unknown', detail })

/** Builds the figures at the top of a cluster's overview. Each links to the screen that has its details. */
export function prepareKeyFigures(
  cluster: Cluster,
  facts: ClusterFacts,
  nowMs: number,
  applications?: readonly Application[],
  pending: readonly Pick<Alert, 'severity'>[] = [],
  nodes?: WorkloadsResponse,
) {
  const { tone, label, detail } = clusterHealth(cluster, nowMs)
  // If the history is unavailable, show only that. The other figures are unknown, and no rules are evaluated.
  if (cluster.historyUnavailable) return [{ title: 'Recording', screen: 'members', tone, value: label, detail }]
  if (cluster.source === 'apiserver' && cluster.quorum.voters === 0) {
    const nodesFigure = nodes === undefined ? loading : nodesStatus(nodes, cluster.state === 'live')
    // Omit values that cannot be read. If a missing permission is the reason, a separate note on the screen says so.
    return [
      { title: 'Control plane', screen: 'metrics', tone, value: label, detail },
      ...(nodes?.counts.total === 0 ? [] : [{ title: 'Nodes', screen: 'members', ...nodesFigure }]),
      { title: 'Workloads', screen: 'workloads', ...workloads(cluster, facts) },
      ...(cluster.dbSizeBytes === null
        ? []
        : [{ title: 'Database size', screen: 'metrics', ...database(cluster, nowMs) }]),
      { title: 'Alerts', screen: 'alerts', ...alerts(facts, pending) },
    ]
  }
  return [
    { title: 'etcd health', screen: 'members', tone, value: label, detail },
    { title: 'Leader changes in range', screen: 'members', ...leaderChanges(cluster, facts, nowMs) },
    cluster.contents.kubernetes === false
      ? { title: 'Applications', screen: 'workloads', ...converged(cluster, applications) }
      : { title: 'Workloads', screen: 'workloads', ...workloads(cluster, facts) },
    { title: 'Database size', screen: 'members', ...database(cluster, nowMs) },
    { title: 'Alerts', screen: 'alerts', ...alerts(facts, pending) },
  ]
}

function leaderChanges({ leader, quorum }: Cluster, { leaderChanges: changes }: ClusterFacts, nowMs: number): Figure {
  if (changes == null) return loading
  const now =
    leader === null
      ? quorum.state === 'lost'
        ? 'There is no leader'
        : 'The current leader is unknown'
      : `${leader.name} is the leader`
  if (changes.length === 0) return leader === null ? unknown(now) : { tone: 'ok', value: 'None observed', detail: now }
  const lastMs = Math.max(...changes.map(({ at }) => Date.parse(at)))
  return {
    tone: changes.some(({ classification }) => classification === 'unplanned') ? 'warn' : 'info',
    value: classificationCounts(changes).join(', '),
    detail: `Last at ${formatTimestamp(lastMs, nowMs)}. ${now}`,
  }
}

function workloads({ state }: Cluster, facts: ClusterFacts): Figure {
  if (facts.workloads === undefined) return loading
  if (facts.workloads === null) return unknown('Nothing is recorded yet')
  if (facts.workloads.derivedThrough === '0') return unknown('Not computed yet')
  const { tone, label, detail } = workloadsStatus(facts.workloads)
  if (tone === null) return { tone: 'unknown', value: 'None', detail: 'No Kubernetes workloads were found' }
  return state === 'live'
    ? { tone, value: label, detail }
    : { tone: 'unknown', value: label, detail: 'Last recorded state' }
}

function converged({ state }: Cluster, applications: readonly Application[] | undefined): Figure {
  if (applications === undefined) return loading
  if (applications.length === 0) return { tone: 'unknown', value: 'None', detail: 'No application was recognized' }
  return convergence(applications, state === 'live')
}

function database(cluster: Cluster, nowMs: number): Figure {
  const { dbSizeBytes, quotaBytes } = cluster
  if (dbSizeBytes === null) return unknown('')
  const { tone, label } = quotaStatus(cluster, nowMs)
  return {
    tone: tone === 'neutral' ? (quotaBytes === null ? 'unknown' : 'ok') : tone,
    value: `${formatBytes(dbSizeBytes)}${quotaBytes === null ? '' : ` of ${formatBytes(quotaBytes)}`}`,
    detail: label,
  }
}

function alerts({ alerts: firing }: ClusterFacts, pending: readonly Pick<Alert, 'severity'>[]): Figure {
  if (firing == null) return loading
  const worst = highestSeverity(firing)
  const worstPending = highestSeverity(pending)
  if (worst === null) {
    if (worstPending === null) return { tone: 'ok', value: 'None firing', detail: '' }
    const detail = `None firing yet. The highest severity is ${worstPending}`
    return { tone: worstPending === 'info' ? 'info' : 'warn', value: `${formatCount(pending.length)} pending`, detail }
  }
  const count = firing.filter(({ severity }) => severity === worst).length
  return {
    tone: severityTone[worst],
    value: `${formatCount(firing.length)} firing`,
    detail: `${plural(count, `${worst} alert`)}${worstPending === null ? '' : `, ${formatCount(pending.length)} pending`}`,
  }
}
