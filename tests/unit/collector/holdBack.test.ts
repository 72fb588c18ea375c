import { describe, expect, it } from 'vitest'
import { createHoldBack } from '@/lib/collector/holdBack'

/** A back-fill of 100 steps of 100 ms each, which take 10 revisions each while `writtenASecond` more come. */
async function backfill(latencyAt: (nowMs: number) => number | null, { usualMs = 2, writtenASecond = 0 } = {}) {
  const run = { nowMs: 0, pausedMs: 0, told: [] as unknown[], log: [] as string[] }
  const holdBack = createHoldBack({
    async measure() {
      const latencyMs = latencyAt(run.nowMs)
      return latencyMs === null ? null : { latencyMs, usualMs }
    },
    tell: (latency) => run.told.push(latency),
    clock: {
      nowMs: () => run.nowMs,
      async sleep(ms) {
        run.nowMs += ms
        run.pausedMs += ms
      },
    },
    signal: new AbortController().signal,
    log: (message) => run.log.push(message),
  })
  for (let step = 1; step <= 100; step++) {
    run.nowMs += 100
    await holdBack.wait(BigInt(1_000 - 10 * step + (run.nowMs * writtenASecond) / 1_000))
  }
  return run
}

describe('a back-fill', () => {
  it.each([
    ['answers promptly', 90, 2],
    ['is far away', 400, 150],
    ['cannot be asked', null, 2],
  ])('does not pause for a cluster that %s', async (_, latencyMs, usualMs) => {
    expect(await backfill(() => latencyMs, { usualMs })).toMatchObject({ pausedMs: 0, log: [] })
  })

  it('pauses until etcd is prompt again, and says when that is over', async () => {
    const { pausedMs, told } = await backfill((nowMs) => (nowMs > 2_000 && nowMs < 4_000 ? 300 : 2))
    expect(pausedMs).toBe(2_000)
    expect(told.slice(0, 3)).toEqual([null, { latencyMs: 300, usualMs: 2 }, null])
  })

  it('works a quarter of the time however slow etcd stays, and logs it once', async () => {
    expect(await backfill(() => 300)).toMatchObject({
      pausedMs: 27_000,
      log: ['throttling the backfill: etcd read latency is 300 ms (baseline 2 ms)'],
    })
  })

  it('pauses no more before it has made up for the last pause', async () => {
    expect((await backfill(() => 300, { writtenASecond: 90 })).pausedMs).toBe(3_000)
  })
})
