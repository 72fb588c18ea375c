import { logKinds } from '../../contract/clusters/logKinds'
import { groupBy } from '../../core/groupBy'
import { chained, hullOf, lengthOf, type TimeSpan } from '../../core/time/timeSpan'
import { isOwnMismatch } from '../../members/readLine'
import type { ClusterRef, StoreReader } from '../../store/store'
import type { Symptom } from '../symptoms'
import { baselineMs } from '../timeline/timeline'
import { isAboutDelay, patternOf, readWarnings, rootErrorOf } from './warnings'

/** Finds errors that etcd has begun to log repeatedly. They open an incident if nothing else does (ADR 0034). */

const minLines = 5
/** The errors of a routine restart end sooner. */
const minLengthMs = 30_000
const maxPauseMs = 20_000
const kinds = logKinds.filter((kind) => !isAboutDelay(kind))

/** The first ten minutes of `span` serve as the baseline. */
export async function readLogSurges(reader: StoreReader, cluster: ClusterRef, span: TimeSpan): Promise<Symptom[]> {
  const { lines } = await readWarnings(reader, cluster, span, { kinds })
  const failures = lines.filter((line) => line.level !== 'warn' || rootErrorOf(line) !== null)
  // Members are counted separately, because a rolling restart repeats the same few lines on each of them.
  return [...groupBy(failures, (line) => `${line.member} ${patternOf(line)}`).values()].flatMap((group) =>
    chained(
      group.map(({ atMs }) => ({ fromMs: atMs, toMs: atMs })),
      maxPauseMs,
    ).flatMap((chain): Symptom[] => {
      const surge = hullOf(chain)
      const isSustained = chain.length >= minLines && lengthOf(surge) >= minLengthMs
      const level = group[0]?.level
      if (!isSustained && level !== 'fatal') return []
      // A message that is there from the start of the span is the usual state.
      if (surge.fromMs < span.fromMs + 2 * maxPauseMs) return []
      const earlier = group.filter(({ atMs }) => atMs < surge.fromMs && atMs >= surge.fromMs - baselineMs)
      if (earlier.length >= minLines) return []
      // Health checks and port scans cause warnings for as long as they run, so only errors notify. etcd 3.4 also
      // logs an error for each request from a member of another cluster.
      const isStray = group.some((line) => line.kind === 'cluster-mismatch' && !isOwnMismatch(line))
      const opens = isSustained && level !== 'warn' && !isStray ? 'warning' : 'info'
      return [{ ...surge, kind: 'log', members: [], opens, text: '' }]
    }),
  )
}
