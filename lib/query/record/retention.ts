import { type InputOf, type ResponseOf, type RetentionClass, retentionClass, retentionRun } from '../../contract'
import { AppError } from '../../core/errors'
import { timeOrNull } from '../../core/time/instant'
import { horizonItem } from '../../history/common/pruned'
import { snapshotOf } from '../../history/common/recordedSnapshot'
import { clusterOf, type Scope } from '../../history/common/scope'
import { type ClassCost, type Cutoffs, cutoffsOf, mayRemove } from '../../store/interfaces/retention'
import type { ClusterRow } from '../../store/store'
import type { WriteScope } from '../common/writeScope'
import { policyOf } from './policyOf'

const noCutoffs: Cutoffs = { heartbeats: null, events: null, status: null, configuration: null }

export async function retention(scope: Scope, input: InputOf<'retention'>): Promise<ResponseOf<'retention'>> {
  return describeRetention(scope, await clusterOf(scope, input.cluster))
}

/** Sets the policy of a cluster. Rejects with PERMISSION_DENIED if the configuration file defines one. */
export async function setRetention(
  scope: WriteScope,
  input: InputOf<'setRetention'>,
): Promise<ResponseOf<'setRetention'>> {
  const cluster = await clusterOf(scope, input.cluster)
  if (scope.filePolicies?.[cluster.name] !== undefined) {
    throw new AppError(
      'PERMISSION_DENIED',
      `Retention for ${cluster.name} is set in the configuration file. Change it there.`,
    )
  }
  await scope.operator.setRetentionPolicy(cluster, input.body, scope.nowMs)
  return describeRetention(scope, { ...cluster, undecidedClasses: [] })
}

/** Estimates what a policy would remove from the current history, without changing anything. */
export async function previewRetention(
  scope: Scope,
  input: InputOf<'previewRetention'>,
): Promise<ResponseOf<'previewRetention'>> {
  const cluster = await clusterOf(scope, input.cluster)
  const cutoffs = cutoffsOf(input.body, scope.nowMs)
  const [cost, usage] = await Promise.all([
    scope.reader.retentionCost(cluster, cutoffs, scope.signal),
    scope.reader.usage(),
  ])
  const byAge = retentionClass.options.map((name) => ({ class: name, ...cost[name].freed }))
  const freed = sum(byAge.map(({ bytes }) => bytes))
  const limit = input.body.maxDatabaseBytes
  const excess = limit === null ? 0 : Math.max(0, usage.usedBytes - freed - limit)
  let left = excess
  const classes = byAge.map((each) => {
    const needed = removedForSize(cost[each.class], mayRemove(input.body, each.class) ? left : 0)
    left -= needed.bytes
    const takes = each.class === 'configuration' && left > 0 ? { changes: 0, bytes: 0 } : needed
    const changes = each.changes + takes.changes
    const bytes = each.bytes + takes.bytes
    return {
      class: each.class,
      changes,
      bytes,
      oldestKept: takes.changes > 0 ? null : oldestKept(cost, cutoffs, each.class),
    }
  })
  return {
    classes,
    changes: sum(classes.map(({ changes }) => changes)),
    bytes: sum(classes.map(({ bytes }) => bytes)),
    note: sizeNote(excess, left),
  }
}

/** Estimates how much of a class the size limit would remove, in addition to what the age limit removes. */
function removedForSize(cost: ClassCost, wantedBytes: number) {
  const remaining = { changes: cost.changes - cost.freed.changes, bytes: cost.bytes - cost.freed.bytes }
  const bytes = Math.min(wantedBytes, Math.max(0, remaining.bytes))
  const changes = remaining.bytes === 0 ? 0 : Math.round((remaining.changes * bytes) / remaining.bytes)
  return { changes, bytes }
}

function sizeNote(excess: number, left: number): string | null {
  if (excess === 0) return null
  const mib = Math.ceil(excess / 2 ** 20).toLocaleString('en-US')
  const parts = [
    `About ${mib} MiB must be removed to meet the database size limit.`,
    'Old chart data is removed before any configuration, and this estimate does not include it.',
  ]
  if (left > 0) parts.push('The size limit may be smaller than the data that must be kept.')
  return parts.join(' ')
}

function oldestKept(
  cost: Readonly<Record<RetentionClass, ClassCost>>,
  cutoffs: Cutoffs,
  name: RetentionClass,
): string | null {
  const [cutoffMs, oldestMs] = [cutoffs[name], cost[name].oldestMs]
  return timeOrNull(cutoffMs === null || oldestMs === null ? oldestMs : Math.max(cutoffMs, oldestMs))
}

async function describeRetention(scope: Scope, cluster: ClusterRow): Promise<ResponseOf<'retention'>> {
  const [cost, usage, horizons, policy, state, usedBy] = await Promise.all([
    scope.reader.retentionCost(cluster, noCutoffs, scope.signal),
    scope.reader.usage(),
    scope.reader.horizons(cluster),
    policyOf(scope, cluster),
    scope.reader.retentionState(cluster),
    scope.reader.usedSpace(),
  ])
  return {
    ...policy,
    archived: snapshotOf(cluster, scope.nowMs)?.document.state === 'archived',
    classes: retentionClass.options.map((name) => ({
      class: name,
      changes: cost[name].changes,
      bytes: cost[name].bytes,
      oldest: timeOrNull(cost[name].oldestMs),
    })),
    horizons: horizons.map(horizonItem),
    ...usage,
    usedBy,
    lastRun: retentionRun.safeParse(state).data ?? null,
  }
}

function sum(numbers: readonly number[]): number {
  return numbers.reduce((a, b) => a + b, 0)
}
