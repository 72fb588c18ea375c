import { expect, it } from 'vitest'
import { percentilesOf, usualDuration } from '@/lib/query/workloads/rolloutSpans'

it('reports the same duration as the median and as the usual one for an even number of rollouts', () => {
  const durations = [11_200, 38_400]
  expect([percentilesOf(durations).p50Ms, usualDuration(durations)]).toEqual([38_400, 38_400])
})
