// @module-tag slow

import { expect, it } from 'vitest'
import { recordSession } from '@/lib/collector/recording/recorder'
import { RenewalTracker } from '@/lib/collector/recording/renewalTracker'
import { systemClock as clock } from '@/lib/core/clock'
import { WatchHold, type WatchItem } from '@/lib/etcd'
import { ItemQueue } from '@/lib/etcd/watch/itemQueue'
import { leaseKey, leaseValue, writeOf } from '../support/fakes/fakeWrites'
import { seededRandom } from '../support/generators/seededRandom'
import { installVirtualTime } from './support/virtualTime'

/** Records busy periods, periods of renewals, bursts of large values and lost connections, for half a minute. */
async function record(seed: number, hold: WatchHold | undefined) {
  const random = seededRandom(seed)
  const time = installVirtualTime({ startMs: 1_000_000, random })
  const queue = new ItemQueue<WatchItem>({ bytes: 1e9, count: 1e9 }, () => {}, hold)
  const commits: { atMs: number; timesMs: [bigint, number][] }[] = []
  const lagsMs: number[] = []
  const passedOnMs = new Set<number>()
  async function* session() {
    for await (const item of queue.drain()) {
      passedOnMs.add(performance.now())
      yield item
    }
  }
  async function append(_target, { events, timing }) {
    commits.push({ atMs: clock.nowMs(), timesMs: [...timing.revisionTimes] })
    await clock.sleep(7)
    return { changes: events.length, lastAtMs: null, hasTimestamps: false }
  }
  async function produce() {
    let revision = 1n
    const write = (key: string, value: Buffer) =>
      queue.push(writeOf(++revision, key, value, clock.nowMs()), key.length + value.length, 1)
    for (let period = 0; period < 40; period++) {
      const kind = random()
      for (let at = 0; at < 40; at++) {
        await clock.sleep(random() * 40)
        if (kind < 0.3 || random() < 0.2) write(leaseKey, leaseValue())
        else write('/registry/pods/shop/web', Buffer.alloc(kind < 0.45 ? 200_000 : 100))
      }
      if (kind > 0.9) queue.push({ kind: 'connection', state: 'lost', endpoint: 'a', error: null }, 0, 1)
    }
    queue.end()
  }
  const recording = recordSession(
    session,
    new AbortController().signal,
    { epoch: 1, revision: 1n, lastAtMs: null },
    {
      changeWriter: { append },
      cluster: { id: 1, name: 'test' },
      ownership: () => ({}),
      nowMs: clock.nowMs,
      onDurable: ({ lagMs }) => lagsMs.push(lagMs),
      onConnection() {},
      commitIntervalMs: 500,
      renewals: { tracker: new RenewalTracker([]), clock, canWait: true },
      hold,
    },
  )
  await time.run(Promise.all([recording, produce()]), 120_000).finally(time.end)
  return { commits, lagsMs, wakeUps: passedOnMs.size }
}

it.each([1, 2, 3, 4, 5])('commits the same changes at the same times, with fewer wake-ups (seed %i)', async (seed) => {
  const [plain, held] = [await record(seed, undefined), await record(seed, new WatchHold())]
  expect(held.commits).toEqual(plain.commits)
  expect(held.lagsMs).toEqual(plain.lagsMs)
  expect(held.commits.flatMap(({ timesMs }) => timesMs)).toHaveLength(1_600)
  expect(held.wakeUps).toBeLessThan(0.75 * plain.wakeUps)
})
