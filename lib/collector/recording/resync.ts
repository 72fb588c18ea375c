import type { ClusterRef, Cursor, GapInput, Ownership } from '../../store'
import type { ChangeWriter } from '../ingest/changeWriter'
import type { ResyncPage } from '../ingest/storePage'

/**
 * Recovers from a gap by reading the keyspace at one pinned revision and storing its difference from the recorded
 * state. Changed keys are stored at their mod_revision, and missing keys as deletes at the pinned revision. State is
 * exact from the pinned revision on. Changes inside the gap are lost. See lib/collector/README.md.
 */

export interface ResyncContext {
  readonly changeWriter: ChangeWriter
  readonly cluster: ClusterRef
  readonly ownership: Ownership
  readonly nowMs: () => number
  /** For an archive, the latest time at which its contents can have been written. */
  readonly notAfterMs?: number | undefined
  readonly knownUntilMs?: (() => number | undefined) | undefined
}

/**
 * Stores the keyspace at `pinned`, moves the cursor there, and records `cursor.revision + 1 … pinned` as a gap. The
 * function can be rerun after an interruption at any point. If a page contradicts the recorded history, the function
 * stops and returns the reason. Otherwise it returns null.
 */
export async function resync(
  pages: AsyncIterable<ResyncPage>,
  pinned: bigint,
  cursor: Cursor,
  cause: Pick<GapInput, 'kind' | 'reason'>,
  context: ResyncContext,
): Promise<string | null> {
  const { changeWriter, cluster, ownership } = context
  const target = { cluster, epoch: cursor.epoch, ownership }
  const knownUntilMs = context.knownUntilMs?.()
  let fromKey: Uint8Array = new Uint8Array(0)

  for await (const page of pages) {
    const latestMs = Math.min(context.nowMs(), context.notAfterMs ?? Number.POSITIVE_INFINITY)
    const position = { fromKey: page.fromKey ?? fromKey, pinned, recordedThrough: cursor.revision, latestMs }
    const contradiction = await changeWriter.appendPage(target, { ...page, ...position })
    if (contradiction !== null) return `restored from a backup: ${contradiction}`
    if (page.nextKey === null) break
    fromKey = page.nextKey
  }

  // If only one revision was missed, the keyspace difference is exactly that revision's changes. There is no gap.
  const isComplete = pinned === cursor.revision + 1n
  const gap = { fromRevision: cursor.revision + 1n, toRevision: pinned, ...cause, atMs: context.nowMs() }
  // The rows have the time of the last change. Only a gap keeps an earlier time from selecting them.
  await changeWriter.finishResync(target, {
    through: pinned,
    atMs: gap.atMs,
    ...(isComplete ? { gap: null } : { gap, knownUntilMs }),
  })
  return null
}
