import { minuteMs } from '../../../core/time/lengths'
import { hullOf, type TimeSpan } from '../../../core/time/timeSpan'
import { isOpenEpisode, type ProblemRecord } from '../../../store/interfaces/problems'
import type { ClusterRow } from '../../../store/store'
import { cacheFor } from '../../common/readerCache'
import type { Scope } from '../../common/scope'
import { hasKubernetes, recordedUntilMs, unanalyzedIn } from './analyzedTime'

export interface KnownProblems {
  readonly records: readonly ProblemRecord[]
  /** True if some objects that may have a problem were not examined. */
  readonly isTruncated: boolean
}

const maxRecords = 10_000
const afterAll = { fromMs: Number.MAX_SAFE_INTEGER, toMs: Number.MAX_SAFE_INTEGER }
const cachedOpen = cacheFor<ProblemRecord[]>(minuteMs)

/** Returns the open incidents, newest first. With `isUnfinished`, they are outdated or incomplete. */
export async function openProblems(
  { reader, nowMs }: Pick<Scope, 'reader' | 'nowMs'>,
  cluster: ClusterRow,
): Promise<KnownProblems & { readonly isUnfinished: boolean }> {
  const progress = await reader.problemProgress(cluster)
  const records = await cachedOpen(reader, cluster, String(progress?.version), nowMs, async () =>
    (await reader.problems(cluster, afterAll, maxRecords)).filter(({ episodes }) => episodes.some(isOpenEpisode)),
  )
  const atMs = recordedUntilMs(cluster, nowMs) ?? 0
  const { pending } = unanalyzedIn(cluster, progress, { fromMs: atMs, toMs: atMs }, nowMs)
  return {
    records,
    isTruncated: progress?.isTruncated ?? false,
    isUnfinished: pending.length > 0 && (await hasKubernetes({ reader }, cluster)),
  }
}

/** Returns the incidents that overlap a past range. A time that no recorder has analyzed is searched, and its incidents have no ID. */
export async function pastProblems(
  scope: Scope,
  cluster: ClusterRow,
  range: TimeSpan,
): Promise<KnownProblems & { readonly isStored: boolean }> {
  const { reader, nowMs } = scope
  const [progress, records] = await Promise.all([
    reader.problemProgress(cluster),
    reader.problems(cluster, range, maxRecords),
  ])
  const { earlier, pending } = unanalyzedIn(cluster, progress, range, nowMs)
  const missing = [...(earlier === null ? [] : [earlier]), ...pending]
  if (missing.length === 0 || !(await hasKubernetes(scope, cluster)))
    return { records, isTruncated: progress?.isTruncated ?? false, isStored: true }
  // The search is imported only where it is needed, because loading its code would delay the first page.
  const [{ analyzePast }, { regroup }] = await Promise.all([
    import('../record/analyzePast'),
    import('../record/regroup'),
  ])
  const searches = analyzePast(scope, cluster, hullOf(missing), { isSampled: true })
  for (;;) {
    const { done, value } = await searches.next()
    if (!done) continue
    const found = regroup(records, value.episodes).filter(({ mergedInto }) => mergedInto === null)
    const withId = (one: ProblemRecord) => (records.some(({ id }) => id === one.id) ? one : { ...one, id: '' })
    return { records: found.map(withId).reverse(), isTruncated: value.isTruncated, isStored: false }
  }
}
