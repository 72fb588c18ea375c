import { expect, it } from 'vitest'
import { percentilesOf, usualDuration } from '@/lib/query/workloads/rolloutSpans'

it('the median and the usual rollout duration are equal for an even number of rollouts', () => {
  const durations = [11_200, 38_400]
  expect([percentilesOf(durations).p50Ms, usualDuration(durations)]).toEqual([38_400, 38_400])
})
