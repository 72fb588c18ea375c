import { expect, it, onTestFinished } from 'vitest'
import { announceCommit, onCommit } from '@/lib/store'
import { JobWaker } from '@/lib/store/jobWaker'
import { FakeClock } from '../../support/fakes/fakeClock'
import { until } from '../../support/until'

const retryMs = 4_000

/** Starts a job whose runs end as `outcomes` say, and then succeed. */
function startJob(...outcomes: ((waker: JobWaker) => Promise<unknown>)[]) {
  const [clock, stop] = [new FakeClock(), new AbortController()]
  onTestFinished(() => stop.abort())
  const waker = new JobWaker('settings', clock, stop.signal)
  const job = { clock, runs: 0 }
  void (async () => {
    for (; !stop.signal.aborted; await waker.nextWork(retryMs))
      await waker.runIfAnnounced(async () => outcomes[job.runs++]?.(waker)).catch(() => undefined)
  })()
  return job
}

it('runs at the start and after an announcement of its topic, and at no other time', async () => {
  const job = startJob()
  const ofPages: string[] = []
  onTestFinished(onCommit((topics) => ofPages.push(...topics)))
  announceCommit(['audit', 'changes'])
  await until('the other announcement', () => ofPages.length > 0)
  await job.clock.advance(3 * 86_400_000)
  expect([job.runs, ofPages]).toEqual([1, ['changes']])
  announceCommit(['settings'])
  await until('the second run', () => job.runs === 2)
})

it('runs again at once if an announcement arrives during the work', async () => {
  const job = startJob(async (waker) => {
    announceCommit(['settings'])
    await until('the announcement', () => waker.hasWork)
  })
  await until('the second run', () => job.runs === 2)
})

it.each([
  ['fails', () => Promise.reject(new Error('The disk is full.'))],
  ['is unfinished', async () => false],
])('retries work that %s without another announcement, until it succeeds', async (_, outcome) => {
  const job = startJob(outcome, outcome)
  await job.clock.advance(retryMs)
  expect(job.runs).toBe(2)
  await job.clock.advance(100 * retryMs)
  expect(job.runs).toBe(3)
})
