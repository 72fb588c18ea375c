import { afterEach, beforeEach, describe, expect, it, vi } from 'vitest'
import { systemClock } from '@/lib/core/clock'
import { createCommitWatch } from '@/lib/store/sql/engine/commitWatch'

const never = new AbortController().signal

// The watch listens for file events only with the system clock, so these tests fake the timers instead of the clock.
beforeEach(() => {
  vi.useFakeTimers({ toFake: ['setTimeout', 'clearTimeout', 'setImmediate', 'Date', 'performance'] })
})
afterEach(() => {
  vi.useRealTimers()
})

/** Simulates a commit: the file system reports a write to the log, and the version changes shortly afterwards. */
function setup({ sendsEvents = true } = {}) {
  const seen = { version: 1, looks: 0 }
  const version = () => {
    seen.looks++
    return seen.version
  }
  const listeners = new Set<() => void>()
  const onCommit = (listener: () => void) => {
    listeners.add(listener)
    return () => void listeners.delete(listener)
  }
  const watch = createCommitWatch({ version, onCommit }, systemClock)
  const commit = async () => {
    if (sendsEvents) for (const listener of [...listeners]) listener()
    await vi.advanceTimersByTimeAsync(3)
    seen.version++
  }
  return { seen, watch, commit }
}

describe('waiting for a commit', () => {
  it('rarely polls while idle, and resolves soon after each of many commits', async () => {
    const { seen, watch, commit } = setup()
    let resolved = 0
    const waiters = [1, 2].map(async () => {
      for (let version = 1; version <= 20; version++) {
        await watch(version, 60_000, never)
        resolved++
      }
    })
    await vi.advanceTimersByTimeAsync(300)
    expect(seen.looks).toBeLessThanOrEqual(12)
    for (let commits = 1; commits <= 20; commits++) {
      await commit()
      await vi.advanceTimersByTimeAsync(30)
      expect(resolved).toBe(commits * waiters.length)
    }
    const before = seen.looks
    void watch(seen.version, 500, never)
    await vi.advanceTimersByTimeAsync(400)
    expect(seen.looks - before).toBeLessThanOrEqual(15)
  })

  it('polls if the file system sends no events', async () => {
    const { watch, commit } = setup({ sendsEvents: false })
    const resolved = vi.fn()
    void watch(1, 60_000, never).then(resolved)
    await commit()
    await vi.advanceTimersByTimeAsync(300)
    expect(resolved).toHaveBeenCalled()
  })

  it('resolves at its timeout, and immediately on abort', async () => {
    const { watch } = setup()
    const resolved = vi.fn()
    void watch(1, 10, never).then(resolved)
    await vi.advanceTimersByTimeAsync(9)
    expect(resolved).not.toHaveBeenCalled()
    await vi.advanceTimersByTimeAsync(5)
    expect(resolved).toHaveBeenCalled()
    const abort = new AbortController()
    const waiting = watch(1, 60_000, abort.signal)
    abort.abort()
    await waiting
  })
})
