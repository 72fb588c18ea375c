import { minuteMs } from '../../../lib/core/time/lengths'
import {
  installRecommendations,
  production,
  staging,
  upgradeRecommendations,
} from '../../../lib/demo/story/recommendations'
import { createCluster, type WrittenBatch } from './agedCluster'

/** An hour in which a program creates 4,000 keys, people edit seven, and Helm upgrades 14 objects in two namespaces. */

export const noisyMinutes = 60
export const noisyResults = 4_000
const settings = (workers: number) => JSON.stringify({ workers, keepDays: 7 })

/** The minute, the key, its value before the hour and its new value. Null means that the key does not exist. */
export const noisyEdits = [
  [4, '/config/production/checkout/timeout-ms', '3000', '300'],
  [11, '/config/staging/checkout/database-host', 'pg-main.internal', 'pg-replica-2.internal'],
  [19, '/jobs/results/settings.json', settings(8), settings(32)],
  [27, '/config/production/flags/new-basket', null, 'on'],
  [34, '/config/production/gateway/rate-limit', '500', '50'],
  [46, '/config/production/flags/legacy-search', 'off', null],
  [55, '/config/production/payments/provider', 'primary', 'fallback'],
] as const

/** The hour begins at `fromMs`. The cluster is set up in the two hours before it. */
export function* noisyCluster(fromMs: number): Generator<WrittenBatch> {
  const { world, clock, stepControllers, read, take } = createCluster(fromMs - 120 * minuteMs)
  const write = (key: string, value: string | null) =>
    value === null ? world.queue.remove(key) : world.queue.put(key, value)
  // The controllers run only after a release, so a schedule would be missed.
  for (const job of world.objects.list('CronJob'))
    world.objects.update(job, { manager: 'helm' }, ({ spec }) => Object.assign(spec, { suspend: true }))
  installRecommendations(world, staging, '0.10.7')
  installRecommendations(world, production, '0.10.6')
  for (const [, key, before] of noisyEdits) if (before !== null) write(key, before)
  for (; clock.atMs < fromMs - 115 * minuteMs; clock.atMs += 3_000) stepControllers()
  yield take()

  const upgrades = new Map([
    [15, () => upgradeRecommendations(world, staging, '0.10.8')],
    [40, () => upgradeRecommendations(world, production, '0.10.7')],
  ])
  const everyMs = (noisyMinutes * minuteMs) / noisyResults
  let results = 0
  for (let minute = 0; minute < noisyMinutes; minute++) {
    clock.atMs = Math.max(clock.atMs, fromMs + minute * minuteMs)
    upgrades.get(minute)?.()
    for (const [at, key, , after] of noisyEdits) if (at === minute) write(key, after)
    for (; results * everyMs < (minute + 1) * minuteMs; results++) {
      clock.atMs = Math.max(clock.atMs, fromMs + results * everyMs)
      write(`/jobs/results/${world.random.uuid()}`, '{"status":"succeeded"}')
      if (upgrades.has(minute)) stepControllers()
    }
    read()
    yield take()
  }
}
