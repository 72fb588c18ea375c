import { describe, expect, it } from 'vitest'
import { createBackfillThrottle } from '@/lib/collector/recording/backfillThrottle'

/** Runs a backfill of 100 steps. Each takes 100 ms and stores 10 revisions, while `writesPerSecond` new ones arrive. */
async function backfill(
  latencyAt: (nowMs: number) => number | null,
  { usualMs = 2, writtenASecond: writesPerSecond = 0 } = {},
) {
  const run = { nowMs: 0, pausedMs: 0, reported: [] as unknown[], log: [] as string[] }
  const throttle = createBackfillThrottle({
    async measure() {
      const latencyMs = latencyAt(run.nowMs)
      return latencyMs === null ? null : { latencyMs, usualMs }
    },
    onThrottle: (latency) => run.reported.push(latency),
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
    await throttle.wait(BigInt(1_000 - 10 * step + (run.nowMs * writesPerSecond) / 1_000))
  }
  return run
}

describe('backfill throttle', () => {
  it.each([
    ['responds promptly', 90, 2],
    ['is far away', 400, 150],
    ['cannot be measured', null, 2],
  ])('does not pause for a cluster that %s', async (_, latencyMs, usualMs) => {
    expect(await backfill(() => latencyMs, { usualMs })).toMatchObject({ pausedMs: 0, log: [] })
  })

  it('pauses until etcd is fast again, and reports the end of throttling', async () => {
    const { pausedMs, reported } = await backfill((nowMs) => (nowMs > 2_000 && nowMs < 4_000 ? 300 : 2))
    expect(pausedMs).toBe(2_000)
    expect(reported.slice(0, 3)).toEqual([null, { latencyMs: 300, usualMs: 2 }, null])
  })

  it('keeps backfilling a quarter of the time if etcd stays slow, and logs once', async () => {
    expect(await backfill(() => 300)).toMatchObject({
      pausedMs: 27_000,
      log: ['throttling the backfill: etcd read latency is 300 ms (baseline 2 ms)'],
    })
  })

  it('does not pause again until the backlog has shrunk', async () => {
    expect((await backfill(() => 300, { writtenASecond: 90 })).pausedMs).toBe(3_000)
  })
})
