import { retentionRun, type SizeLimitState } from '../contract'
import type { Clock } from '../core/clock'
import { timeOf } from '../core/time/instant'
import { dayMs, hourMs } from '../core/time/lengths'
import { formatUtc } from '../format/units'
import type { ClusterRef, StoreWriter } from '../store'
import { mayRemove } from '../store/interfaces/retention'
import { maxWaitMs, OldestFirst, type OtherCluster } from './oldestFirst'
import {
  type ClusterPolicy,
  keepsConfigurationIn,
  type RetentionRun,
  rarePositionIn,
  stoppedSinceMsIn,
} from './retentionRun'

/**
 * Enforces `maxDatabaseSize`. What is kept forever stays. Other configuration is removed last, after a warning, and only
 * if that helps (ADR 0005).
 */

/** The size limit never removes the last hour, because users are viewing it. */
const keptForSizeMs = hourMs
/** The time that users have to raise the limit before configuration is removed. */
const noticeMs = dayMs
/** Configuration is kept while the routine data of other clusters has at least this share of the missing space. */
const minShareOfOthers = 0.1
const routineKinds = ['heartbeats', 'events', 'status', 'derived'] as const

interface Shrinking {
  /** The policies that this collector knows, for all clusters. */
  readonly policies: readonly ClusterPolicy[]
  readonly writer: StoreWriter
  readonly clock: Clock
}

/** The runs that have the same limit. */
interface Group extends Shrinking {
  readonly bytes: number
  readonly runs: readonly RetentionRun[]
  readonly removal: OldestFirst
}

interface Outcome {
  readonly problem: string | null
  readonly sizeLimit: SizeLimitState | undefined
}

const mib = (bytes: number) => `${Math.ceil(bytes / 2 ** 20)} MiB`
const limitOf = ({ policy }: RetentionRun) => policy.maxDatabaseBytes ?? Number.POSITIVE_INFINITY
const metOutcome = (bytes: number): Outcome => ({ problem: null, sizeLimit: { bytes, state: 'met' } })
const isRunning = ({ problem }: RetentionRun) => problem === null

/** Removes the oldest data of all runs, least important kind first, until the size fits. Sets the result of each run. */
export async function enforceSizeLimits(runs: readonly RetentionRun[], shrinking: Shrinking): Promise<void> {
  const { writer, clock } = shrinking
  const removal = new OldestFirst(writer, clock.nowMs(), clock.nowMs() - keptForSizeMs)
  const limits = [...new Set(runs.map(limitOf))].sort((a, b) => a - b)
  const met = new Set<number>()
  if ((await writer.usage()).tellsFreed !== false) {
    const limited = shrinking.policies.filter(({ policy }) => policy.maxDatabaseBytes !== null)
    const share = runs.length / Math.max(runs.length, limited.length)
    for (const kind of routineKinds) {
      for (const bytes of limits.toReversed().filter((bytes) => !met.has(bytes))) {
        const result = await removal.remove(kind, { bytes, share, runs: runs.filter((run) => limitOf(run) <= bytes) })
        if (result === 'met') met.add(bytes)
      }
    }
  }
  const outcomes = new Map<RetentionRun, Outcome>()
  for (const bytes of limits) {
    const group = { ...shrinking, bytes, removal, runs: runs.filter((run) => limitOf(run) === bytes && isRunning(run)) }
    if (group.runs.length === 0) continue
    // The database can have grown again, but the next run has routine data to remove for that.
    const outcomeOf = met.has(bytes) ? () => metOutcome(bytes) : await removeAuditTrail(group, runs)
    for (const run of group.runs) outcomes.set(run, outcomeOf(run))
  }
  for (const [run, { problem, sizeLimit }] of outcomes) {
    if (isRunning(run) || sizeLimit?.state === 'removed') run.sizeLimit = sizeLimit
    run.notice = problem
  }
}

/** Removes rare writes and then configuration, if routine data was not enough. */
async function removeAuditTrail(group: Group, all: readonly RetentionRun[]): Promise<(run: RetentionRun) => Outcome> {
  const { bytes, removal, writer, clock } = group
  const outcome = (state: SizeLimitState['state'], problem: string | null) => ({ problem, sizeLimit: { bytes, state } })
  const met = () => metOutcome(bytes)
  const { usedBytes, tellsFreed } = await writer.usage()
  if (usedBytes <= bytes) return met
  if (tellsFreed === false) {
    return () =>
      outcome(
        'unreachable',
        'The database exceeds its size limit, but PostgreSQL statistics cannot estimate reclaimable space. Use age-based retention.',
      )
  }
  const exceeded = `The database uses ${mib(usedBytes)}, which exceeds its limit of ${mib(bytes)}.`
  const waitingFor = (what: string) => (run: RetentionRun) => {
    // An alert and its deadline outlast the wait, which follows every longer pause of the collector.
    const last = run.sizeLimit
    const isAlerting = last?.bytes === bytes && (last.state === 'announced' || last.state === 'unreachable')
    const waiting = outcome('waiting', `${exceeded} Other clusters remove their ${what} next.`)
    return isAlerting ? { ...waiting, sizeLimit: last } : waiting
  }
  const others = await otherClusters(group, all, usedBytes)
  if (others.canShrink) return waitingFor('routine data')
  const runs = group.runs.filter(({ policy }) => mayRemove(policy, 'configuration'))
  const keptForever = () =>
    outcome(
      'unreachable',
      `${exceeded} The limit does not remove what is kept forever, so the disk can fill. Raise the limit, or set a retention period for more classes.`,
    )
  if (runs.length === 0) return keptForever
  const routineOfOthers = await removal.removableBytes(others.unlimited, 'routine')
  if (routineOfOthers >= (usedBytes - bytes) * minShareOfOthers) {
    return () =>
      outcome(
        'unreachable',
        `${exceeded} Clusters without this limit keep ${mib(routineOfOthers)} of routine data, so no configuration is removed. Give them the same limit, or raise it.`,
      )
  }
  const excess = async () => (await writer.usage()).usedBytes - bytes
  const canBeMet = async () => {
    const clusters = [...runs.filter(isRunning), ...others.withSameLimit].map(({ cluster }) => cluster)
    return (await removal.removableBytes(clusters, 'configuration')) >= (await excess())
  }
  const unreachable = () =>
    outcome(
      'unreachable',
      `${exceeded} Removing the configuration history of the clusters with this limit would probably not be enough, so it is kept. Raise the limit, or shorten the retention of audit requests, logs or other clusters.`,
    )
  if (!(await canBeMet())) return unreachable
  // A rare write can be an edit that was taken for routine work, so it is not removed in vain either.
  const afterRare = await removal.remove('rare', { bytes, runs, others: others.withSameLimit })
  if (afterRare === 'met') return met
  if (afterRare === 'waiting') return waitingFor('older rare writes')
  if (!(await canBeMet())) return unreachable

  const nowMs = clock.nowMs()
  const deadlineOf = ({ sizeLimit: last }: RetentionRun) =>
    (last?.bytes === bytes && last.removesAt) || timeOf(nowMs + noticeMs)
  const isAnnounced = (run: RetentionRun) => nowMs >= Date.parse(deadlineOf(run))
  const result = await removal.remove('configuration', {
    bytes,
    runs: runs.filter(isAnnounced),
    others: [...others.withSameLimit, ...runs.filter((run) => isRunning(run) && !isAnnounced(run))],
    canBeMet,
  })
  return (run) => {
    const removesAt = deadlineOf(run)
    const removedMs = removal.configurationRemovedMs(run)
    if (removedMs !== undefined) {
      return {
        problem: `The size limit of ${mib(bytes)} removed the configuration changes before ${formatUtc(removedMs)}. Raise the limit to keep the others.`,
        sizeLimit: { bytes, state: 'removed', ...(result === 'waiting' && { removesAt }) },
      }
    }
    if (result === 'met') return met()
    if (!runs.includes(run)) return keptForever()
    if (result === 'unmet' && isAnnounced(run)) return unreachable()
    return {
      problem: `${exceeded} The oldest configuration changes will be removed from ${removesAt} on. Raise the limit to keep them.`,
      sizeLimit: { bytes, state: 'announced', removesAt },
    }
  }
}

/** All clusters share the database, so their routine data goes before the configuration of any of them. */
async function otherClusters(group: Group, all: readonly RetentionRun[], usedBytes: number) {
  const { bytes, policies, removal, writer, clock } = group
  // After a pause of all collectors, the others get until this one's next run.
  const awakeMs = Math.min(clock.nowMs(), ...group.runs.map(({ previousMs }) => previousMs + hourMs))
  const found = { canShrink: false, unlimited: [] as ClusterRef[], withSameLimit: [] as OtherCluster[] }
  for (const { cluster } of await writer.uiPolicies()) {
    const own = all.find((run) => run.cluster.id === cluster.id)
    if (own !== undefined) {
      if (limitOf(own) >= usedBytes) found.unlimited.push(cluster)
      else found.canShrink ||= removal.isAwaited(own)
      continue
    }
    const stored = await writer.retentionState(cluster)
    const run = retentionRun.safeParse(stored).data
    const endedMs = run === undefined ? Number.NEGATIVE_INFINITY : Date.parse(run.endedAt ?? run.startedAt)
    const storedLimit = awakeMs - endedMs < maxWaitMs ? run?.sizeLimit?.bytes : undefined
    const limit = policies.find((known) => known.cluster.id === cluster.id)?.policy.maxDatabaseBytes ?? storedLimit
    if (limit === undefined || limit >= usedBytes) {
      found.unlimited.push(cluster)
      continue
    }
    const stoppedSinceMs = stoppedSinceMsIn(stored)
    if (stoppedSinceMs !== undefined && clock.nowMs() - stoppedSinceMs >= maxWaitMs) continue
    const isDone = clock.nowMs() - endedMs < maxWaitMs && run?.problem !== null && stoppedSinceMs === undefined
    found.canShrink ||= !isDone
    if (limit === bytes && !keepsConfigurationIn(stored))
      found.withSameLimit.push({ cluster, rare: rarePositionIn(stored) })
  }
  return found
}
