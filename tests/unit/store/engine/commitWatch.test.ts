import { appendFileSync, watch as watchFile, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { describe, expect, it } from 'vitest'
import { systemClock } from '@/lib/core/clock'
import { createCommitWatch } from '@/lib/store/sql/engine/commitWatch'
import { until } from '../../../support/until'
import { temporaryFolder } from '../recordFixture'

const never = new AbortController().signal

/** Simulates a commit: the log file grows, and the version changes shortly afterwards. */
function setup(file = 'log') {
  const log = join(temporaryFolder(), 'log')
  writeFileSync(log, 'a')
  const seen = { version: 1, looks: 0 }
  const version = () => {
    seen.looks++
    return seen.version
  }
  const onCommit = (heard: () => void) => {
    const watcher = watchFile(join(log, '..', file), { persistent: false }, heard)
    return () => watcher.close()
  }
  const watch = createCommitWatch({ version, onCommit }, systemClock)
  const commit = async () => {
    appendFileSync(log, 'b')
    await systemClock.sleep(3)
    seen.version++
  }
  return { seen, watch, commit }
}

describe('waiting for a commit', () => {
  it('rarely polls while idle, and resolves soon after each of many commits', async () => {
    const { seen, watch, commit } = setup()
    const waiters = [1, 2].map(async () => {
      for (let version = 1; version <= 20; version++) await watch(version, 60_000, never)
    })
    await systemClock.sleep(300)
    expect(seen.looks).toBeLessThanOrEqual(12)
    const fromMs = performance.now()
    for (let commits = 0; commits < 20; commits++) {
      await commit()
      await systemClock.sleep(30)
    }
    await Promise.all(waiters)
    expect(performance.now() - fromMs).toBeLessThan(3_000)
    const before = seen.looks
    void watch(seen.version, 500, never)
    await systemClock.sleep(400)
    expect(seen.looks - before).toBeLessThanOrEqual(15)
  })

  it('polls if the file system sends no events', async () => {
    const { seen, watch, commit } = setup('missing')
    const over = { value: false }
    void watch(1, 60_000, never).then(() => {
      over.value = true
    })
    await commit()
    await until('the commit to be seen', () => over.value)
    expect(seen.version).toBe(2)
  })

  it('resolves at its timeout, and immediately on abort', async () => {
    const { watch } = setup()
    await watch(1, 10, never)
    const abort = new AbortController()
    const waiting = watch(1, 60_000, abort.signal)
    abort.abort()
    await waiting
  })
})
