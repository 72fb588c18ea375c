import { AppError } from '@/lib/core/errors'
import { byteText } from '@/lib/core/text/byteText'
import type { AppendBatch, AppendResult, ChangeInput } from '../../../store'
import type { ChainWriter } from '../../chain/chainWriter'
import type { ChangeCounterWriter } from '../../clusters/changeCounters'
import type { EpochState, EpochTable } from '../../clusters/epochs'
import type { OwnershipTable } from '../../clusters/ownership'
import { int } from '../../engine/columns'
import type { Statements } from '../../engine/statements'
import type { SummaryWriter } from '../../summaries/summaryWriter'
import { forgetSumsOfOverlap } from '../sums/periodSums'
import { recordUnobserved } from '../unobserved'
import type { ActivityTally } from './activityWriter'
import type { ChangeRowWriter } from './changeRowWriter'

/** The dependencies of all code that writes changes. Each database connection has its own set. */
export interface WriteParts {
  readonly statements: Statements
  readonly rows: ChangeRowWriter
  readonly summaries: SummaryWriter
  readonly tally: ActivityTally
  readonly epochs: EpochTable
  readonly owners: OwnershipTable
  readonly counters: ChangeCounterWriter
  readonly chain: ChainWriter
}

/**
 * Appends complete revisions and advances the cursor (the last recorded revision). Call it in one transaction, so that
 * the revisions and the cursor commit together.
 */
export function appendInTransaction(parts: WriteParts, batch: AppendBatch): AppendResult {
  const { statements, owners, epochs, rows, summaries, tally, counters, chain } = parts
  const clusterId = batch.cluster.id
  const [lease, newest, head] = statements.batch([
    owners.query(clusterId),
    epochs.query(clusterId),
    chain.query(clusterId),
  ])
  owners.check(clusterId, batch.ownership, lease)
  const state = epochs.current(clusterId, batch.epoch, newest)
  summaries.begin(state.id, state.cursor, batch.changes.length)
  validateBatch(batch, state)
  if (state.resyncOpen) dropStagedRows(parts, state)

  const advances = batch.changes.length > 0 || batch.through > state.cursor
  if (advances) chain.open(clusterId, state, 'append', head)
  const atFloor = state.lastMs ?? Number.NEGATIVE_INFINITY
  let lastMs = atFloor
  let first: { revision: bigint; ms: number } | null = null
  for (const prepared of rows.prepare(clusterId, state.id, withHeartbeats(statements, batch))) {
    const change = prepared.item
    // Times must not decrease within an epoch, because lookups by time use a binary search over revisions.
    lastMs = Math.max(lastMs, change.atMs)
    first ??= { revision: change.revision, ms: lastMs }
    chain.add(rows.insert({ clusterId, epochId: state.id, atMs: lastMs, ordinal: change.ordinal }, prepared))
  }
  if (advances) chain.close(batch.through)
  summaries.advance(state.id, batch.through, batch.changes.length)
  tally.write(clusterId)
  recordUnobserved(statements, state, batch.changes)
  forgetSumsOfOverlap(statements, clusterId, state, first?.ms ?? null)
  epochs.moveCursor(state.id, batch.through, first, first === null ? null : lastMs)
  if (batch.changes.length > 0) counters.bump(clusterId, 'changes', `${batch.epoch}:${batch.through}`)
  return { appended: batch.changes.length, cursor: batch.through }
}

/**
 * Without an audit log, the field manager is all that is known of a writer, so a named write becomes a heartbeat. With
 * one, it keeps its type, because it can turn out to be a person's, and lists and rules must not miss that.
 */
function withHeartbeats(statements: Statements, { cluster, changes }: AppendBatch): readonly ChangeInput[] {
  if (!changes.some(({ isNamedHeartbeat }) => isNamedHeartbeat)) return changes
  const connected = statements.select(int('cluster_id')).from('audit_period WHERE cluster_id = ? AND connected LIMIT 1')
  if (connected.get(cluster.id) !== undefined) return changes
  return changes.map((change) => (change.isNamedHeartbeat ? { ...change, significance: 'heartbeat' } : change))
}

function validateBatch(batch: AppendBatch, state: EpochState): void {
  if (batch.after !== undefined && state.cursor < batch.after) {
    const lost = `The database lost its latest transactions: the history ends at revision ${state.cursor} instead of ${batch.after}.`
    throw new AppError('UNREACHABLE', lost)
  }
  if (batch.through < state.cursor)
    rejectBatch(`its last revision ${batch.through} is before the cursor ${state.cursor}`)
  let previous: ChangeInput | null = null
  const keys = new Set<string>()
  for (const change of batch.changes) {
    if (change.revision <= state.cursor)
      rejectBatch(`revision ${change.revision} is already stored (cursor ${state.cursor})`)
    if (change.revision > batch.through)
      rejectBatch(`revision ${change.revision} is after its last revision ${batch.through}`)
    const opens = previous === null || change.revision > previous.revision
    if (previous !== null && change.revision < previous.revision)
      rejectBatch(`revision ${change.revision} is out of order`)
    const expected = opens || previous === null ? 0 : previous.ordinal + 1
    if (change.ordinal !== expected) {
      rejectBatch(`revision ${change.revision} has ordinal ${change.ordinal}, expected ${expected}`)
    }
    if (!opens && previous !== null) {
      if (previous.ordinal === 0) keys.clear()
      if (keys.add(byteText(previous.key)).has(byteText(change.key))) {
        rejectBatch(`a key changes twice in revision ${change.revision}`)
      }
    }
    previous = change
  }
}

function rejectBatch(why: string): never {
  throw new AppError('INTERNAL', `The batch cannot be appended: ${why}.`)
}

/**
 * Deletes the rows that an interrupted resync stored above the cursor. They were never part of the history. It is
 * called when the watch resumes and delivers those revisions, or when a new epoch starts.
 */
export function dropStagedRows({ statements, epochs }: WriteParts, state: EpochState): void {
  statements.run('DELETE FROM change WHERE epoch_id = ? AND revision > ?').run(state.id, state.cursor)
  epochs.setResyncOpen(state.id, false)
}
