// @module-tag slow

import { afterAll, beforeAll, expect, it } from 'vitest'
import { checkWorld } from './support/checkSeed'
import { openSharedDatabase, runWorld, type SharedDatabase, type WorldPlan } from './support/runWorld'
import { runSchedule, type Schedule } from './support/schedule'

let database: SharedDatabase
beforeAll(async () => {
  database = await openSharedDatabase()
})
afterAll(() => database.close())

interface Regression {
  /** What the recorder did wrong in this scenario. */
  readonly fault: string
  readonly seed: number
  readonly plan?: WorldPlan
  readonly faults: Schedule['faults']
}

/** Bugs that random seeds have found, each with the scenario that reproduces it. */
const regressions: readonly Regression[] = [
  {
    fault: 'nothing was recorded as a read-only user if Status required the root role',
    seed: 2_000_000,
    plan: { user: 'reader', version: '3.5.30' },
    faults: ['cutConnections'],
  },
  {
    fault: 'nothing was recorded behind a gRPC proxy',
    seed: 2_000_005,
    plan: { isProxy: true },
    faults: ['compactedWhileAway'],
  },
  {
    fault: 'a restore with the same cluster ID was mistaken for the recorded history',
    seed: 2_000_012,
    faults: ['restoredAsItself'],
  },
  {
    fault: 'members that had not been polled yet were shown as down',
    seed: 2_000_002,
    plan: { configured: ['m1'] },
    faults: ['recorderRestarted'],
  },
  {
    fault: 'a clock that was briefly ahead shifted the times of later changes',
    seed: 2_000_003,
    faults: ['wrongClock'],
  },
  {
    fault: 'a key that one transaction deleted and put again stopped the recording',
    seed: 2_000_004,
    faults: ['deletedAndPutAgain'],
  },
]

it.each(regressions)('does not regress: $fault', async ({ seed, plan = {}, faults }) => {
  const world = await runWorld(database, seed, plan, (played) => runSchedule(played, faults))
  const { violations, log } = await checkWorld(database, world)
  expect(violations, log.join('\n')).toEqual([])
})
