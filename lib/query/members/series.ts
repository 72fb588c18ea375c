import {
  type AnswerOf,
  aggregationsOf,
  describeMetric,
  type InputOf,
  type Metric,
  metricCatalogue,
  type SeriesResponse,
} from '../../contract'
import { listedName } from '../../core/cluster/memberName'
import { badRequest } from '../../core/errors'
import { parseRange } from '../../core/time/instant'
import { clusterOf, type Scope } from '../../history/common/scope'
import type { ClusterRef, SeriesPoints } from '../../store/store'
import { readsInputs } from '../caveats/readsMembers'
import { bucketsOf, type TimeGrid, timeGrid } from '../common/timeGrid'
import { recordedMetrics } from './metrics'
import { upSeries } from './upSeries'

type Agg = NonNullable<InputOf<'series'>['agg']>

/** The default scrape interval. Finer buckets would be mostly empty. */
const scrapeMs = 5_000
/** If buckets are finer than the scrape interval, a sample is carried forward for at most this long. */
const carryForwardMs = 2.5 * scrapeMs
/** The longest supported scrape interval. Regular gaps up to this length are not treated as missing data. */
const maxScrapeMs = 60_000
const defaultPointCount = 300

/** Returns one metric over time. A point is null if nothing was measured. */
export async function series(scope: Scope, input: InputOf<'series'>): Promise<AnswerOf<'series'>> {
  const cluster = await clusterOf(scope, input.cluster)
  const range = parseRange(input, scope.nowMs)
  const up = input.metric === 'up'
  await readsInputs(scope, cluster, [up ? 'members' : 'metrics'], range.toMs)
  const grid = timeGrid(range, input.step, { points: defaultPointCount, minStepMs: up ? 1_000 : scrapeMs })
  const matches = filtersOf(input.match)
  if (up) {
    const intervals = await scope.reader.memberStates(cluster, grid.fromMs, grid.toMs)
    return {
      metric: 'up',
      unit: 'ratio',
      stepMs: grid.stepMs,
      series: upSeries(intervals, grid, input.agg ?? 'min').filter(({ labels }) =>
        matches.every(({ name, values }) => values.includes(labels[name] ?? '')),
      ),
    }
  }
  const metric = await metricOf(scope, cluster, input.metric)
  const agg = input.agg ?? aggregationsOf[metric.kind][0] ?? 'last'
  if (metric.known && !aggregationsOf[metric.kind].includes(agg)) {
    throw badRequest('agg', `agg of a ${metric.kind} must be one of ${aggregationsOf[metric.kind].join(', ')}.`)
  }
  const query = { metric: input.metric, agg, matches, byMember: input.by === 'member', ...grid }
  const read = metric.known ? await scope.reader.series(cluster, query) : []
  const found = input.by === 'destination' ? await byDestination(scope, cluster, read, grid) : read
  return {
    metric: input.metric,
    unit: unitOf(metric, agg),
    stepMs: grid.stepMs,
    series: [...found].sort(byLabels).map((one) => ({ labels: { ...one.labels }, points: onGrid(one.points, grid) })),
  }
}

/** Groups round-trip times by destination, because a stalled member raises the times that its peers report. */
async function byDestination(scope: Scope, cluster: ClusterRef, links: readonly SeriesPoints[], grid: TimeGrid) {
  const members = await scope.reader.memberStates(cluster, grid.fromMs, grid.toMs)
  const highest = new Map<string, Map<number, number>>()
  for (const { labels, points } of links) {
    if (labels.to === undefined) continue
    const values = highest.get(labels.to) ?? new Map<number, number>()
    highest.set(labels.to, values)
    for (const [t, value] of points) values.set(t, Math.max(value, values.get(t) ?? value))
  }
  return [...highest].map(([to, values]): SeriesPoints => {
    const { name, memberId } = members.findLast((one) => one.name === to || one.memberId === to) ?? {}
    const member = name && memberId ? listedName(name, memberId) : to
    return {
      labels: { member, ...(memberId && { member_id: memberId }) },
      points: [...values].sort(([a], [b]) => a - b),
    }
  })
}

/** Looks up a metric. `known` is false for a catalogue metric without samples. Rejects other names with BAD_REQUEST. */
async function metricOf(scope: Scope, cluster: Awaited<ReturnType<typeof clusterOf>>, name: string) {
  const recorded = (await recordedMetrics(scope, cluster)).find((metric) => metric.name === name)
  if (recorded) return { ...recorded, known: true }
  const listed = metricCatalogue.get(name)
  if (listed) return { ...describeMetric(name, listed.kind), known: false }
  throw badRequest(
    'metric',
    `metric ${JSON.stringify(name)} is not recorded. The metrics endpoint lists the recorded metrics.`,
  )
}

function filtersOf(match: string | undefined) {
  return (match?.split(',') ?? []).map((filter) => {
    const at = filter.indexOf('=')
    return { name: filter.slice(0, at), values: filter.slice(at + 1).split('|') }
  })
}

function unitOf(metric: Metric, agg: Agg): string {
  if (metric.kind === 'histogram' && agg === 'rate') return '1/s'
  if (metric.kind === 'counter' && agg === 'sum') return metric.unit === 'bytes/s' ? 'bytes' : 'count'
  return metric.unit
}

/** Returns exactly one point per bucket. */
export function onGrid(points: SeriesPoints['points'], grid: TimeGrid): SeriesResponse['series'][number]['points'] {
  const measured = new Map(points.map(([t, value]) => [t, value]))
  const filled: [number, number | null][] = []
  let previous: readonly [number, number] | null = null
  const lastMs = points.at(-1)?.[0] ?? 0
  let index = -1
  const gapAfter = (at: number) => (points[at + 1]?.[0] ?? Number.NaN) - (points[at]?.[0] ?? Number.NaN)
  const isRegular = () =>
    gapAfter(index) <= maxScrapeMs &&
    // Look for a similar gap among the two before and the two after this one. Adjacent gaps are not enough, because
    // gap lengths alternate if the scrape interval is not a multiple of the step.
    [index - 2, index - 1, index + 1, index + 2].some(
      (at) => gapAfter(at) > grid.stepMs && Math.abs(gapAfter(at) - gapAfter(index)) <= grid.stepMs,
    )
  for (const t of bucketsOf(grid)) {
    const value: number | undefined = measured.get(t)
    if (value !== undefined) previous = [t, value]
    while ((points[index + 1]?.[0] ?? Number.POSITIVE_INFINITY) <= t) index++
    // An empty bucket between two scrapes is a sampling artifact, so it takes the previous value.
    const isCarried: boolean =
      previous !== null &&
      t < lastMs &&
      ((t - previous[0] < carryForwardMs && grid.stepMs < 2 * scrapeMs) || isRegular())
    filled.push([t, value ?? (isCarried && previous ? previous[1] : null)])
  }
  return filled
}

function byLabels(a: SeriesPoints, b: SeriesPoints): number {
  return JSON.stringify(a.labels) < JSON.stringify(b.labels) ? -1 : 1
}
