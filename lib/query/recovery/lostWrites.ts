import {
  type AnswerOf,
  type Caveat,
  type InputOf,
  type LostOutcome,
  type LostWrites,
  lostOutcomes,
} from '../../contract'
import { isKubernetesObject } from '../../core/cluster/resourceLabel'
import { AppError } from '../../core/errors'
import { type KeyBounds, keyFieldsOf, prefixOf, prefixRange } from '../../core/text/keyBytes'
import { listText } from '../../core/text/listText'
import { printKey } from '../../core/text/printedKey'
import { timeOf } from '../../core/time/instant'
import { dayMs } from '../../core/time/lengths'
import { formatUtc } from '../../format/units'
import { caveat } from '../../history/common/caveats'
import { lastSeenMs, withGapsOf } from '../../history/common/coverage'
import { hasCaughtUp } from '../../history/common/freshness'
import { scopeNotice } from '../../history/common/recordedScope'
import { snapshotOf } from '../../history/common/recordedSnapshot'
import { clusterOf, type Scope } from '../../history/common/scope'
import { withStoredKey } from '../../history/common/storedKey'
import type { ChangeRow } from '../../store/store'
import { firstReadOf, lostChanges, requireCaughtUp, unrecordedResources } from './lostChanges'
import { endedByRestore, type RestorePoint, restorePointOf } from './restorePoint'
import { unreadResources } from './unreadResources'

const maxKeys = 100_000
const maxListed = 100
/** Restores within this time of each other are probably attempts at one recovery. */
const sameRecoveryMs = dayMs

export const isExported = (outcome: LostOutcome) => outcome === 'create' || outcome === 'revert' || outcome === 'delete'

/** Summarizes what a restore or reset lost and the cluster still lacks. */
export async function lostWrites(scope: Scope, input: InputOf<'lostWrites'>): Promise<AnswerOf<'lostWrites'>> {
  const cluster = await clusterOf(scope, input.cluster)
  const point = await restorePointOf(scope, cluster, input.epoch)
  if (point === null && !hasCaughtUp(cluster, scope.nowMs)) {
    const message =
      'No restore or reset is recorded yet, but the cluster is not being recorded now. Try again when it is.'
    throw new AppError('NOT_FOUND', message)
  }
  const counts = { create: 0, revert: 0, delete: 0, conflict: 0, unavailable: 0, automatic: 0 }
  if (point === null) return { restore: null, counts, items: [], formats: [], notes: [] }
  requireCaughtUp(point, scope.nowMs)
  const range = prefixRange(prefixOf(await withStoredKey(scope, cluster, input)))
  const items: LostWrites['items'] = []
  const formats = new Set<LostWrites['formats'][number]>()
  const sealedFormats: typeof formats = new Set()
  let total = 0
  for await (const { change, outcome, reason, isKubernetes, earlier } of lostChanges(scope, point, range)) {
    if (++total > maxKeys) break
    if (++counts[outcome] <= maxListed)
      items.push({ ...keyFieldsOf(change.key), name: nameOf(change), outcome, reason })
    const format = isKubernetes ? 'yaml' : 'txn-script'
    if (isExported(outcome)) formats.add(format)
    if (outcome === 'unavailable' && earlier?.isSealed && earlier.leaseId === 0n) sealedFormats.add(format)
  }
  const limits = await limitsOf(scope, point, range)
  if (total > maxKeys)
    limits.push(caveat('limit', 'Only the first 100,000 keys are counted. Choose a prefix to see the others.'))
  scope.caveats?.push(...limits)
  return {
    restore: {
      epoch: point.before.epoch,
      at: timeOf(point.started.startedMs),
      lastRevision: String(point.before.revision),
      keptRevision: point.kept === 0n ? null : String(point.kept),
    },
    counts,
    items: lostOutcomes.flatMap((outcome) => items.filter((one) => one.outcome === outcome)),
    formats: [...formats].sort().reverse(),
    ...(sealedFormats.size > 0 && { sealedFormats: [...sealedFormats].sort().reverse() }),
    notes: remarksOf(scope, point),
  }
}

export function nameOf(change: ChangeRow): string {
  const { key, resource, namespace, name } = change
  return isKubernetesObject(change) ? `${resource} ${[namespace, name].filter(Boolean).join('/')}` : printKey(key)
}

/** Says why more can be lost than is listed. A gap that was followed by a full read hides no key's last state. */
export async function limitsOf(scope: Scope, point: RestorePoint, range: KeyBounds): Promise<Caveat[]> {
  const { cluster, before, kept } = point
  const unknown = new Set([
    ...(await unrecordedResources(scope, point, range)),
    ...(await unreadResources(scope, cluster, before.epoch)),
  ])
  const gaps = withGapsOf(cluster, range).gaps.filter(
    ({ epoch, fromRevision, toRevision }) => epoch === before.epoch && fromRevision > 1n && toRevision > kept,
  )
  return [
    ...gaps.map(({ fromRevision, toRevision }) =>
      caveat(
        'gap',
        `Revisions ${fromRevision} to ${toRevision} are not recorded. Of their writes, only the resulting state is known.`,
      ),
    ),
    ...[scopeNotice(cluster, before.epoch) ?? []].flat().map((text) => caveat('scope', text)),
    ...(unknown.size === 0
      ? []
      : [
          caveat(
            'scope',
            `The lost writes to ${listText([...unknown])} are unknown, because these were not read both before and after the restore. Review their objects yourself, including deleted ones that have returned.`,
          ),
        ]),
  ]
}

/** Says what the history cannot know, however complete it is. */
export function remarksOf(scope: Scope, { cluster, before, started, now }: RestorePoint): string[] {
  const snapshot = snapshotOf(cluster, scope.nowMs)
  const old = cluster.epochs.find(({ epoch }) => epoch === before.epoch)
  const seenMs = old && lastSeenMs(old, snapshot)
  const attempts = endedByRestore(cluster).filter(({ epoch }) => {
    const next = cluster.epochs.find((one) => one.epoch > epoch)
    return epoch !== before.epoch && next !== undefined && started.startedMs - next.startedMs < sameRecoveryMs
  })
  const firstRead = firstReadOf(cluster, now.epoch)
  const isLive = snapshot?.document.state === 'live' && hasCaughtUp(cluster, scope.nowMs)
  return [
    `Epoch ${before.epoch} was last seen at revision ${before.revision}${seenMs ? `, at ${formatUtc(seenMs)}` : ''}. Any later write is not recorded.`,
    ...(firstRead === 0n
      ? []
      : [
          `The restored cluster was first read at revision ${firstRead}. If a lost key was written and deleted again before that, the export still creates it.`,
        ]),
    ...(cluster.source === 'etcd' ? ["etcd's users, roles and leases are not recorded."] : []),
    ...(isLive ? [] : ['The cluster is not being recorded now, so a newer write to a key can be unknown.']),
    ...attempts.map(
      ({ epoch }) => `Another restore or reset ended epoch ${epoch}. Use --epoch ${epoch} for its losses.`,
    ),
  ]
}
