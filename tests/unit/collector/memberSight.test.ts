import { expect, it } from 'vitest'
import { Confirmations } from '@/lib/collector/confirmations'
import { createFreshnessEvidence } from '@/lib/collector/freshnessEvidence'
import { MemberSight } from '@/lib/collector/memberSight'
import { HeadTimeline } from '@/lib/collector/recording/headTimeline'
import { RenewalTracker } from '@/lib/collector/recording/renewalTracker'
import { WriteSilence } from '@/lib/collector/recording/writeSilence'
import { FakeClock } from '../../support/fakes/fakeClock'

const missing = { members: ['m1'], cause: 'Permission denied (403)' }
const unknown = { healthy: false, observed: false }
const down = { healthy: false, observed: true }

/** Checks every second of the period, and returns the last answer. By default, the cluster serves requests. */
function run(sight: MemberSight, fromSecond: number, toSecond: number, fields = {}) {
  const timesMs = Array.from({ length: toSecond - fromSecond + 1 }, (_, index) => (fromSecond + index) * 1_000)
  return timesMs
    .map((nowMs) => sight.check({ nowMs, missing, members: [unknown], reachedMs: nowMs, servedMs: nowMs, ...fields }))
    .at(-1)
}

it('reports lost members across a restart, until they are back or no longer configured', () => {
  const { lostSight } = run(new MemberSight(undefined, 0), 0, 30)
  expect(lostSight).toEqual(missing)
  const next = new MemberSight(lostSight, 40_000)
  const starting = { reachedMs: null, missing: { ...missing, cause: 'Not scraped yet' } }
  expect(run(next, 40, 45, starting).lostSight).toEqual(missing)
  expect(run(next, 46, 46, { missing: null }).lostSight).toBeUndefined()
})

it('reports nothing for a laptop that loses its network, sleeps and reconnects', () => {
  const sight = new MemberSight(undefined, 0)
  expect(run(sight, 0, 60, { reachedMs: 0, servedMs: 0 })).toEqual({})
  expect(run(sight, 30_000, 30_010).lostSight).toBeUndefined()
  expect(run(sight, 30_011, 30_600, { reachedMs: null })).toEqual({})
  expect(run(sight, 30_601, 30_610).lostSight).toBeUndefined()
})

it('takes only a recent request after the last failure as proof of a quorum', () => {
  const sight = new MemberSight(undefined, 0)
  expect(run(sight, 0, 10).servedAt).toBe('1970-01-01T00:00:10.000Z')
  expect(run(sight, 11, 12, { members: [down] }).servedAt).toBeUndefined()
  expect(run(sight, 13, 20, { members: [down] }).servedAt).toBe('1970-01-01T00:00:20.000Z')
  expect(run(sight, 21, 45, { members: [down], servedMs: 20_000 }).servedAt).toBeUndefined()
})

it.each([
  ['all members', false, missing],
  ['no member that is merely behind a load balancer', true, undefined],
])('reports %s of a direct connection whose watch still delivers', (_, isAnyPolled, expected) => {
  const clock = new FakeClock()
  const polled = { name: 'm2', healthy: true, observed: true }
  const view = { members: [polled], error: missing.cause }
  const freshness = createFreshnessEvidence({
    clock,
    confirmations: new Confirmations(clock.nowMs, () => 30_000),
    heads: new HeadTimeline(clock),
    renewals: new RenewalTracker([]),
    commitIntervalMs: 500,
    silence: new WriteSilence([]),
    sight: new MemberSight(undefined, clock.nowMs()),
    status: { view: () => ({ state: 'live', sinceMs: 0, headRevision: 1n, storedRevision: 1n }) },
    members: { view: () => view, headRevision: () => 1n, polledMs: clock.nowMs, scrapedMs: () => null },
  })
  freshness.toStored()
  view.members = [{ name: 'm1', ...unknown }, ...(isAnyPolled ? [polled] : [])]
  for (let second = 0; second < 60; second++) {
    clock.skipTime(1_000)
    freshness.noteChange(clock.nowMs())
    freshness.toStored()
  }
  const { lostSight, servedAt } = freshness.toStored()
  expect([lostSight, Date.parse(servedAt)]).toEqual([expected, clock.nowMs()])
})
