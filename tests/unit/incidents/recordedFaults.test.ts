// @module-tag replay

import { expect, it } from 'vitest'
import { readFailuresMetric } from '@/lib/contract'
import { faultFixtures } from '../../support/history/faultRecording'
import { faultRecordings, scrapedEvery } from '../../support/history/recordedFaults'
import { scoreFaults } from '../../support/history/scoreFaults'
import { isLongRun, shortOrLong } from '../../support/longRun'

// The short run replays only the first seed, and omits the write flood, whose changes take seconds to store.
it('names the causes of the recorded faults, and pages nobody for the harmless scenarios', async () => {
  const recordings = shortOrLong(
    () => faultRecordings('-1.').filter(({ changes }) => changes.length < 10_000),
    faultRecordings,
  )()
  expect(new Set(recordings.flatMap(({ truth }) => truth.kinds[0] ?? [])).size).toBeGreaterThanOrEqual(15)
  const { withLogs, withoutLogs } = await scoreFaults(recordings)
  const report = `${withoutLogs.report}\n\n${withLogs.report}\n`
  if (isLongRun) process.stdout.write(report)
  expect([...withoutLogs.wronglyConfirmed, ...withLogs.wronglyConfirmed]).toEqual([])
  expect(withLogs.rightShare, report).toBeGreaterThanOrEqual(0.9)
  expect(withoutLogs.rightShare, report).toBeGreaterThanOrEqual(0.6)
  expect(withLogs.wrongShare, report).toBeLessThanOrEqual(0.02)
  expect(withoutLogs.wrongShare, report).toBeLessThanOrEqual(0.05)
  expect(withLogs.paged + withoutLogs.paged, report).toBe(0)
})

it('names no wrong cause if members are scraped only every 15 seconds, as in a fleet', async () => {
  const some = () =>
    ['rolling-restart-1', 'watcher-leak-1', 'damaged-wal-2', 'blocked-log-pipe-1'].flatMap((name) =>
      faultRecordings(name),
    )
  const recordings = shortOrLong(some, faultRecordings)()
  const { withLogs, withoutLogs } = await scoreFaults(recordings.map((one) => scrapedEvery(15_000, one)))
  const report = `${withoutLogs.report}\n\n${withLogs.report}\n`
  if (isLongRun) process.stdout.write(report)
  expect([...withoutLogs.wronglyConfirmed, ...withLogs.wronglyConfirmed]).toEqual([])
  expect(withLogs.rightShare, report).toBeGreaterThanOrEqual(0.9)
  expect(withLogs.wrongShare + withoutLogs.wrongShare, report).toBe(0)
  expect(withLogs.paged + withoutLogs.paged, report).toBe(0)
})

it('reports a confirmed cause that differs from the injected fault', async () => {
  const [recording] = faultRecordings('exceeded-quota-1')
  const { withoutLogs } = await scoreFaults([{ ...recording, truth: { ...recording.truth, kinds: ['peer-latency'] } }])
  expect(withoutLogs.wronglyConfirmed).toEqual(['exceeded-quota-1: Database quota exceeded'])
})

it.each([
  [false, 1],
  [true, 0],
])('with an overloaded collector (%s), failed reads of one member open %i incidents', async (isOverloaded, paged) => {
  const [recording] = faultRecordings('routine-compaction-1')
  const overload = { metric: 'etcdscope_collector_overloaded', labels: {}, kind: 'gauge', value: 1, spanMs: 0 } as const
  const samples = recording.samples.map(({ atMs, samples }) => ({
    atMs,
    samples: [
      ...samples.map((one) =>
        one.metric === readFailuresMetric && one.labels.member === 'm1' ? { ...one, value: 1 } : one,
      ),
      ...(isOverloaded ? [overload] : []),
    ],
  }))
  expect((await scoreFaults([{ ...recording, samples }])).withoutLogs.paged).toBe(paged)
})

// In one, a follower first hears from the isolated member as the fault ends. In the other, all Status calls are slower.
it('tells an isolation from a cut link, and a slow network from a lack of CPU, on a busy host', async () => {
  const { withLogs, withoutLogs } = await scoreFaults(faultRecordings('', `${faultFixtures}/busy-host`))
  for (const score of [withLogs, withoutLogs])
    expect(score, score.report).toMatchObject({ rightShare: 1, wronglyConfirmed: [] })
})
