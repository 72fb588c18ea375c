import { type ChangedSeries, describeMetric, type Metric } from '../../contract'
import { groupBy } from '../../core/groupBy'
import { dayMs } from '../../core/time/lengths'
import { lengthOf, type TimeSpan } from '../../core/time/timeSpan'
import type { StoredSample, StoredSeries } from '../../store/interfaces/samples'
import type { ClusterRef, StoreReader } from '../../store/store'
import { distinctNames } from '../timeline/distinctNames'
import { stepMs } from '../timeline/sampleGrid'
import { signals, signalsOf } from '../timeline/signals'
import { baselineMs, middle } from '../timeline/timeline'

/**
 * Ranks all stored series by how much they changed, against their own past and against the other members. Maintenance
 * scores as high as a fault, so the result is only shown, and nothing may act on it (ADR 0034).
 */

const maxRows = 12
/** A metric with many labels must not fill the list. */
const maxRowsPerMetric = 2
/** A value has changed if it has about doubled or halved. */
const minDoublings = 1
/** When clients slow down, dozens of rates fall together, so a fall ranks lower than a rise. */
const fallWeight = 0.6
/** Is added to both values, so that a change from almost nothing to almost nothing scores nothing. */
const noiseFloors: Readonly<Record<Metric['unit'], number>> = {
  seconds: 0.005,
  bytes: 1_000_000,
  'bytes/s': 2_000,
  '1/s': 0.1,
  count: 0.5,
  ratio: 0.05,
}
/** A longer range is read from rollups. */
const maxRawMs = 2 * 3_600_000
const rollupMs = 600_000
/** Limits one read, measured as metrics × samples of each series. */
const maxSamplesPerRead = 15_000

/** The period with which a range is compared. */
export function baselineOf(span: TimeSpan): TimeSpan {
  const longestMs = lengthOf(span) > maxRawMs ? dayMs : 30 * 60_000
  return { fromMs: span.fromMs - Math.min(longestMs, Math.max(baselineMs, lengthOf(span))), toMs: span.fromMs }
}

/** The mean of some samples is `amount / weight`. */
interface Total {
  readonly amount: number
  readonly weight: number
}
type Period = 'before' | 'during'
type Reading = Pick<StoredSeries, 'metric' | 'kind' | 'labels'> & Record<Period, Total>

export async function changedSeries(
  reader: StoreReader,
  cluster: ClusterRef,
  span: TimeSpan,
  signal?: AbortSignal,
): Promise<{ items: ChangedSeries[]; compared: number }> {
  const { ofMember } = distinctNames(await reader.memberStates(cluster, baselineOf(span).fromMs, span.toMs))
  const readings = (await readTotals(reader, cluster, span, signal)).map((one): Reading => {
    const { member, member_id: id } = one.labels
    return member === undefined ? one : { ...one, labels: { ...one.labels, member: ofMember(member, id) } }
  })
  const byMember = groupBy(readings, ({ labels }) => labels.member ?? '')
  const members = [...byMember.keys()].sort()
  // A counter is stored only once it has counted something. Until then it is 0 for as long as its member was scraped.
  const scrapedS = (member: string, period: Period) =>
    (byMember.get(member) ?? []).reduce(
      (most, one) => (one.kind === 'counter' && !isOwn(one) ? Math.max(most, one[period].weight) : most),
      0,
    )
  const scraped = new Map(
    members.map((one) => [one, { before: scrapedS(one, 'before'), during: scrapedS(one, 'during') }]),
  )

  const rows = [...groupBy(readings, (one) => JSON.stringify([one.metric, rowLabelsOf(one)])).values()].flatMap(
    (all) => {
      const [first] = all
      if (first === undefined) return []
      const meanOf = (member: string, period: Period) => {
        const own = all.filter(({ labels }) => (labels.member ?? '') === member).map((one) => one[period])
        const weights = own.map(({ weight }) => weight)
        const weight =
          first.kind === 'counter'
            ? Math.max(...weights, isOwn(first) ? 0 : (scraped.get(member)?.[period] ?? 0))
            : weights.reduce((sum, one) => sum + one, 0)
        return weight > 0 ? own.reduce((sum, { amount }) => sum + amount, 0) / weight : null
      }
      const isOfCluster = first.labels.member === undefined
      const values = members
        .filter((member) => (member === '') === isOfCluster)
        .map((member) => ({ member, before: meanOf(member, 'before'), during: meanOf(member, 'during') }))
      return rowOf(first, values)
    },
  )
  const ranked = rows.filter(({ score }) => score > 0).sort((a, b) => b.score - a.score)
  // Some metrics count the same thing, such as the calls that started and those that ended.
  const valuesOf = ({ members }: ChangedSeries) => members.map(({ before, during }) => [before, during]).join()
  const changed = [...groupBy(ranked, valuesOf).values()].flatMap((same) => same.slice(0, 1))
  const allowed = new Set(
    [...groupBy(changed, ({ metric }) => metric).values()].flatMap((some) => some.slice(0, maxRowsPerMetric)),
  )
  return {
    items: changed.filter((row) => allowed.has(row)).slice(0, maxRows),
    compared: rows.filter((row) => row.members.some(({ before, during }) => before !== null && during !== null)).length,
  }
}

/** A revision is a position instead of a level, so its mean is a revision that may never have existed. */
const isPosition = (metric: string) => metric.endsWith('_revision')

/** etcdscope measures these itself, even while a member cannot be scraped. */
const isOwn = ({ metric }: Reading) => metric.startsWith('etcdscope_')

/** The labels that tell one row from another. A member's links to its peers are combined, so that members can be compared. */
const rowLabelsOf = ({ labels }: Reading) =>
  Object.entries(labels).filter(
    ([name]) => !/^(member|member_id|to|from|local|remote|server_id|grpc_service|grpc_type)$/i.test(name),
  )

function rowOf(
  reading: Reading,
  values: readonly Omit<ChangedSeries['members'][number], 'isChanged'>[],
): ChangedSeries {
  const { metric, kind } = reading
  const { unit } = describeMetric(metric, kind)
  const levelOf = (value: number | null) =>
    value === null ? Number.NaN : Math.log2(Math.abs(value) + noiseFloors[unit])
  const changes = values.map(({ before, during }) => levelOf(during) - levelOf(before))
  const scores = changes.map((change, at) => {
    if (!(Math.abs(change) >= minDoublings)) return 0
    // Changes are compared instead of values, because a leader always differs from its followers.
    const excess = Math.abs(change) - middle(changes.toSpliced(at, 1).map(Math.abs))
    return (Math.abs(change) + Math.max(0, excess || 0)) * (change < 0 ? fallWeight : 1)
  })
  const known = signalsOf(reading)
    .map((name) => signals[name])
    .find((one) => !one.where && (one.as ?? 'last') === 'last')
  const labels = rowLabelsOf(reading).map(([, value]) => value)
  return {
    label: `${known?.label ?? metric}${labels.length > 0 ? ` (${labels.join(', ')})` : ''}`,
    metric,
    unit,
    score: Math.round(10 * Math.max(0, ...scores)) / 10,
    members: values.map((one, at) => ({ ...one, isChanged: (scores[at] ?? 0) > 0 })),
  }
}

async function readTotals(reader: StoreReader, cluster: ClusterRef, span: TimeSpan, signal?: AbortSignal) {
  const metrics = (await reader.metricNames(cluster)).map(({ metric }) => metric).filter((one) => !isPosition(one))
  const range = { afterMs: baselineOf(span).fromMs, toMs: span.toMs }
  const isLong = lengthOf(span) > maxRawMs
  const count = Math.ceil((maxSamplesPerRead * (isLong ? rollupMs : stepMs)) / (range.toMs - range.afterMs))
  const readings: Reading[] = []
  for (let first = 0; first < metrics.length; first += count) {
    const query = { ...range, metrics: metrics.slice(first, first + count) }
    const rolled = isLong ? await reader.samples(cluster, { ...query, rollupMs }, signal) : []
    // The newest samples are not rolled up yet.
    const afterMs = rolled.reduce((ms, { samples }) => Math.max(ms, samples.at(-1)?.atMs ?? 0), range.afterMs)
    const raw = await reader.samples(cluster, { ...query, afterMs }, signal)
    for (const [series, later] of groupBy([...rolled, ...raw], ({ id }) => id).values()) {
      if (series === undefined) continue
      const { metric, kind, labels } = series
      const samples = series.samples.concat(later?.samples ?? [])
      // The last step is left out, because a problem may have started in it.
      const before = totalOf(
        kind,
        samples.filter(({ atMs }) => atMs <= span.fromMs - stepMs),
      )
      const during = totalOf(
        kind,
        samples.filter(({ atMs }) => atMs > span.fromMs),
      )
      readings.push({ metric, kind, labels, before, during })
    }
  }
  return readings
}

function totalOf(kind: Reading['kind'], samples: readonly StoredSample[]): Total {
  let [amount, weight] = [0, 0]
  for (const { value, spanMs, bucket, sum = 0 } of samples) {
    amount += kind === 'gauge' ? (bucket?.sum ?? value) : kind === 'counter' ? value : sum
    weight += kind === 'gauge' ? (bucket?.count ?? 1) : kind === 'counter' ? spanMs / 1000 : value
  }
  return { amount, weight }
}
