import { expect, it, onTestFinished, vi } from 'vitest'
import { AppError } from '@/lib/core/errors'
import { onCommit } from '@/lib/store'
import { monitorDatabase } from '@/lib/store/threads/databaseMonitor'
import { until } from '../../../support/until'

function monitor(readCounters: () => Promise<unknown>, onHung = () => {}, log = (_: string) => {}) {
  const stop = new AbortController()
  onTestFinished(() => stop.abort())
  return monitorDatabase({ readCounters, pollMs: 10, isOpening: () => false, onHung, log, signal: stop.signal })
}

it.each([
  ['an idle process a minute', 0, 60_000],
  ['a process that is short of CPU ten minutes', 0.2, 600_000],
])('gives %s to start before it reports the database as hung', async (_, cpuShare, limitMs) => {
  vi.useFakeTimers({ now: 0 })
  const usage = vi
    .spyOn(process, 'cpuUsage')
    .mockImplementation(() => ({ user: Date.now() * 1000 * cpuShare, system: 0 }))
  onTestFinished(() => usage.mockRestore())
  onTestFinished(() => vi.useRealTimers())
  const onHung = vi.fn()
  const isHung = monitor(() => new Promise(() => undefined), onHung)
  await vi.advanceTimersByTimeAsync(limitMs - 1_000)
  expect(isHung()).toBe(false)
  await vi.advanceTimersByTimeAsync(30_000)
  expect([isHung(), onHung.mock.calls.length]).toEqual([true, 1])
})

it('announces only the topics that another process changed, also after a failed poll or a failover', async () => {
  const counters = (changes: number, alerts: number) => [
    { topic: 'changes', seq: changes },
    { topic: 'alerts', seq: alerts },
  ]
  const polls = [counters(1, 2), counters(1, 2), null, counters(1, 5), counters(0, 5)]
  const announced: string[] = []
  onTestFinished(onCommit((topics) => announced.push(topics.join())))
  monitor(async () => polls.shift() ?? Promise.reject(new Error('connection lost')))
  await until('three announcements', () => announced.length === 3)
  expect(announced).toEqual(['changes,alerts', 'alerts', 'changes'])
})

it('logs an unexpected error once, leaves those of the database to other calls, and polls on', async () => {
  const bug = new TypeError('broken')
  const errors = [new AppError('UNREACHABLE', 'The database is busy.'), bug, bug]
  const lines: string[] = []
  const readCounters = vi.fn(async () => (errors.length > 0 ? Promise.reject(errors.shift()) : []))
  monitor(readCounters, undefined, (line) => void lines.push(line))
  await until('five polls', () => readCounters.mock.calls.length >= 5)
  const message = 'cannot check the database for commits: broken'
  expect(lines).toEqual([message, bug.stack, `resolved: ${message}`])
})
