import { formatBytes, formatCount, formatSpan, formatTimestamp } from '@/app/_client/format'
import type { Alert, Application, Cluster, WorkloadsResponse } from '@/lib/contract'
import { clusterHealth, clusterProblems, memberCountMissingFrom } from '@/lib/format/clusterHealth'
import { notConverged, quotaStatus, workloadsStatus } from '@/lib/format/clusterStatus'
import type { ClusterFacts } from '@/lib/format/overviewSummary'
import { ruleTitle } from '@/lib/format/ruleTitle'
import { highestSeverity, severityRank, severityTone } from '@/lib/format/severity'
import type { StatusTone } from '@/lib/format/statusTone'
import { convergence } from '../applications/prepareApplications'
import { nodesStatus } from '../managed/nodes'

interface Figure {
  readonly tone: StatusTone
  readonly value: string
  readonly detail: string
}

interface Facts extends ClusterFacts {
  readonly isStorageFailing?: boolean
  /** When the leader was elected. Null if that was not observed, and undefined while it loads. */
  readonly leaderSince?: string | null | undefined
}

const loading: Figure = { tone: 'unknown', value: '…', detail: '' }
const unknown = (detail: string): Figure => ({ tone: 'unknown', value: 'Unknown', detail })

/** Builds the figures of a cluster's present state. Each links to the screen that has its details. */
export function prepareKeyFigures(
  cluster: Cluster,
  facts: Facts,
  nowMs: number,
  applications?: readonly Application[] | null,
  pending: readonly Pick<Alert, 'severity'>[] = [],
  nodes?: WorkloadsResponse,
  asOfMs: number | null = null,
  nodesAsOfMs = asOfMs,
) {
  const recorded = (figure: Figure, knownMs = asOfMs): Figure =>
    knownMs === null || figure === loading
      ? figure
      : { tone: 'unknown', value: `As of ${formatTimestamp(knownMs, nowMs)}: ${figure.value}`, detail: '' }
  // A figure is left out if the cluster has nothing of its kind.
  const ifAny = (title: string, figure: Figure | null) =>
    figure === null ? [] : [{ title, screen: 'workloads', ...recorded(figure) }]
  const { tone, label, detail } = clusterHealth(cluster, nowMs)
  // If the history is unavailable, show only that. The other figures are unknown, and no rules are evaluated.
  if (cluster.historyUnavailable) return [{ title: 'Recording', screen: 'members', tone, value: label, detail }]
  if (cluster.source === 'apiserver' && cluster.quorum.voters === 0) {
    const nodesFigure = nodes === undefined ? loading : recorded(nodesStatus(nodes), nodesAsOfMs)
    // Omit values that cannot be read. If a missing permission is the reason, a separate note on the screen says so.
    return [
      { title: 'Control plane', screen: 'metrics', tone, value: label, detail },
      ...(nodes?.counts.total === 0 ? [] : [{ title: 'Nodes', screen: 'members', ...nodesFigure }]),
      ...ifAny('Workloads', workloads(facts)),
      ...(cluster.dbSizeBytes === null
        ? []
        : [{ title: 'Database size', screen: 'metrics', ...database(cluster, nowMs) }]),
      { title: 'Alerts', screen: 'alerts', ...alerts(facts, pending, asOfMs === null) },
    ]
  }
  return [
    { title: 'etcd health', screen: 'members', tone, value: faultsAndMembers(cluster, nowMs), detail },
    ...(cluster.state === 'archived' ? [] : [{ title: 'Leader', screen: 'members', ...leader(cluster, facts, nowMs) }]),
    ...(cluster.contents.kubernetes === false
      ? ifAny('Applications', applicationsFigure(applications))
      : ifAny('Workloads', workloads(facts))),
    { title: 'Database size', screen: 'members', ...database(cluster, nowMs) },
    { title: 'Alerts', screen: 'alerts', ...alerts(facts, pending, asOfMs === null) },
  ]
}

/** Names every fault, so that one cannot hide another or the member count. */
function faultsAndMembers(cluster: Cluster, nowMs: number): string {
  const labels = new Set([clusterHealth(cluster, nowMs), ...clusterProblems(cluster, nowMs)].map(({ label }) => label))
  const shown = [...labels].map((label) => ({ tone: 'unknown' as const, label, detail: '' }))
  return [...labels, memberCountMissingFrom(shown, cluster)].filter(Boolean).join(' · ')
}

/** A leader that won an unplanned election is not shown as fine for this long. The rule for churn has the same window. */
const unsettledMs = 15 * 60_000

function leader(cluster: Cluster, { leaderChanges, leaderSince }: Facts, nowMs: number): Figure {
  const { leader, quorum, state } = cluster
  if (leader === null)
    return quorum.state === 'lost' && quorum.responding > 0
      ? { tone: 'critical', value: 'No leader', detail: '' }
      : unknown('not observed')
  const unplanned = (leaderChanges ?? []).filter(
    ({ at, classification }) => classification === 'unplanned' && nowMs - Date.parse(at) < unsettledMs,
  ).length
  const tone = state === 'stopped' || quorum.responding === 0 ? 'unknown' : unplanned > 0 ? 'warn' : 'ok'
  if (leaderSince === undefined) return { tone, value: leader.name, detail: '' }
  if (leaderSince === null) return { tone, value: leader.name, detail: 'start time unknown' }
  const sinceMs = Date.parse(leaderSince)
  return {
    tone,
    value: `${leader.name} since ${formatTimestamp(sinceMs, nowMs)}`,
    detail:
      unplanned > 0
        ? `lost ${unplanned === 1 ? 'once' : `${formatCount(unplanned)} times`} in 15 min`
        : `for ${formatSpan(Math.max(0, nowMs - sinceMs))}`,
  }
}

function workloads(facts: ClusterFacts): Figure | null {
  if (facts.workloads === undefined) return loading
  if (facts.workloads === null) return unknown('Nothing is recorded yet')
  if (facts.workloads.derivedThrough === '0') return unknown('Not computed yet')
  const { tone, detail } = workloadsStatus(facts.workloads)
  if (tone === null) return null
  const counts = facts.workloads.healthCounts
  const total = formatCount(counts.total)
  if (notConverged(counts) > 0)
    return { tone, value: `${formatCount(notConverged(counts))} of ${total} not converged`, detail }
  const share = counts.Healthy === counts.total ? 'All' : `${formatCount(counts.Healthy)} of`
  return { tone, value: `${share} ${total} converged`, detail }
}

/** `items` is null if they could not be loaded. */
function applicationsFigure(items: readonly Application[] | null | undefined): Figure | null {
  if (items === null) return unknown('They could not be loaded')
  return items?.length ? convergence(items, 'converged') : null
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
    const detail = `at most ${worstPending}`
    return { tone: worstPending === 'info' ? 'info' : 'warn', value: `${formatCount(pending.length)} pending`, detail }
  }
  const rules = new Set(
    firing.toSorted((a, b) => severityRank[b.severity] - severityRank[a.severity]).map(({ rule }) => rule),
  )
  return {
    tone: severityTone[worst],
    value: `${formatCount(firing.length)} firing${worstPending === null ? '' : `, ${formatCount(pending.length)} pending`}`,
    detail: [...rules].map(ruleTitle).join(', '),
  }
}
