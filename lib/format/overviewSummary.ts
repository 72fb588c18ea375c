import type { Alert, Cluster, Incident, LeaderChange, WorkloadsResponse } from '../contract'
import { listText } from '../core/text/listText'
import { clusterHealth, clusterProblems, formatHealth, type HealthProblem, overloadNotice } from './clusterHealth'
import { formatBacklog } from './clusterStatus'
import { highestSeverity } from './severity'
import type { StatusTone } from './statusTone'
import { formatTimestamp, plural } from './units'

/** Builds the headline of the overview page from the most severe problems of all clusters. */

export interface HeadlineText {
  readonly tone: StatusTone
  readonly sentence: string
  readonly reasons: string
}

/** Additional data about a cluster. A field is undefined while it loads, and null if it is unavailable to the user. */
export interface ClusterFacts {
  readonly leaderChanges: readonly Omit<LeaderChange, 'causes'>[] | null | undefined
  readonly workloads:
    | (Pick<WorkloadsResponse, 'healthCounts'> & { readonly derivedThrough?: string })
    | null
    | undefined
  /** The firing alerts that are neither silenced nor inhibited. */
  readonly alerts: readonly Pick<Alert, 'severity' | 'rule'>[] | null | undefined
  readonly incidents?: readonly Pick<Incident, 'severity' | 'title'>[] | null | undefined
  /** The open incidents of Kubernetes objects. */
  readonly problems?: readonly Pick<Incident, 'severity' | 'title'>[] | undefined
}

interface Reason {
  readonly tone: 'critical' | 'warn'
  readonly text: string
}

/** How long the summary mentions an unplanned leader change. */
const RECENT_MS = 3_600_000

/** Lists why a cluster needs attention: its incident, health, leader changes, Kubernetes problems, then alerts. */
export function attentionReasons(cluster: Cluster, facts: ClusterFacts, nowMs: number): readonly Reason[] {
  const problems = [...incidentProblems(facts.incidents ?? []), ...clusterProblems(cluster, nowMs)]
  const reasons: Reason[] = problems.map(({ tone, predicate }) => ({ tone, text: predicate }))
  const unplanned = (facts.leaderChanges ?? []).filter(
    (change) => change.classification === 'unplanned' && nowMs - Date.parse(change.at) < RECENT_MS,
  )
  const { kubernetes: writes, keys } = cluster.freshness ?? {}
  if (writes !== undefined && keys === undefined)
    reasons.push({
      tone: 'warn',
      text: `has no Kubernetes writes since ${formatTimestamp(Date.parse(writes.asOf), nowMs)}`,
    })
  const [last] = [...unplanned].sort((a, b) => Date.parse(b.at) - Date.parse(a.at))
  if (last !== undefined)
    reasons.push({
      tone: 'warn',
      text: `had ${unplanned.length === 1 ? 'an unplanned leader change' : `${unplanned.length} unplanned leader changes in an hour, the last`} at ${formatTimestamp(Date.parse(last.at), nowMs)}`,
    })
  const degraded = facts.workloads?.healthCounts.Degraded ?? 0
  const open = facts.problems ?? []
  const tone = highestSeverity(open) === 'critical' ? 'critical' : 'warn'
  if (open.length > 0) reasons.push({ tone, text: `has ${plural(open.length, 'open Kubernetes problem')}` })
  else if (degraded > 0) reasons.push({ tone: 'critical', text: `has ${plural(degraded, 'degraded workload')}` })
  const alert = alertReason(facts.alerts ?? [])
  return alert === null ? reasons : [...reasons, alert]
}

/** Describes the most severe open incident, ignoring `info`. An incident can be open while all members are healthy. */
export function incidentProblems(open: NonNullable<ClusterFacts['incidents']>): HealthProblem[] {
  const worst =
    open.find(({ severity }) => severity === 'critical') ?? open.find(({ severity }) => severity === 'warning')
  if (worst === undefined) return []
  const tone = worst.severity === 'critical' ? 'critical' : 'warn'
  return [{ tone, label: 'Open incident', detail: worst.title, predicate: `has an open incident (${worst.title})` }]
}

/** Ignores alerts of severity `info`. */
function alertReason(alerts: readonly Pick<Alert, 'severity'>[]): Reason | null {
  const worst = highestSeverity(alerts)
  if (worst === null || worst === 'info') return null
  const count = alerts.filter(({ severity }) => severity === worst).length
  if (worst === 'critical') return { tone: 'critical', text: `has ${plural(count, 'critical alert')}` }
  return { tone: 'warn', text: `has ${plural(count, 'warning')}` }
}

/**
 * Summarizes the clusters that are not archived. A recording backlog is appended to the health summary instead of
 * replacing it, because member health stays current during a backlog.
 */
export function overviewSummary(
  all: readonly Cluster[],
  factsOf: (cluster: string) => ClusterFacts,
  nowMs: number,
): HeadlineText {
  const clusters = all.filter((cluster) => cluster.state !== 'archived')
  const summary = healthSummary(clusters, factsOf, nowMs)
  // The headline of a single healthy cluster already contains the overload notice.
  const isHealthHeadline =
    clusters.length === 1 && clusters.every((one) => attentionReasons(one, factsOf(one.name), nowMs).length === 0)
  const isOverloaded = clusters.some(({ overloaded }) => overloaded) && !isHealthHeadline
  const sentences = [summary.reasons, backlogSentence(clusters), isOverloaded ? `${overloadNotice}.` : '']
  return { ...summary, reasons: sentences.filter(Boolean).join(' ') }
}

function backlogSentence(clusters: readonly Cluster[]): string {
  const behind = clusters.filter((cluster) => formatBacklog(cluster) !== null)
  const [worst] = behind.sort((a, b) => (b.lagMs ?? 0) - (a.lagMs ?? 0))
  if (worst === undefined) return ''
  if (clusters.length === 1) return `Recording is ${formatBacklog(worst)}.`
  if (behind.length === 1) return `Recording of ${worst.name} is ${formatBacklog(worst)}.`
  return `Recording of ${behind.length} clusters is up to ${formatBacklog(worst)}.`
}

function healthSummary(
  clusters: readonly Cluster[],
  factsOf: (cluster: string) => ClusterFacts,
  nowMs: number,
): HeadlineText {
  if (clusters.length === 0) return { tone: 'unknown', sentence: 'No cluster is watched', reasons: '' }
  const affected = clusters
    .map((cluster) => ({ cluster, reasons: attentionReasons(cluster, factsOf(cluster.name), nowMs) }))
    .filter(({ reasons }) => reasons.length > 0)
  if (affected.length === 0) {
    const isKnown = clusters.every(({ name }) => {
      const { leaderChanges, workloads, alerts, problems } = factsOf(name)
      return [leaderChanges, workloads, alerts, problems].every((one) => one !== undefined)
    })
    const healthy = healthySummary(clusters, nowMs)
    if (isKnown || healthy.tone === 'unknown') return healthy
    const subject = clusters.length === 1 ? clusters[0]?.name : `${clusters.length} clusters`
    return { tone: 'unknown', sentence: `The health of ${subject} is not known yet`, reasons: '' }
  }
  const critical = affected.some(({ reasons }) => reasons.some((reason) => reason.tone === 'critical'))
  // The headline has one line, so it names only the worst reason. The lanes and the list show the others.
  const all = affected.flatMap(({ cluster, reasons }) => reasons.map((reason) => ({ ...reason, name: cluster.name })))
  const worst = all.find(({ tone }) => tone === 'critical') ?? all[0]
  const [only] = clusters
  return {
    tone: critical ? 'critical' : 'warn',
    sentence:
      clusters.length === 1 && only !== undefined
        ? `${only.name} needs attention`
        : `${affected.length} of ${clusters.length} clusters ${affected.length === 1 ? 'needs' : 'need'} attention`,
    reasons: worst === undefined ? '' : `${worst.name} ${worst.text}.`,
  }
}

function healthySummary(clusters: readonly Cluster[], nowMs: number): HeadlineText {
  const [only] = clusters
  if (clusters.length === 1 && only !== undefined) {
    const health = clusterHealth(only, nowMs)
    return { tone: health.tone, sentence: formatHealth(health), reasons: '' }
  }
  const unknown = clusters.filter((cluster) => clusterHealth(cluster, nowMs).tone === 'unknown')
  if (unknown.length === clusters.length)
    return { tone: 'unknown', sentence: 'No cluster has responded yet', reasons: '' }
  return {
    tone: 'ok',
    sentence: `${unknown.length === 0 ? 'All' : `${clusters.length - unknown.length} of`} ${clusters.length} clusters are healthy`,
    reasons: unknown.length === 0 ? '' : `The health of ${listText(unknown.map((one) => one.name))} is unknown.`,
  }
}

/** A cluster's `error` until its collector first reports. */
export const awaitingCollector = 'No collector has reported on this cluster yet.'
