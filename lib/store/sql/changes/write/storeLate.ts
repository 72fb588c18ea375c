import type { ChangeInput } from '../../../store'
import { reopenPages } from '../../audit/reopenPages'
import type { EpochState } from '../../clusters/epochs'
import { int } from '../../engine/columns'
import { forgetBlocksOfVersions, type KeyAtRevision } from '../blocks/forgetBlocks'
import { forgetSums } from '../sums/periodSums'
import { saveLateRun } from '../unobserved'
import type { WriteParts } from './append'

/** Stores changes at revisions that the history has already passed, and covers them with one `late` link. */
export function storeLate(parts: WriteParts, clusterId: number, state: EpochState, changes: readonly ChangeInput[]) {
  if (changes.length === 0) return
  const { statements, rows, chain, counters } = parts
  const timesMs: number[] = []
  const versions: KeyAtRevision[] = []
  for (const prepared of rows.prepare(clusterId, state.id, changes)) {
    const { revision, ordinal } = prepared.item
    const atMs = placeInTime(parts, state.id, prepared.item)
    rows.insert({ clusterId, epochId: state.id, atMs, ordinal }, prepared)
    chain.markLate(clusterId, state, { revision, ordinal })
    timesMs.push(atMs)
    versions.push({ keyId: prepared.key.id ?? 0, revision })
  }
  forgetBlocksOfVersions(statements, state.id, versions)
  forgetSums(
    statements,
    clusterId,
    timesMs.reduce((a, b) => Math.min(a, b)),
    timesMs.reduce((a, b) => Math.max(a, b)),
  )
  const hasReopened = reopenPages(statements, clusterId, timesMs, state.lastMs ?? 0)
  chain.coverLate(clusterId, state)
  counters.bump(clusterId, 'changes', `${state.epoch}:${state.cursor}`)
  if (hasReopened) counters.bump(clusterId, 'audit')
}

/** Returns the time of a late change. Without a timestamp, it lies anywhere between its neighbours. */
function placeInTime({ statements }: WriteParts, epochId: number, change: ChangeInput): number {
  const before = statements
    .select(int('at_ms'))
    .from('change WHERE epoch_id = ? AND revision <= ? ORDER BY revision DESC LIMIT 1')
    .get(epochId, change.revision)
  const after = statements
    .select(int('at_ms'))
    .from('change WHERE epoch_id = ? AND revision > ? ORDER BY revision LIMIT 1')
    .get(epochId, change.revision)
  const { revision, writtenBetween } = change
  if (writtenBetween !== undefined && before !== undefined) {
    const interval = { fromMs: before, toMs: after ?? writtenBetween.toMs }
    saveLateRun(statements, epochId, { fromRevision: revision, toRevision: revision, ...interval, isReceipt: false })
  }
  if (change.atMs === 0 && before === undefined && after !== undefined) return after
  return Math.min(after ?? Number.POSITIVE_INFINITY, Math.max(before ?? Number.NEGATIVE_INFINITY, change.atMs))
}
