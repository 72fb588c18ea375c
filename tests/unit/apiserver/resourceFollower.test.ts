import { expect, it } from 'vitest'
import { apiLimits } from '@/lib/apiserver/limits'
import { ResourceFailures } from '@/lib/apiserver/resourceFailures'
import { ResourceFollower } from '@/lib/apiserver/resourceFollower'
import { FakeClock } from '../../support/fakes/fakeClock'

it.each([
  ['forbidden', 2_000, 'together'],
  ['forbidden', 60_000, 'alone'],
  ['conversion', 2_000, 'alone'],
])('after the failure %s has lasted %i ms, lists resources %s', async (reason, ageMs, expected) => {
  const [clock, stop, failures] = [new FakeClock(), new AbortController(), new ResourceFailures(() => {})]
  failures.set('pods', { reason }, clock.nowMs() - ageMs)
  const lists: string[] = []
  const list = (how: string) => async () => {
    lists.push(how)
    stop.abort()
    return null
  }
  const relists = { together: list('together'), alone: list('alone') }
  const context = { clock, failures, relists, limits: apiLimits, signal: stop.signal, random: () => 0.5 }
  const stream = { resource: { group: '', version: 'v1', plural: 'pods' }, frontier: 5n }
  const follower = new ResourceFollower(stream, { ...context, changed() {}, advanced() {} })
  follower.step = 'list'
  await follower.run()
  expect(lists).toEqual([expected])
})
