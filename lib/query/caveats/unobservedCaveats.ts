import type { Caveat } from '../../contract'
import { chained, hullOf, lengthOf, type TimeSpan } from '../../core/time/timeSpan'
import { formatUtc } from '../../format/units'
import { caveat } from '../../history/common/caveats'
import type { Scope } from '../../history/common/scope'
import type { Uncertainty } from '../../history/common/uncertainty'
import type { ChangeFilter, ClusterRow } from '../../store/store'
import { between, intervalCaveats } from './gapCaveats'

const maxRuns = 10
const maxChartRuns = 2_000

function unobservedCaveat(span: TimeSpan): Caveat {
  const when = span.fromMs > 0 ? between(span) : `before ${formatUtc(span.toMs)}`
  const text = `Changes ${when} have no exact time, so they may have been made before or after the selected time.`
  return caveat('unobserved', text, span.fromMs > 0 ? span.fromMs : null, span.toMs)
}

/** Returns the intervals that cross an end of the span. Those inside it change no count. */
export async function intervalsAtEnds({ reader, nowMs }: Scope, cluster: ClusterRow, { fromMs, toMs }: TimeSpan) {
  const ends = [fromMs, toMs].filter((ms) => ms > 0 && ms < nowMs)
  const found = ends.map((ms) => reader.unobserved(cluster, { fromMs: ms + 1, toMs: ms - 1 }, maxRuns))
  return (await Promise.all(found)).flat()
}

/** For an answer that counts changes per step. An interval that crosses an end of the span has its own caveat. */
export async function readsChart(
  scope: Scope,
  cluster: ClusterRow,
  filter: ChangeFilter,
  { stepMs, fromMs, toMs }: TimeSpan & { readonly stepMs: number },
): Promise<void> {
  if (scope.caveats === undefined) return
  const runs = (await scope.reader.unobserved(cluster, { fromMs, toMs }, maxChartRuns))
    .filter((run) => lengthOf(run) > stepMs && run.fromMs >= fromMs && run.toMs <= toMs)
    .sort((a, b) => lengthOf(b) - lengthOf(a))
  const found = await withMatches(scope, cluster, filter, runs.slice(0, maxRuns), true)
  const text = (when: string) => `Changes ${when} have no exact time, so their rate in that time is an estimate.`
  scope.caveats.push(...intervalCaveats('unobserved', chained(found, 0).map(hullOf), text))
}

export const unobservedCaveats = async (...question: Parameters<typeof withMatches>): Promise<Caveat[]> =>
  (await withMatches(...question)).map(unobservedCaveat)

/** An interval matters only if it has a change that can match. `outlivesChanges` also counts those that have expired. */
async function withMatches(
  { reader }: Scope,
  cluster: ClusterRow,
  { key, keyRange, resources, notResources, namespaces, name, significances, routine }: ChangeFilter,
  intervals: readonly Uncertainty[],
  outlivesChanges = false,
): Promise<TimeSpan[]> {
  const filter = {
    ...(key && { key }),
    ...(keyRange && { keyRange }),
    ...(resources && { resources }),
    ...(notResources && { notResources }),
    ...(namespaces && { namespaces }),
    ...(name && { name }),
    ...(significances && { significances, routine }),
  }
  const page = { order: 'asc', limit: 1, after: null } as const
  const matches = intervals.map(async ({ epoch, fromRevision, toRevision, ...span }) => {
    const found = await reader.changes(cluster, { ...filter, epoch, fromRevision, toRevision }, page)
    const isPruned = async () =>
      (await reader.horizons(cluster)).some((one) => one.epoch === epoch && one.revision >= fromRevision)
    return found.length > 0 || (outlivesChanges && (await isPruned())) ? [span] : []
  })
  return (await Promise.all(matches)).flat()
}
