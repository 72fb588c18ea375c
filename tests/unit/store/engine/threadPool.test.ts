import { expect, it, onTestFinished, vi } from 'vitest'
import { ThreadPool } from '@/lib/store/threads/threadPool'

it.each([
  { readers: 1, threads: 1 },
  { readers: 3, threads: 2 },
  { readers: 16, threads: 4 },
])('has $threads threads while $readers reads wait and no new thread is ready', async ({ readers, threads }) => {
  vi.useFakeTimers()
  onTestFinished(() => vi.useRealTimers())
  const create = vi.fn(() => ({ call: () => new Promise(() => {}), setCancelled() {}, async close() {} }))
  const pool = new ThreadPool(create, 8)
  for (let reader = 0; reader < readers; reader++)
    void pool.call({ store: 'reader', method: 'valueAt' }, [], new AbortController().signal)
  await new Promise(process.nextTick)
  await vi.advanceTimersByTimeAsync(1_000)
  expect(create).toHaveBeenCalledTimes(threads)
})

it.each([
  { jobMs: 20, threads: 1 },
  { jobMs: 10_000, threads: 4 },
])('has $threads threads on one core if jobs take $jobMs ms', async ({ jobMs, threads }) => {
  vi.useFakeTimers()
  onTestFinished(() => vi.useRealTimers())
  const call = ({ method }) => new Promise((resolve) => setTimeout(resolve, method === null ? 10 : jobMs))
  const create = vi.fn(() => ({ call, setCancelled() {}, async close() {} }))
  const pool = new ThreadPool(create, 4, 250, 1)
  for (let reader = 0; reader < 100; reader++)
    void pool.call({ store: 'reader', method: 'valueAt' }, [], new AbortController().signal)
  await new Promise(process.nextTick)
  await vi.advanceTimersByTimeAsync(1_000)
  expect(create).toHaveBeenCalledTimes(threads)
})

it.each([
  { turnMs: 10, threads: 1 },
  { turnMs: 300, threads: 2 },
])('has $threads threads if a read arrives $turnMs ms into the turn of another', async ({ turnMs, threads }) => {
  vi.useFakeTimers()
  onTestFinished(() => vi.useRealTimers())
  const create = vi.fn(() => ({ call: () => new Promise(() => {}), turnMs: () => turnMs }))
  const pool = new ThreadPool(create, 4, 250, 1, () => true)
  for (const method of ['logEntries', 'clusters']) void pool.call({ store: 'reader', method })
  await new Promise(process.nextTick)
  await vi.advanceTimersByTimeAsync(1_000)
  expect(create).toHaveBeenCalledTimes(threads)
})
