import { describe, expect, it } from 'vitest'
import { createWriteMoments, momentEveryMs } from '@/lib/collector/writeMoments'
import { FakeClock } from '../../support/fakeReaderClock'

function running() {
  const clock = new FakeClock()
  const startMs = clock.nowMs()
  const written: number[] = []
  const write = async () => void written.push(clock.nowMs() - startMs)
  const moments = createWriteMoments(clock, [write, write])
  const end = new AbortController()
  return { clock, written, moments, end, ended: moments.run(end.signal) }
}

describe('periodic writes', () => {
  it('runs all writers together every two seconds', async () => {
    const { clock, written, end, ended } = running()
    await clock.advance(2 * momentEveryMs)
    expect(written).toEqual([0, 0, momentEveryMs, momentEveryMs, 2 * momentEveryMs, 2 * momentEveryMs])
    end.abort()
    await ended
  })

  it('runs immediately on `now`, and restarts the interval', async () => {
    const { clock, written, moments, end, ended } = running()
    await clock.advance(500)
    moments.now()
    await clock.advance(momentEveryMs)
    expect(written).toEqual([0, 0, 500, 500, 500 + momentEveryMs, 500 + momentEveryMs])
    end.abort()
    await ended
  })

  it('runs at most once per second on `soon`', async () => {
    const { clock, written, moments, end, ended } = running()
    for (let ms = 0; ms < 2_000; ms += 100) {
      await clock.advance(100)
      moments.soon()
    }
    await clock.advance(0)
    expect(written).toEqual([0, 0, 1_000, 1_000, 2_000, 2_000])
    end.abort()
    await ended
  })
})
