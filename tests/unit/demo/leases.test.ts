import { expect, it } from 'vitest'
import { keepLease } from '@/lib/demo/leases'
import { FakeClock } from '../../support/fakes/fakeClock'

it('revokes overdue leases, including those of an earlier run, even if etcd never expires them', async () => {
  const clock = new FakeClock()
  const shutdown = new AbortController()
  const alive = new Set(['earlier'])
  let granted = 0
  const calls = {
    async grant() {
      const id = `lease-${granted++}`
      alive.add(id)
      return id
    },
    async revoke(id: string) {
      alive.delete(id)
    },
    granted: async () => [...alive],
  }
  const lease = keepLease({ calls, ttlSeconds: 600, renewMs: 60_000, clock, signal: shutdown.signal })
  await clock.advance(590_000)
  expect(alive).toContain('earlier')
  await clock.advance(24 * 3_600_000)
  expect(alive).toContain(lease.current())
  expect(alive).not.toContain('earlier')
  expect(alive.size).toBeLessThanOrEqual(11)
  shutdown.abort()
})
