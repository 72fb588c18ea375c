import { vi } from 'vitest'
import type { StoreReader } from '@/lib/store'
import type { FakeClock } from '../fakes/fakeClock'

const stepMs = 100

/**
 * Lets work take no time on the clock, however slow the machine is. Otherwise, periodic jobs run while Prisma reads or
 * a module loads, and add a different number of statements to each run.
 */
export function stopRealTime(clock: FakeClock, reader: StoreReader) {
  // The rule loop pauses in proportion to the time that it has measured.
  const now = vi.spyOn(performance, 'now').mockImplementation(clock.nowMs)
  const reads = new Set<Promise<unknown>>()
  const tracked =
    (read) =>
    (...args) => {
      const result = read(...args)
      if (result instanceof Promise) reads.add(result)
      return result
    }
  async function settle(): Promise<void> {
    do {
      const started = [...reads]
      reads.clear()
      await Promise.allSettled(started)
      await vi.dynamicImportSettled()
    } while (reads.size > 0)
  }
  return {
    /** The clock waits for the calls of this reader. */
    reader: Object.fromEntries(
      Object.entries(reader).map(([name, member]) => [name, typeof member === 'function' ? tracked(member) : member]),
    ) as StoreReader,
    async advance(ms: number): Promise<void> {
      for (let passedMs = 0; passedMs < ms; passedMs += stepMs) {
        await settle()
        await clock.advance(stepMs)
      }
    },
    [Symbol.dispose]: () => now.mockRestore(),
  }
}
