import { classified } from '../../contract/clusters/leaderTransition'
import { listedName } from '../../core/cluster/memberName'
import { classificationText } from '../../format/leaderChangeText'
import { messageSummaryOf } from '../../history/changes/messageSummaryOf'
import { ifAllowed } from '../../history/common/ifAllowed'
import { mapInBatches } from '../../history/common/mapInBatches'
import type { Scope } from '../../history/common/scope'
import type { ClusterRow } from '../../store/store'
import { isScaling, rolloutsAsOf } from '../workloads/rolloutSpans'
import { type ExportedSample, type Family, family } from './prometheusText'

/** Each leader change and rollout gets a short-lived series. Its value is the event's time, for Grafana annotations. */

export const leaderChangeMetric = 'etcdscope_leader_change_timestamp_seconds'
export const rolloutMetric = 'etcdscope_rollout_start_timestamp_seconds'

/** How long an event stays exposed. This outlasts any usual scrape interval, and a restart of Prometheus. */
const windowMs = 10 * 60_000
/** The limit per cluster, which bounds the number of series. */
const maxEvents = 100

export async function eventFamilies(scope: Scope): Promise<Family[]> {
  const clusters = (await scope.reader.clusters()).filter(({ storageError }) => storageError === undefined)
  const [leaderChanges, rollouts] = await Promise.all([
    Promise.all(clusters.map((cluster) => recentLeaderChanges(scope, cluster))),
    Promise.all(clusters.map((cluster) => recentRollouts(scope, cluster))),
  ])
  return [
    family(
      leaderChangeMetric,
      'gauge',
      `Time of each leader change in the last 10 minutes (the newest ${maxEvents} per cluster). If it was not observed, this is the latest possible time.`,
      leaderChanges.flat(),
      ['cluster', 'term', 'leader', 'planned', 'type', 'time'],
    ),
    family(
      rolloutMetric,
      'gauge',
      `Start time of each rollout in the last 10 minutes (the newest ${maxEvents} per cluster). Scaling is not a rollout.`,
      rollouts.flat(),
      ['cluster', 'namespace', 'resource', 'name', 'revision', 'change'],
    ),
  ]
}

async function recentLeaderChanges({ reader, nowMs }: Scope, cluster: ClusterRow): Promise<ExportedSample[]> {
  const changes = (await ifAllowed(reader.leaderChanges(cluster, nowMs - windowMs, nowMs))) ?? []
  const samples = changes.map(({ term, toName, toMemberId, atMs, ...change }) => {
    const isImported = change.transition === 'prometheus' || change.transition === 'metrics'
    const labels = {
      cluster: cluster.name,
      term: String(term),
      leader: listedName(toName, toMemberId) || toMemberId,
      planned: String(change.planned),
      type: classificationText(classified(change)),
      time: isImported || change.earliestMs !== undefined ? 'at the latest' : 'exact',
    }
    return { labels, value: atMs / 1000 }
  })
  // Remove duplicate series. A Raft term can repeat after a restore, and imported leader changes have no term.
  const byLabels = new Map(samples.map((sample) => [JSON.stringify(sample.labels), sample]))
  return [...byLabels.values()].sort((a, b) => b.value - a.value).slice(0, maxEvents)
}

async function recentRollouts({ reader, nowMs }: Scope, cluster: ClusterRow): Promise<ExportedSample[]> {
  const current = cluster.epochs.at(-1)
  if (current === undefined) return []
  const { epoch, storedRevision: to } = current
  const from = (await reader.revisionAt(cluster, epoch, nowMs - windowMs)) ?? 0n
  if (from >= to) return []
  const rollouts = rolloutsAsOf(await reader.rolloutsWithin(cluster, epoch, { from, to }), to)
    .filter((rollout) => rollout.fromRevision > from && !isScaling(rollout))
    .sort((a, b) => b.startedMs - a.startedMs)
    .slice(0, maxEvents)
  const names = await reader.keyNames(
    cluster,
    rollouts.map(({ keyId }) => keyId),
  )
  return mapInBatches(rollouts, async ({ keyId, fromRevision, startedMs }) => {
    const { key, namespace, resource, name } = names.get(keyId) ?? {}
    const workload = { namespace: namespace ?? '', resource: resource ?? '', name: name ?? '' }
    const page = { order: 'desc', limit: 1, after: null } as const
    const [row] = key ? await reader.changes(cluster, { key, epoch, fromRevision, toRevision: fromRevision }, page) : []
    // Prometheus keeps a label, so it withholds values as a message does.
    const change = row ? await messageSummaryOf(reader, cluster, row) : ''
    return {
      labels: { cluster: cluster.name, ...workload, revision: String(fromRevision), change },
      value: startedMs / 1000,
    }
  })
}
