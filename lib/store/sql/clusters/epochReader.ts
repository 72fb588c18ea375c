import { classCodes, codeOf } from '../../codes'
import { int, int64 } from '../engine/columns'
import type { Statements } from '../engine/statements'

/** What every read needs to know about an epoch. Rows above `cursor` are not part of the history. */
export interface EpochBounds {
  readonly id: number
  readonly epoch: number
  readonly cursor: bigint
  readonly lastMs: number | null
  readonly resumesAfter: bigint | null
}

export type EpochReader = ReturnType<typeof createEpochReader>

export const findEpochId = (statements: Statements, clusterId: number, epoch: number): number | undefined =>
  statements.select(int('id')).from('epoch WHERE cluster_id = ? AND epoch = ?').get(clusterId, epoch)

export function createEpochReader(statements: Statements) {
  const select = statements
    .select({
      id: int,
      epoch: int,
      cursor: int64('cursor_revision'),
      lastMs: int.orNull,
      resumesAfter: int64.orNull,
    })
    .from('epoch WHERE cluster_id = ? ORDER BY epoch')
  const first = statements
    .select({ revision: int64, atMs: int })
    .from('change WHERE epoch_id = ? ORDER BY revision LIMIT 1')
  const atOrBelow = statements
    .select({ revision: int64, atMs: int })
    .from('change WHERE epoch_id = ? AND revision <= ? ORDER BY revision DESC LIMIT 1')
  const above = statements
    .select(int64('revision'))
    .from('change WHERE epoch_id = ? AND revision > ? AND revision <= ? ORDER BY revision LIMIT 1')
  /**
   * Finds the revision at a time by a binary search in SQL, in one round trip. This works because times never decrease
   * as revisions increase. A million revisions take about 20 index seeks.
   */
  const bisected = statements
    .select(
      int64('revision'),
      `WITH RECURSIVE half (low, step) AS (
       SELECT CAST(? AS BIGINT), CAST(? AS BIGINT) UNION ALL
       SELECT low + CASE WHEN step >= ? - low THEN 0
         WHEN (SELECT at_ms FROM change WHERE epoch_id = ? AND revision <= low + step
               ORDER BY revision DESC LIMIT 1) <= ? THEN step ELSE 0 END, step / 2
       FROM half WHERE step > 0
     ) SELECT`,
    )
    .from('change WHERE epoch_id = ? AND revision <= (SELECT max(low) FROM half) ORDER BY revision DESC LIMIT 1')
  const horizon = statements.select(int64.orNull('max(revision)')).from('horizon WHERE epoch_id = ?')
  const next = statements
    .select(int64('revision'))
    .from('change WHERE epoch_id = ? AND revision > ? ORDER BY revision LIMIT 1')

  /** If the revisions right after `revision` were pruned, returns the last of them. Otherwise returns `revision`. */
  function includePruned(epoch: EpochBounds, revision: bigint): bigint {
    const prunedThrough = horizon.get(epoch.id) ?? null
    if (prunedThrough === null || revision > prunedThrough) return revision
    const kept = next.get(epoch.id, revision)
    return kept === undefined ? revision : kept - 1n
  }

  const newestAtOrBelow = (epoch: EpochBounds, revision: bigint) =>
    atOrBelow.get(epoch.id, revision < epoch.cursor ? revision : epoch.cursor) ?? null

  /**
   * The newest revision with a time at or before `atMs`, or null if the epoch starts later. Pruned revisions have no
   * stored time, so they count as having the time of the retained revision before them.
   */
  function revisionAt(epoch: EpochBounds, atMs: number): bigint | null {
    const newest = newestAtOrBelow(epoch, epoch.cursor)
    if (newest === null) return null
    if (newest.atMs <= atMs) return newest.revision
    const oldest = first.get(epoch.id)
    if (oldest === undefined || oldest.atMs > atMs) return null
    const [low, high] = [oldest.revision, newest.revision]
    const step = 1n << BigInt((high - low).toString(2).length - 1)
    const found = bisected.get(low, step, high, epoch.id, Math.floor(atMs), epoch.id)
    return found === undefined ? null : includePruned(epoch, found)
  }

  /** Like `revisionAt`, but it also uses the times of workload transitions, which outlive their changes. */
  function workloadRevisionAt(epoch: EpochBounds, atMs: number): bigint | null {
    const last = revisionAt(epoch, atMs)
    if (last === null) return null
    const kept = newestAtOrBelow(epoch, last)?.revision ?? last
    if (kept === last) return last
    const classes = [codeOf(classCodes, 'status'), codeOf(classCodes, 'configuration')]
    const expired = statements
      .select(int('1'))
      .from(`horizon WHERE epoch_id = ? AND revision > ? AND class IN (${classes})`)
    if (expired.get(epoch.id, kept) === undefined) return last
    const later = `s.key_id = w.key_id AND s.epoch_id = w.epoch_id
      AND s.revision > @kept AND s.revision <= @last AND s.at_ms > @atMs`
    const beforeLater = statements
      .select(int64.orNull('min(s.revision) - 1'))
      .from(`workload AS w ${statements.dialect.lookupJoin('workload_step', 's', later)}
        WHERE w.epoch_id = @id AND (w.ended_revision IS NULL OR w.ended_revision > @kept)`)
    return beforeLater.get({ id: epoch.id, kept, last, atMs: Math.floor(atMs) }) ?? last
  }

  return {
    /** The cluster's epochs, oldest first. */
    all: select.all,
    find: (clusterId: number, epoch: number): EpochBounds | null =>
      select.all(clusterId).find((bounds) => bounds.epoch === epoch) ?? null,
    revisionAt,
    workloadRevisionAt,
    timeOf: (epoch: EpochBounds, revision: bigint): number | null => newestAtOrBelow(epoch, revision)?.atMs ?? null,
    /** The first stored revision in (after, to]. */
    nextRevision: (epoch: EpochBounds, after: bigint, to: bigint) => above.get(epoch.id, after, to),
    /** The first and last revision with fromMs <= time <= toMs. Null if there is none. */
    revisionsWithin(epoch: EpochBounds, fromMs: number, toMs: number): { from: bigint; to: bigint } | null {
      const to = revisionAt(epoch, toMs)
      if (to === null) return null
      const before = revisionAt(epoch, fromMs - 1)
      const from = above.get(epoch.id, before ?? -1n, to)
      return from === undefined ? null : { from, to }
    },
  }
}
