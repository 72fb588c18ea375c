import type { AnswerOf, InputOf } from '../../contract'
import { groupBy } from '../../core/groupBy'
import { maxBigInt } from '../../core/int64'
import { byteText } from '../../core/text/byteText'
import { prefixRange } from '../../core/text/keyBytes'
import { timeOrNull } from '../../core/time/instant'
import { authorsOf } from '../../history/audit/auditItem'
import { addCaveat } from '../../history/common/caveats'
import { stateCoverage } from '../../history/common/coverage'
import { hasCaughtUp } from '../../history/common/freshness'
import { kubernetesPrefixesOf } from '../../history/common/kubernetesPrefixes'
import { prunedAt } from '../../history/common/pruned'
import { recordedIn } from '../../history/common/recordedScope'
import { resolveCoveredPoint } from '../../history/common/resolvePoint'
import { clusterOf, type Scope } from '../../history/common/scope'
import { outdatedSinceMs } from '../../history/members/backupAge'
import { isShortLivedResource } from '../../kubernetes/restore/restoreOrder'
import type { ChangeRow, DifferenceRow } from '../../store/store'
import { nameOf } from './lostWrites'
import { endedByRestore, restorePointOf } from './restorePoint'
import { unreadIn, unreadResources } from './unreadResources'

/** The limit on changes, and on differing keys. */
const maxRows = 10_000
const maxListed = 5

/**
 * Summarizes what restoring a backup of a revision would undo now. What controllers maintain is counted separately.
 * `isCaughtUp` says that the history has every known write, although it is not live.
 */
export async function restorePreview(
  scope: Scope,
  input: InputOf<'restorePreview'>,
  isCaughtUp = false,
): Promise<AnswerOf<'restorePreview'>> {
  const { reader } = scope
  const cluster = await clusterOf(scope, input.cluster)
  const to = await resolveCoveredPoint(scope, cluster, 'now')
  const [epoch, wanted] = [input.epoch ?? to.epoch, BigInt(input.revision)]
  const covered = stateCoverage(cluster, null).find((one) => one.epoch === epoch && one.toRevision >= wanted)
  const revision = maxBigInt(wanted, covered?.fromRevision ?? 0n)
  if (covered === undefined) await resolveCoveredPoint(scope, cluster, input.revision, { epoch })
  const from = { epoch, revision }

  const after = { ...from, ordinal: 2 ** 31 - 1 }
  const page = { order: 'asc', limit: maxRows, after, withoutSummaries: true } as const
  const changes = await reader.changes(cluster, { significances: ['spec', 'metadata'] }, page)
  const byOf = await authorsOf(scope, cluster, changes)
  const lastAuthors = new Map<string, string | null>()
  /** A new epoch begins by reading every key again, which nobody changed. */
  const isReread = (change: ChangeRow) => change.epoch > epoch && change.origin === 'resync'
  function authorOf(change: ChangeRow): string | null {
    const by = byOf(change)
    // Kubernetes records a client without a user agent as "unknown".
    const manager = change.manager === 'unknown' ? null : change.manager
    return isReread(change) ? null : by !== undefined && by.certainty !== 'oneOf' ? by.user : manager
  }
  for (const change of changes) lastAuthors.set(byteText(change.key), authorOf(change))

  const rows: DifferenceRow[] = []
  let fromKey: Uint8Array | null = null
  do {
    const found = await reader.differences(cluster, { from, to }, prefixRange(''), {
      limit: 1000,
      fromKey,
      withoutTexts: true,
    })
    rows.push(...found.rows)
    fromKey = found.nextKey
  } while (fromKey !== null && rows.length < maxRows)
  // An earlier restore has already undone the changes of the keys that no longer differ.
  const differing = new Set(rows.flatMap(({ before, after }) => after ?? before ?? []).map(({ key }) => byteText(key)))
  // After a restore without a bump, the new epoch repeats the changes that it kept.
  const restore = endedByRestore(cluster).some((one) => one.epoch === epoch)
    ? await restorePointOf(scope, cluster, epoch)
    : null
  const isStillApplied = (one: ChangeRow) => restore === null || (one.epoch === epoch) === one.revision <= restore.kept
  const undone = changes.filter(
    (one) => !isReread(one) && isStillApplied(one) && (one.epoch === to.epoch || differing.has(byteText(one.key))),
  )
  const isRecorded = recordedIn(scope, cluster, [epoch, to.epoch])
  const isUnread = unreadIn(scope, cluster)
  const isKnown = (row: ChangeRow) => isRecorded(row.key) && (row.epoch === to.epoch || !isUnread(row))
  const prefixes = kubernetesPrefixesOf(scope, cluster)
  const exists = (side: ChangeRow | null) => side !== null && side.op !== 'delete'
  // A key that an earlier restore removed has no change.
  const isConfigured = (row: ChangeRow) => lastAuthors.has(byteText(row.key)) || (row.epoch < to.epoch && isSpec(row))
  const effects = groupBy(
    rows.flatMap(({ before, after, unknown, known }) => {
      const row = after ?? before
      return (unknown && known !== 'approximate') || row === null || !isKnown(row)
        ? []
        : { row, existed: exists(before), existsNow: exists(after) }
    }),
    ({ row, existed, existsNow }) => {
      if (isShortLivedResource(row.key, prefixes)) return 'shortLived'
      if (existed !== existsNow) return existed ? 'returning' : 'vanishing'
      return isConfigured(row) ? 'reverting' : 'status'
    },
  )
  function objects(effect: 'vanishing' | 'returning' | 'reverting') {
    const found = (effects.get(effect) ?? [])
      .map(({ row }) => row)
      .sort((a, b) => Number(isConfigured(b)) - Number(isConfigured(a)))
    const example = (row: ChangeRow) => ({ name: nameOf(row), by: lastAuthors.get(byteText(row.key)) ?? null })
    return { count: found.length, examples: found.slice(0, maxListed).map(example) }
  }

  const outdatedMs = await outdatedSinceMs(reader, cluster, { epoch, revision: wanted })
  const [atMs = null, lastMs = null] = await Promise.all(
    [from, to].map((at) => reader.timeOf(cluster, at.epoch, at.revision)),
  )
  const hasGap = cluster.gaps.some((gap) => gap.epoch > epoch || (gap.epoch === epoch && gap.toRevision > wanted))
  const isCurrent = isCaughtUp || hasCaughtUp(cluster, scope.nowMs)
  const unread = await unreadResources(scope, cluster, epoch)
  const isPruned =
    (await prunedAt(scope, cluster, [from])).some((one) => one.class === 'configuration') ||
    rows.some(({ unknown, known, after }) => unknown && !known && after !== null && isConfigured(after))
  const isCut = changes.length >= maxRows || fromKey !== null
  const recorded = cluster.epochs.find((one) => one.epoch === epoch)?.scope
  if (recorded) addCaveat(scope, 'scope', 'Keys outside the recorded scope are not counted.')
  if (hasGap) addCaveat(scope, 'gap', 'The history has a gap after this revision, so more can be lost.')
  if (isPruned) addCaveat(scope, 'expired', 'Retention removed changes after this revision, so more can be lost.')
  if (isCut)
    addCaveat(scope, 'limit', `Only the first ${maxRows.toLocaleString('en-US')} changes and keys are counted.`)
  if (!isCurrent) addCaveat(scope, 'outdated', 'The recording is not current, so more can be lost.', lastMs)
  if (unread.length > 0)
    addCaveat(scope, 'outdated', `Some resources are not read now, such as ${unread[0]}, so more can be lost.`)
  return {
    epoch,
    revision: String(revision),
    isCurrentEpoch: epoch === to.epoch,
    scope: recorded,
    kubernetesPrefixes: prefixes,
    at: revision === wanted ? timeOrNull(atMs) : null,
    lostMs: revision !== wanted || atMs === null || lastMs === null ? null : Math.max(0, lastMs - atMs),
    changes: undone.length,
    ...((outdatedMs !== null || isCurrent) && { outdatedAt: timeOrNull(outdatedMs) }),
    vanishing: objects('vanishing'),
    returning: objects('returning'),
    reverting: objects('reverting'),
    leftOut: { shortLived: effects.get('shortLived')?.length ?? 0, status: effects.get('status')?.length ?? 0 },
    authors: [...groupBy(undone, authorOf)]
      .map(([name, { length }]) => ({ name, changes: length }))
      .sort((a, b) => b.changes - a.changes)
      .slice(0, maxListed),
  }
}

const isSpec = ({ significance }: ChangeRow) => significance === 'spec' || significance === 'metadata'
