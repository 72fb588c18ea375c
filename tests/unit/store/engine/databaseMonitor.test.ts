import { expect, it, onTestFinished, vi } from 'vitest'
import { monitorDatabase } from '@/lib/store/threads/databaseMonitor'

it('gives a thread a minute to start before it reports the database as hung', async () => {
  vi.useFakeTimers()
  onTestFinished(() => vi.useRealTimers())
  const onHung = vi.fn()
  const monitor = monitorDatabase({ call: () => new Promise(() => undefined) }, onHung)
  await vi.advanceTimersByTimeAsync(59_000)
  expect(monitor.isHung()).toBe(false)
  await vi.advanceTimersByTimeAsync(30_000)
  expect([monitor.isHung(), onHung.mock.calls.length]).toEqual([true, 1])
})
