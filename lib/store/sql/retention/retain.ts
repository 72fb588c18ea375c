import type { RetentionClass } from '@/lib/contract'
import { AppError } from '@/lib/core/errors'
import { classCodes, codeOf, linkCodes } from '../../codes'
import type { Cutoffs, RemovalKind, RetainOptions, RetentionResult } from '../../interfaces/retention'
import type { ClusterRef } from '../../store'
import { type ChainPosition, createChainRows } from '../chain/chainRows'
import type { ChainWriter, LinkEpoch } from '../chain/chainWriter'
import type { KeyWriter } from '../changes/keys'
import { dropAuthChanges } from '../clusters/authHistory'
import type { ChangeCounterWriter } from '../clusters/changeCounters'
import { createEpochReader, type EpochBounds } from '../clusters/epochReader'
import type { OwnershipTable } from '../clusters/ownership'
import { unchecked } from '../engine/columns'
import type { Statements } from '../engine/statements'
import { dropIncidents } from '../incidents/incidentWriter'
import { awaitsRepair } from '../repair/awaitsRepair'
import { choosePrunable, type PrunableChange } from './choosePrunable'
import { type Horizon, horizonBody, readHorizons, writeHorizon } from './horizons'
import { createLinkRuns, type LinkRun } from './linkRuns'
import { emptyRangesSum, sumOf } from './prunedRanges'
import { pruneRun } from './pruneRun'
import { type CountedHours, createRareWrites, type FindProtected, forgetDistantHours } from './rareWrites'
import { readRetentionEntry } from './retentionEntry'
import { type Stage, stagesOf } from './stages'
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

interface PassParts extends RetainParts {
  /** By the ID of the epoch. */
  readonly countedHours: Map<number, CountedHours>
}

interface Total {
  changes: number
  keys: number
}

/** Applies retention to all epochs of a cluster, oldest first. Each batch is one short transaction. */
export async function retain(parts: PassParts, cluster: ClusterRef, options: RetainOptions): Promise<RetentionResult> {
  const total: Total = { changes: 0, keys: 0 }
  const isUnswept = hasUnsweptValues(parts.statements)
  const result = (problem: string | null) => ({
    removedChanges: total.changes,
    removedKeys: total.keys,
    problem,
    ...(isUnswept && { hasUnsweptValues: true as const }),
  })
  const epochs = createEpochReader(parts.statements)
  const { step } = options.cutoffs
  const configuration = step?.kind === 'configuration' ? step.atMs : options.cutoffs.configuration
  if (configuration !== null)
    parts.write(() => {
      dropIncidents(parts.statements, cluster, Math.floor(configuration))
      dropAuthChanges(parts.statements, cluster.id, Math.floor(configuration))
    })
  try {
    for (const epoch of epochs.all(cluster.id)) {
      if (options.signal.aborted) return result('The run was stopped.')
      if (awaitsRepair(parts.statements, cluster.id, epoch.id, options.nowMs())) {
        // The error makes the collector try again soon, instead of in an hour.
        throw new AppError(
          'UNREACHABLE',
          'Retention waits for up to ten minutes while damaged revisions are fetched again.',
        )
      }
      const moved = declareHorizons(parts, cluster, epoch, options, (atMs) => epochs.revisionAt(epoch, atMs))
      await pruneEpoch(parts, cluster, epoch, moved, options, total)
    }
  } catch (error) {
    if (!(error instanceof RunMismatch)) throw error
    return result(`Retention stopped: ${error.message}. Run etcdscope verify.`)
  }
  return result(null)
}

function stepOf({ step }: Cutoffs, kind: RemovalKind, { epoch }: EpochBounds) {
  return step?.kind === kind && step.range?.epoch === epoch ? { ...step.range, atMs: step.atMs } : undefined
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
    const step = stepOf(cutoffs, name, epoch)
    const cutoffMs = step?.atMs ?? cutoffs[name]
    const old = known.get(name)
    const kept = old === undefined ? [] : [old]
    const revision = step?.through ?? (cutoffMs === null ? null : revisionAt(Math.min(cutoffMs, nowMs())))
    if (cutoffMs === null || revision === null || revision < 1n) return kept
    const atMs = Math.max(old?.atMs ?? 0, cutoffMs)
    const next = old !== undefined && old.revision > revision ? old.revision : revision
    moved ||= next !== old?.revision
    return [
      {
        class: name,
        revision: next,
        atMs: next === old?.revision ? old.atMs : atMs,
        visitedSeq: old?.visitedSeq ?? 0,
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
  parts: PassParts,
  cluster: ClusterRef,
  epoch: EpochBounds,
  horizons: readonly Horizon[],
  options: RetainOptions,
  total: Total,
): Promise<void> {
  const { statements, chain, owners, counters, write } = parts
  const { cutoffs, automation = [], signal } = options
  const rows = createChainRows(statements)
  const runs = createLinkRuns(statements)
  const target = { clusterId: cluster.id, epoch: { id: epoch.id, epoch: epoch.epoch } }
  // If a class no longer has a cutoff, its remaining changes are retained, even below its horizon.
  const pruned = horizons.filter((each) => cutoffs[each.class] !== null || stepOf(cutoffs, each.class, epoch))
  const seriesOf = options.createSeriesOf?.(options.routine)
  const countedHours = parts.countedHours.get(epoch.id) ?? new Map()
  parts.countedHours.set(epoch.id, countedHours)
  let findProtected: FindProtected | undefined
  let sum: { value: bigint } | undefined

  async function prune(run: LinkRun, limits: Stage): Promise<void> {
    findProtected ??= seriesOf && createRareWrites(statements, epoch, countedHours, { ...options, seriesOf })
    const removed = await choosePrunable(statements, run, { ...limits, automation, findProtected })
    // After an abort, the search for rare writes is incomplete.
    if (removed.length === 0 || signal.aborted) return
    const remainder = await verifyRun({ statements, rows }, target, run, membership(removed))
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

  const horizonTimesMs = pruned.map(({ atMs }) => atMs)
  for await (const stage of stagesOf(statements, cluster.id, epoch, pruned, stepOf(cutoffs, 'rare', epoch))) {
    let seq = 0
    let reached = -1n
    for (const { after, limit } of stage.ranges) {
      if (after > reached) seq = Math.max(seq, runs.lastSeq(cluster.id, epoch.id, after))
      while (reached < limit) {
        await options.pause()
        if (signal.aborted) return
        const run = runs.next(cluster.id, epoch.id, seq, limit)
        if (run === null) break
        seq = run.links.at(-1)?.seq ?? seq
        reached = run.through.revision
        await prune(run, stage)
      }
    }
    forgetDistantHours(countedHours, [...horizonTimesMs, stage.untilMs])
  }
  if (signal.aborted) return
  forgetDistantHours(countedHours, horizonTimesMs)
  // Progress is saved last, so that the next pass repeats an interrupted one.
  write(() => {
    owners.check(cluster.id, options.ownership())
    for (const each of pruned)
      writeHorizon(statements, epoch.id, { ...each, visitedSeq: runs.lastSeq(cluster.id, epoch.id, each.revision) })
  })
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
