import type { InputOf, ResponseOf } from '../../contract'
import type { ClusterRow } from '../../store/store'
import { stateCoverage } from '../common/coverage'
import { perReader } from '../common/readerCache'
import { snapshotOf } from '../common/recordedSnapshot'
import { clusterOf, type Scope } from '../common/scope'
import { resolveTimedPoint } from '../workloads/span'
import { type FoundProblems, ProblemFinder } from './problemFinder'

export async function problems(scope: Scope, input: InputOf<'problems'>): Promise<ResponseOf<'problems'>> {
  const cluster = await clusterOf(scope, input.cluster)
  const { items, isTruncated, isUnfinished } =
    input.at === 'now' ? await currentProblems(scope, cluster) : await pastProblems(scope, cluster, input.at)
  return { items, truncated: isTruncated || isUnfinished, unfinished: input.at === 'now' && isUnfinished }
}

/** These limits keep a search short. For current problems, the next search examines the remaining candidates. */
const examinations = {
  ofPage: { usual: 50, ifPartial: 8 },
  ofAlerts: { usual: 50, ifPartial: 50 },
  inThePast: { usual: 200, ifPartial: 32 },
}
const reuseMs = 15_000
/** Alert rules reuse a result for this much longer, because they search constantly, even if no page is open. */
const extraReuseMs = 15_000

async function pastProblems(scope: Scope, cluster: ClusterRow, at: string): Promise<FoundProblems> {
  const point = await resolveTimedPoint(scope, cluster, at, {})
  return new ProblemFinder(scope.reader, cluster).find({ scope, cluster, point }, examinations.inThePast)
}

interface LastSearch {
  readonly epoch: number
  readonly finder: ProblemFinder
  readonly result: Promise<FoundProblems>
  /** The result of the last search that has ended, unless it failed. */
  known: FoundProblems | null
  /** The search is reused during [fromMs, untilMs), and for as long as it runs. */
  readonly fromMs: number
  untilMs: number
}

const lastSearches = perReader(() => new Map<number, LastSearch>())

/**
 * Returns the current problems. Callers that use the same reader share one search. With `withoutWaiting`, the previous
 * result is returned while a search runs, so that a slow search does not delay other alert rules.
 */
export async function currentProblems(
  caller: Scope,
  cluster: ClusterRow,
  { withoutWaiting = false } = {},
): Promise<FoundProblems> {
  // One caller's abort must not fail the search for the others.
  const scope = { ...caller, signal: undefined }
  const { reader, nowMs } = scope
  const newest = cluster.epochs.at(-1)
  const atMs = stateCoverage(cluster, snapshotOf(cluster, nowMs)).at(-1)?.toMs ?? null
  if (newest === undefined || atMs === null) return { items: [], isTruncated: false, isUnfinished: false }
  const { epoch, storedRevision: revision } = newest

  const searches = lastSearches(reader)
  const last = searches.get(cluster.id)
  // Accept a search that started up to `reuseMs` after `nowMs`, because concurrent callers have different `nowMs`.
  const isCurrent = last?.epoch === epoch && nowMs > last.fromMs - reuseMs
  const resultOf = ({ known, result }: LastSearch) => (withoutWaiting ? (known ?? result) : result)
  const extraMs = withoutWaiting && !last?.known?.isUnfinished ? extraReuseMs : 0
  if (isCurrent && nowMs < last.untilMs + extraMs) return resultOf(last)

  const finder = isCurrent ? last.finder : new ProblemFinder(reader, cluster)
  const result = finder.find(
    { scope, cluster, point: { epoch, revision, atMs } },
    withoutWaiting ? examinations.ofAlerts : examinations.ofPage,
  )
  const search = { epoch, finder, result, known: isCurrent ? last.known : null, fromMs: nowMs, untilMs: Infinity }
  searches.set(cluster.id, search)
  const end = (found: FoundProblems | null) => {
    search.known = found
    // A failed search is not reused. A search also fails if closing the request that started it cancels its reads.
    search.untilMs = found === null ? Number.NEGATIVE_INFINITY : nowMs + (found.isUnfinished ? 1 : reuseMs)
  }
  result.then(end, () => end(null))
  return resultOf(search)
}
