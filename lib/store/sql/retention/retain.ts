import type { RetentionClass } from '@/lib/contract'
import { classCodes, codeOf, linkCodes } from '../../codes'
import type { RetainOptions, RetentionResult } from '../../interfaces/retention'
import type { ClusterRef } from '../../store'
import { type ChainPosition, createChainRows } from '../chain/chainRows'
import type { ChainWriter, LinkEpoch } from '../chain/chainWriter'
import type { KeyWriter } from '../changes/keys'
import type { ChangeCounterWriter } from '../clusters/changeCounters'
import { createEpochReader, type EpochBounds } from '../clusters/epochReader'
import type { OwnershipTable } from '../clusters/ownership'
import { unchecked } from '../engine/columns'
import type { Statements } from '../engine/statements'
import { dropIncidents } from '../incidents/incidentWriter'
import { choosePrunable, type PrunableChange } from './choosePrunable'
import { type Horizon, horizonBody, nothingToRevisit, readHorizons, writeHorizon } from './horizons'
import { createLinkRuns } from './linkRuns'
import { emptyRangesSum, sumOf } from './prunedRanges'
import { pruneRun } from './pruneRun'
import { replacedChanges, type ScanRange } from './replacedChanges'
import { readRetentionEntry } from './retentionEntry'
import { hasUnsweptValues, unsweptMark } from './sweepLease'
import { RunMismatch, verifyRun } from './verifyRun'

export interface RetainParts {
  readonly statements: Statements
  readonly chain: ChainWriter
  readonly keys: KeyWriter
  readonly owners: OwnershipTable
  readonly counters: ChangeCounterWriter
  readonly write: <T>(work: () => T) => T
}

interface Total {
  changes: number
  keys: number
}

/** Applies retention to all epochs of a cluster, oldest first. Each batch is one short transaction. */
export async function retain(
  parts: RetainParts,
  cluster: ClusterRef,
  options: RetainOptions,
): Promise<RetentionResult> {
  const total: Total = { changes: 0, keys: 0 }
  const isUnswept = hasUnsweptValues(parts.statements)
  const result = (problem: string | null) => ({
    removedChanges: total.changes,
    removedKeys: total.keys,
    problem,
    ...(isUnswept && { hasUnsweptValues: true as const }),
  })
  const epochs = createEpochReader(parts.statements)
  const { configuration } = options.cutoffs
  if (configuration !== null) parts.write(() => dropIncidents(parts.statements, cluster, Math.floor(configuration)))
  try {
    for (const epoch of epochs.all(cluster.id)) {
      if (options.signal.aborted) return result('The run was stopped.')
      const moved = declareHorizons(parts, cluster, epoch, options, (atMs) => epochs.revisionAt(epoch, atMs))
      await pruneEpoch(parts, cluster, epoch, moved, options, total)
    }
  } catch (error) {
    if (!(error instanceof RunMismatch)) throw error
    return result(`Retention stopped: ${error.message}. Run etcdscope verify.`)
  }
  return result(null)
}

/** Records each class's horizon (the revision to prune up to) before pruning. Horizons never move backwards. */
function declareHorizons(
  { statements, chain, owners, counters, write }: RetainParts,
  cluster: ClusterRef,
  epoch: EpochBounds,
  { ownership, cutoffs, nowMs }: RetainOptions,
  revisionAt: (atMs: number) => bigint | null,
): Horizon[] {
  const before = readHorizons(statements, epoch.id)
  const known = new Map<RetentionClass, Horizon>(before.map((each) => [each.class, each]))
  let moved = false
  const now = classCodes.flatMap((name): Horizon[] => {
    const cutoffMs = cutoffs[name]
    const old = known.get(name)
    const kept = old === undefined ? [] : [old]
    const revision = cutoffMs === null ? null : revisionAt(Math.min(cutoffMs, nowMs()))
    if (cutoffMs === null || revision === null || revision < 1n) return kept
    const atMs = Math.max(old?.atMs ?? 0, cutoffMs)
    const next = old !== undefined && old.revision > revision ? old.revision : revision
    moved ||= next !== old?.revision
    return [
      {
        class: name,
        revision: next,
        atMs: next === old?.revision ? old.atMs : atMs,
        visitedSeq: old?.revisitSeq === nothingToRevisit ? old.visitedSeq : 0,
        revisitSeq: nothingToRevisit,
      },
    ]
  })
  write(() => {
    owners.check(cluster.id, ownership())
    for (const horizon of now) writeHorizon(statements, epoch.id, horizon)
    if (!moved) return
    chain.recordAction(cluster.id, epoch, 'horizon', horizonBody(now))
    counters.bump(cluster.id, 'state')
  })
  return now
}

async function pruneEpoch(
  parts: RetainParts,
  cluster: ClusterRef,
  epoch: EpochBounds,
  horizons: readonly Horizon[],
  options: RetainOptions,
  total: Total,
): Promise<void> {
  const { statements, chain, owners, counters, write } = parts
  const rows = createChainRows(statements)
  const runs = createLinkRuns(statements)
  const target = { clusterId: cluster.id, epoch: { id: epoch.id, epoch: epoch.epoch } }
  // If a class no longer has a cutoff, its remaining changes are retained, even below its horizon.
  const pruned = horizons.filter((each) => options.cutoffs[each.class] !== null)
  const limits = classCodes.map((name) => pruned.find((each) => each.class === name)?.revision ?? null)
  let sum: { value: bigint } | undefined
  let [seq, reached] = [0, -1n]
  for (const { after, limit } of await scanRangesOf(statements, cluster.id, epoch.id, pruned)) {
    if (after > reached) seq = Math.max(seq, runs.lastSeq(cluster.id, epoch.id, after))
    while (reached < limit) {
      await options.pause()
      if (options.signal.aborted) return
      const run = runs.next(cluster.id, epoch.id, seq, limit)
      if (run === null) break
      seq = run.links.at(-1)?.seq ?? seq
      reached = run.through.revision
      const removed = choosePrunable(statements, run, limits, options.automation)
      if (removed.length === 0) continue
      const isPruned = membership(removed)
      const remainder = await verifyRun({ statements, rows }, target, run, isPruned)
      sum ??= { value: newestSum(statements, cluster.id, target.epoch) }
      const rangesSum = sum
      const { keys } = write(() => {
        owners.check(cluster.id, options.ownership())
        if (total.changes === 0) statements.upsert('upkeep', 'name', 'value').run(unsweptMark, 1)
        const forgetKey = parts.keys.forget
        const step = pruneRun({ statements, chain, forgetKey }, target, run, removed, remainder, rangesSum)
        counters.bump(cluster.id, 'state')
        return step
      })
      total.keys += keys
      total.changes += removed.length
    }
  }
  // Progress is saved last, so that the next pass repeats an interrupted one.
  write(() => {
    owners.check(cluster.id, options.ownership())
    for (const each of pruned)
      writeHorizon(statements, epoch.id, { ...each, visitedSeq: runs.lastSeq(cluster.id, epoch.id, each.revision) })
  })
}

/** Lists the ranges in which changes can have expired since the last complete pass, in ascending order. */
async function scanRangesOf(statements: Statements, clusterId: number, epochId: number, horizons: readonly Horizon[]) {
  const ranges: ScanRange[][] = []
  for (const { visitedSeq, revision: limit, class: name } of horizons) {
    const range = { after: createLinkRuns(statements).reachedBefore(clusterId, epochId, visitedSeq + 1), limit }
    if (range.after >= limit) continue
    ranges.push([range])
    if (range.after > 0n) ranges.push(await replacedChanges(statements, epochId, codeOf(classCodes, name), range))
  }
  return ranges.flat().sort((a, b) => Number(a.after - b.after))
}

function membership(removed: readonly PrunableChange[]): (position: ChainPosition) => boolean {
  const positions = new Set(removed.map(({ revision, ordinal }) => `${revision}.${ordinal}`))
  return ({ revision, ordinal }) => positions.has(`${revision}.${ordinal}`)
}

/** Reads the checksum of the pruned ranges from the hash chain, because the `removed` table could have been forged. */
function newestSum(statements: Statements, clusterId: number, epoch: LinkEpoch): bigint {
  const body = statements
    .select(unchecked('body'))
    .from('chain_link WHERE cluster_id = ? AND epoch_id = ? AND kind = ? ORDER BY seq DESC LIMIT 1')
    .get(clusterId, epoch.id, codeOf(linkCodes, 'retention'))
  const entry = readRetentionEntry(body)
  return (entry === null ? null : sumOf(entry.stretches)) ?? emptyRangesSum
}
