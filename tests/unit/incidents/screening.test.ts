// @module-tag exhaustive
// @module-tag replay

import { afterAll, expect, it } from 'vitest'
import { overlaps } from '@/lib/core/time/timeSpan'
import { Analyzer } from '@/lib/incidents/analyzer'
import { incidentOf } from '@/lib/incidents/findIncidents'
import { groupIncidents } from '@/lib/incidents/groupIncidents'
import { reconcile } from '@/lib/incidents/record/reconcile'
import { signalsOf } from '@/lib/incidents/timeline/signals'
import type { ClusterRef, StoreReader } from '@/lib/store'
import type { FaultRecording } from '../../support/history/faultRecording'
import { faultRecordings, replayFault } from '../../support/history/recordedFaults'
import { shortOrLong } from '../../support/longRun'
import { at, type Model, openIncidentDatabase } from './modelCluster'

const db = await openIncidentDatabase()
afterAll(() => db.close())

const hourMs = 3_600_000

/** Creates a reader that counts the samples it reads. */
function countingReader({ hasRollups = true } = {}) {
  const read = { samples: 0, rollups: 0 }
  const samples: StoreReader['samples'] = async (cluster, query) => {
    const found = hasRollups || query.rollupMs === undefined ? await db.reader.samples(cluster, query) : []
    for (const series of found) read[query.rollupMs === undefined ? 'samples' : 'rollups'] += series.samples.length
    return found
  }
  return { read, reader: { ...db.reader, samples } }
}

async function rollUp(cluster: ClusterRef, fromMs: number, toMs: number) {
  await db.writer.keepRawSamples(cluster, toMs + hourMs)
  await db.writer.finishMetricImport(cluster, { fromMs, toMs })
}

/** Analyzes a period without storing the result, so that it can be analyzed again in another way. */
async function analyzed(cluster: ClusterRef, fromMs: number, toMs: number, options = {}) {
  const { read, reader } = countingReader(options)
  const [analyzer, nowMs] = [new Analyzer(reader, cluster), toMs + hourMs]
  // The recorder works through its queue in slices of two hours.
  for (let ms = fromMs; ms < toMs; ms += 2 * hourMs)
    await analyzer.analysisOf({ fromMs: ms, toMs: Math.min(toMs, ms + 2 * hourMs) }, nowMs)
  const range = { fromMs, toMs }
  const { incidents, analysis } = await reconcile({ reader, cluster, analyzer, range, nowMs, isLive: false })
  const operations = analysis.operations.filter((one) => overlaps(one, range))
  return { read, results: { incidents: incidents.map(({ record }) => incidentOf(record)), operations } }
}

it('reads raw samples only around an incident, and for compactions', async () => {
  const model: Model = (signal, member, seconds) => {
    if (signal === 'compactedKeys') return seconds % 300 === 150 ? 100 : 0
    if (signal === 'cpu') return 0.05 + (seconds % 35) / 1000
    return signal === 'fsync' && member === 'm1' && seconds > 6_900 && seconds <= 6_930 ? 0.3 : undefined
  }
  const cluster = await db.addModel(model, { from: -1_200, to: 15_600 })
  await rollUp(cluster, at(-1_200), at(15_600))
  const screened = await analyzed(cluster, at(60), at(14_300))
  const full = await analyzed(cluster, at(60), at(14_300), { hasRollups: false })
  expect(screened.results).toEqual(full.results)
  expect(screened.results.incidents).toMatchObject([{ causes: [{ kind: 'slow-disk', members: ['m1'] }] }])
  expect(screened.results.operations).toHaveLength(48)
  expect(screened.read.samples + screened.read.rollups).toBeLessThan(full.read.samples / 5)
})

it('reads each sample only once across repeated analyses of the present', async () => {
  const cluster = await db.addModel(() => undefined, { to: 400 })
  const readAt = async (...times: number[]) => {
    const { read, reader } = countingReader()
    const analyzer = new Analyzer(reader, cluster)
    for (const seconds of times) await analyzer.analysisOf({ fromMs: at(0), toMs: at(seconds) }, at(seconds))
    return read.samples
  }
  const once = await readAt(400)
  expect(once).toBeGreaterThan(0)
  expect(await readAt(300, 310, 320, 350, 400)).toBe(once)
})

/** Prepends half an hour of copies of a recording's healthy start, because a rollup needs a complete baseline. */
function withPrelude(recording: FaultRecording): FaultRecording {
  const samples = recording.samples.map(({ atMs, samples }) => {
    return { atMs, samples: samples.filter((one) => signalsOf(one).length > 0) }
  })
  const loopMs = 20_000
  const firstMs = recording.truth.fromMs + 5_000
  const loop = samples.filter(({ atMs }) => atMs >= firstMs && atMs < firstMs + loopMs)
  const prelude = Array.from({ length: 90 }, (_, index) => (90 - index) * loopMs).flatMap((earlierMs) =>
    loop.map((scrape) => ({ ...scrape, atMs: scrape.atMs - earlierMs })),
  )
  return { ...recording, changes: [], samples: [...prelude, ...samples.filter(({ atMs }) => atMs >= firstMs)] }
}

const recordings = shortOrLong(
  () => ['watcher-leak-1', 'mass-lease-expiry-1'].flatMap((name) => faultRecordings(name)),
  // A cluster that never formed has no metrics to roll up.
  () => faultRecordings().filter(({ states }) => states.length > 0),
)()

it.each(recordings.map((one) => [`${one.truth.scenario}-${one.truth.seed}`, one] as const))(
  'gives the same results with and without rollups for %s',
  async (_, recording) => {
    const { fromMs, toMs } = recording.truth
    const cluster = await replayFault(db.writer, withPrelude(recording))
    await rollUp(cluster, fromMs - hourMs, toMs)
    const screened = await analyzed(cluster, fromMs, toMs)
    expect(screened.read.rollups).toBeGreaterThan(0)
    expect(screened.results).toEqual((await analyzed(cluster, fromMs, toMs, { hasRollups: false })).results)
  },
)

it.each([
  ['fsync', 0.3],
  ['readLatency', 1],
  ['clockOffset', 4],
  ['puts', 900],
  ['slowWatchers', 50],
  ['openFiles', 1_000],
])('skips the detectors while a cluster is calm, and notices a high %s just as soon', async (name, value) => {
  const cluster = await db.addModel(
    (signal, member, seconds) =>
      signal === name && seconds > 200 && (name === 'puts' || member === 'm2') ? value : undefined,
    { to: 230 },
  )
  const live = new Analyzer(db.reader, cluster)
  const analysisAt = (seconds: number, analyzer = live) =>
    analyzer.analysisOf({ fromMs: at(0), toMs: at(seconds) }, at(seconds))
  await analysisAt(190)
  expect((await analysisAt(200)).observed).toMatchObject([{ toMs: at(190) }])
  for (const seconds of [205, 220])
    expect(await analysisAt(seconds)).toEqual(await analysisAt(seconds, new Analyzer(db.reader, cluster)))
  expect(groupIncidents(await analysisAt(230))).toHaveLength(1)
})
