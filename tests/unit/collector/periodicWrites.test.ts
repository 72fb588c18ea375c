import { describe, expect, it } from 'vitest'
import { createPeriodicWrites, writeIntervalMs } from '@/lib/collector/periodicWrites'
import { FakeClock } from '../../support/fakes/fakeClock'

function running(factor = 1, slot = 1) {
  const clock = new FakeClock()
  const startMs = clock.nowMs()
  const written: number[] = []
  const write = async () => void written.push(clock.nowMs() - startMs)
  const renewed: number[] = []
  const renewLease = async () => void renewed.push(clock.nowMs() - startMs)
  const periodicWrites = createPeriodicWrites(clock, [write, write], { renewLease, intervalFactor: () => factor, slot })
  const end = new AbortController()
  return { clock, written, renewed, periodicWrites, end, ended: periodicWrites.run(end.signal) }
}

describe('periodic writes', () => {
  it('runs all writers together every two seconds', async () => {
    const { clock, written, end, ended } = running()
    await clock.advance(2 * writeIntervalMs)
    expect(written).toEqual([0, 0, writeIntervalMs, writeIntervalMs, 2 * writeIntervalMs, 2 * writeIntervalMs])
    end.abort()
    await ended
  })

  it('lengthens the interval of the writers, but not of the lease or of an urgent write', async () => {
    const { clock, written, renewed, periodicWrites, end, ended } = running(3)
    await clock.advance(7_500)
    periodicWrites.now()
    await clock.advance(4_500)
    expect([...new Set(written)]).toEqual([0, 6_000, 7_500, 12_000])
    expect(renewed).toEqual([0, 2_000, 4_000, 6_000, 7_500, 8_000, 10_000, 12_000])
    end.abort()
    await ended
  })

  it('staggers the writes of the clusters in a fleet', async () => {
    const { clock, written, end, ended } = running(3, 2)
    await clock.advance(12_000)
    expect([...new Set(written)]).toEqual([0, 4_000, 10_000])
    end.abort()
    await ended
  })

  it('runs immediately when `now` is called, without shifting the regular schedule', async () => {
    const { clock, written, periodicWrites, end, ended } = running()
    await clock.advance(500)
    periodicWrites.now()
    await clock.advance(writeIntervalMs)
    expect(written).toEqual([0, 0, 500, 500, writeIntervalMs, writeIntervalMs])
    end.abort()
    await ended
  })

  it('runs at most once per second when `soon` is called repeatedly', async () => {
    const { clock, written, periodicWrites, end, ended } = running()
    for (let ms = 0; ms < 2_000; ms += 100) {
      await clock.advance(100)
      periodicWrites.soon()
    }
    await clock.advance(0)
    expect(written).toEqual([0, 0, 1_000, 1_000, 2_000, 2_000])
    end.abort()
    await ended
  })
})
