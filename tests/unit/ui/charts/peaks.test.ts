// @module-tag slow

import { expect, it } from 'vitest'
import { wholeBuckets } from '@/app/_charts/buckets'
import { prepareLines } from '@/app/_charts/prepareLines'
import { readingOf } from '@/app/_charts/prepareSeries'
import { timeScale } from '@/app/_charts/xScale'
import { histogramStepMs } from '@/app/_screens/history/log/logQueries'
import { revisionsStepMs } from '@/app/_screens/overview/overviewQueries'
import { prepareActivity } from '@/app/_screens/revisions/prepareActivity'
import { chartStepMs } from '@/app/_screens/revisions/revisionsQueries'
import { ask, scopeOf } from '../../../simulation/support/times/ask'
import { seededRandom } from '../../../support/generators/seededRandom'
import { change, testDatabase } from '../../store/testDatabase'

const startMs = Date.UTC(2026, 0, 5, 9)
const lengthMs = 48 * 3_600_000
const burstSize = 200
const charts = [
  ['stacked', revisionsStepMs],
  ['stacked', chartStepMs],
  ['area', chartStepMs],
  ['line', chartStepMs],
  ['bars', histogramStepMs],
] as const

it.each([1, 2, 3])('draws a burst in its bucket, and a zoom on the peak lists its writes (seed %i)', async (seed) => {
  const random = seededRandom(seed)
  const burstMs = startMs + Math.floor((0.45 + 0.1 * random()) * lengthMs)
  const times = [
    ...Array.from({ length: 100 }, (_, at) => startMs + (at * lengthMs) / 99),
    ...Array(burstSize).fill(burstMs),
  ]
  const { append, reader } = await testDatabase()
  await append(
    times
      .sort((a, b) => a - b)
      .map((ms, at) =>
        change({ revision: BigInt(at + 1), key: Buffer.from(`/app/${at}`), resource: '/app', atMs: Math.round(ms) }),
      ),
  )
  const scope = scopeOf(reader, startMs + lengthMs + 1)
  const read = (name: string, { fromMs, toMs }, query: object) =>
    ask(scope, name, { cluster: 'prod', from: `${Math.round(fromMs)}`, to: `${Math.round(toMs)}`, ...query })

  for (let round = 0; round < 40; round++) {
    const spanMs = Math.round(60_000 * 1_200 ** random())
    const fromMs = burstMs - Math.round((0.1 + 0.8 * random()) * spanMs)
    const span = { fromMs, toMs: fromMs + spanMs }
    const [kind, stepOf] = charts[round % charts.length]
    const response = await read('activity', span, { by: 'resource', step: `${stepOf({ span })}ms` })
    const { stepMs } = response
    const series = prepareActivity(response, 'resource').map((one) => ({ ...one, stepMs }))
    const scale = timeScale(span)
    const { points } = prepareLines(series, { kind, unit: '1/s', scale, gaps: [], widthPx: 900 }).lines[0]
    const heightOf = ({ y }) => Math.max(...[y ?? 0].flat())
    const peak = points.toSorted((a, b) => heightOf(b) - heightOf(a))[0]
    const isEdge = [points[0], points.at(-1)].some((point) => heightOf(point) === heightOf(peak))
    const peakMs = scale.msAt((peak.x + (peak.endX ?? peak.x)) / 2)
    const name = `round ${round}, ${kind}, buckets of ${stepMs} ms`
    // A bucket that an edge of the plot cuts is highest from that edge on.
    expect(Math.abs(peakMs - burstMs), name).toBeLessThanOrEqual(isEdge ? stepMs : stepMs / 2 + 1)
    expect(readingOf(series[0], burstMs, []), name).toBe(Math.max(...series[0].points.map(([, rate]) => rate)))

    // The shortest drag has five pixels.
    const beforePx = 0.5 + 4 * random()
    const dragged = { fromMs: peakMs - (beforePx * spanMs) / 900, toMs: peakMs + ((5 - beforePx) * spanMs) / 900 }
    const { items } = await read('changes', wholeBuckets(dragged, stepMs), { limit: '1000' })
    expect(items.filter(({ at }) => Date.parse(at) === burstMs).length, name).toBe(burstSize)
  }
})
