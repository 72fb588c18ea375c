import { widened } from '@/lib/core/time/timeSpan'
import { cacheFor } from '@/lib/history/common/readerCache'
import { episodesAt, outlineOf } from '@/lib/history/problems/read/problemOutline'
import { openProblems, pastProblems } from '@/lib/history/problems/read/storedProblems'
import type { ClusterRow, StoreReader } from '@/lib/store'
import { denialWindowMs, type Episode, isOpenEpisode, type ProblemRecord } from '@/lib/store/interfaces/problems'
import { quoteOf } from '../../rules/wording'
import type { Measured } from '../measured'
import { NotReady, type RecordedState, type StateRange } from './state'

/**
 * Measures the age in seconds of each symptom of one type, from the stored incidents. A symptom is a failing Kubernetes
 * object. The alert's `details` omit the cause, because it can be in a namespace that a reader of the alert cannot access.
 */
export const problemSeconds = (type: Episode['type']): RecordedState => ({
  kind: 'record',
  metrics: () => ({}),
  async read(reader, cluster, range) {
    if (!range.isNow) {
      const row = await reader.cluster(cluster.name)
      if (row === null) return () => []
      const scope = { reader, nowMs: range.toMs, version: '' }
      const records = (await pastProblems(scope, row, widened(range, denialWindowMs, 0))).records.map(asKnownThen)
      return ({ nowMs }) => records.flatMap((record) => measure(record, episodesAt(record, nowMs), type, nowMs))
    }
    const { records, isUnfinished } = await openAt(reader, cluster, range.toMs)
    // Thrown during the evaluation, an error fails only this rule, and its open alerts stay open.
    if (isUnfinished)
      return () => {
        throw new NotReady('Objects are still being examined. This rule continues afterwards.')
      }
    return ({ nowMs }) => records.flatMap((record) => measure(record, episodesAt(record), type, nowMs))
  },
})

type Open = Pick<Awaited<ReturnType<typeof openProblems>>, 'records' | 'isUnfinished'>
const ofCycle = cacheFor<Open>(1)

/** A dozen rules ask in each cycle, and share one read. */
const openAt = (reader: StoreReader, { name }: Pick<ClusterRow, 'name'>, nowMs: number) =>
  ofCycle(reader, { id: name }, '', nowMs, async () => {
    const row = await reader.cluster(name)
    return row === null ? { records: [], isUnfinished: false } : openProblems({ reader, nowMs }, row)
  })

/** The live rule learns only afterwards that a denial was the last one. */
const asKnownThen = (record: ProblemRecord): ProblemRecord => ({
  ...record,
  episodes: record.episodes.map((one) =>
    one.type === 'client' && one.toMs !== null && !one.fix ? { ...one, toMs: one.toMs + denialWindowMs } : one,
  ),
})

function measure(
  record: ProblemRecord,
  episodes: readonly Episode[],
  type: Episode['type'],
  nowMs: number,
): Measured[] {
  return episodes
    .filter((episode) => episode.type === type)
    .map((episode) => {
      const { kind, namespace, name, key, fromMs } = episode
      return {
        // Use `object_kind`, because a `kind` label would make the alert link to a workload page.
        labels: { object_kind: kind, ...(namespace === null ? {} : { namespace }), name },
        value: Math.max(0, (nowMs - fromMs) / 1000),
        details: { message: messageOf(episode), ...detailsOf(record), ...(key === null ? {} : { key }) },
      }
    })
}

function messageOf({ epoch, kind, namespace, name, key, text, point }: Episode) {
  if (text !== undefined || key === null) return text ?? name
  const source = { type: 'symptom', epoch, ...point, key } as const
  return quoteOf(source, `${kind} ${namespace === null ? '' : `${namespace}/`}${name} has a problem`)
}

/** Alerts with the same `problem` share a notification. */
const detailsOf = (record: ProblemRecord) => ({ problem: outlineOf(record).lead.blame.problemId })

/** Returns a function that gives the details of a workload's incident. The function returns undefined in a backtest. */
export async function sharedProblems(reader: StoreReader, cluster: Pick<ClusterRow, 'name'>, range: StateRange) {
  const idOf = ({ kind, namespace, name }: Pick<Episode, 'kind' | 'namespace' | 'name'>) =>
    `${kind} ${namespace} ${name}`
  const details = await detailsBy(idOf, reader, cluster, range)
  return (workload: Parameters<typeof idOf>[0]) => details.get(idOf(workload))
}

/** Returns the details of the incident of each object that is stuck in deletion, by key. Empty in a backtest. */
export const deletionProblems = (reader: StoreReader, cluster: Pick<ClusterRow, 'name'>, range: StateRange) =>
  detailsBy(({ key }) => key, reader, cluster, range)

async function detailsBy(
  idOf: (episode: Episode) => string | null,
  reader: StoreReader,
  cluster: Pick<ClusterRow, 'name'>,
  { isNow, toMs }: StateRange,
) {
  const records = isNow ? (await openAt(reader, cluster, toMs)).records : []
  return new Map(
    records.flatMap((record) => {
      const details = detailsOf(record)
      return record.episodes.filter(isOpenEpisode).map((episode) => [idOf(episode), details])
    }),
  )
}
