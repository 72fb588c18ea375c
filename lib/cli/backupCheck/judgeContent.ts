import type { Snapshot } from '../../archive/snapshot/readSnapshot'
import type { BackupReport, RestorePreview } from '../../contract'
import { systemClock } from '../../core/clock'
import { AppError } from '../../core/errors'
import { plural } from '../../format/units'
import { chosenCluster } from '../chosenCluster'
import { compareWithHistory, type History } from './compareWithHistory'

export interface ContentVerdict extends Pick<BackupReport, 'verdict' | 'problems' | 'notes'> {
  readonly equalKeys: number
  readonly undo: RestorePreview | null
}

/** Selects the epoch to compare a snapshot with, and decides what the comparison proves. */
export async function judgeContent(snapshot: Snapshot, history: History, signal: AbortSignal): Promise<ContentVerdict> {
  const { source } = history
  const { name, epochs, storedRevision, state } = await caughtUp(snapshot.revision, history, signal)
  const revision = String(snapshot.revision)
  const points: RestorePreview[] = []
  for (const { epoch } of epochs.toReversed()) {
    try {
      points.push(await source.request('restorePreview', { cluster: name, epoch, revision }))
    } catch (error) {
      if (!(error instanceof AppError && error.code === 'NOT_COVERED')) throw error
    }
  }
  // A restore reuses revisions, so several epochs can have this one. A gap hides differences, so it is the last resort.
  const exact = points.filter((point) => point.revision === revision)
  let best: Awaited<ReturnType<typeof compareWithHistory>> | null = null
  for (const point of exact.length > 0 ? exact : points) {
    const found = await compareWithHistory(snapshot, point, history)
    if (best === null || found.different < best.different) best = found
    if (found.different === 0) break
  }
  const failed = (verdict: 'bad' | 'unknown', ...problems: string[]): ContentVerdict => {
    return { verdict, problems, notes: best?.notes ?? [], equalKeys: best?.equal ?? 0, undo: null }
  }

  if (best === null || best.equal + best.different === 0) {
    const ids = (await source.request('members', { cluster: name })).items.map(({ id }) => id)
    // Every member can have been replaced since an old backup, but not since one that is ahead of a live cluster.
    const isAhead = state === 'live' && snapshot.revision > BigInt(storedRevision ?? 0)
    // Metrics do not always have the member IDs.
    const isForeign =
      isAhead &&
      history.cluster.source === 'etcd' &&
      ids.length > 0 &&
      !ids.some((id) => snapshot.memberIds.includes(id))
    const why = `No key could be compared at revision ${revision}. ${name} is recorded up to revision ${storedRevision ?? 0}.`
    return isForeign ? failed('bad', `The backup has none of the members of ${name}.`, why) : failed('unknown', why)
  }
  const { equal, different, problems, fingerprints, notes, point } = best
  if (different === 0) return { verdict: 'good', problems, notes, equalKeys: equal, undo: point }
  if (fingerprints.equal === 0 && fingerprints.different === different)
    return failed(
      'unknown',
      "No redacted value has its recorded fingerprint. Check that the fingerprint key is the collector's.",
      ...problems,
    )
  const summary = `The backup differs from the history of ${name} in ${plural(different, 'key')}.`
  const cause = different > equal ? ' It is probably a backup of another cluster.' : ''
  return failed(
    'bad',
    `${summary}${cause}${different > problems.length ? ` The first ${problems.length} follow.` : ''}`,
    ...problems,
  )
}

/** A job checks its backup right after saving it, and the collector may not have stored that revision yet. */
async function caughtUp(revision: bigint, { source, cluster: { name }, progress }: History, signal: AbortSignal) {
  for (let seconds = 0; ; seconds++) {
    const cluster = await chosenCluster(source, name)
    const isRecording = cluster.state === 'live' || cluster.state === 'backfilling'
    // The head revision is polled, so it can be a few seconds old.
    const limit = BigInt(cluster.revision ?? 0) >= revision ? 120 : 10
    if (!isRecording || BigInt(cluster.storedRevision ?? 0) >= revision || seconds >= limit) return cluster
    progress(`Waiting for revision ${revision} to be recorded`)
    await systemClock.sleep(1000, signal)
    signal.throwIfAborted()
  }
}
