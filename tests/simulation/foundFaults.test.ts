import { afterAll, beforeAll, expect, it } from 'vitest'
import { judge } from './support/judgeSeed'
import { openShelf, runWorld, type Shelf, type WorldPlan } from './support/runWorld'
import { playSchedule, type Schedule } from './support/schedule'

let shelf: Shelf
beforeAll(async () => {
  shelf = await openShelf()
})
afterAll(() => shelf.close())

interface Found {
  /** What the recorder did wrong in this scenario. */
  readonly fault: string
  readonly seed: number
  readonly plan?: WorldPlan
  readonly troubles: Schedule['troubles']
}

/** Bugs that random seeds have found, each with the scenario that reproduces it. */
const found: readonly Found[] = [
  {
    fault: 'nothing was recorded for a reader where only root may call Status',
    seed: 2_000_000,
    plan: { user: 'reader', version: '3.5.30' },
    troubles: ['cutConnections'],
  },
  {
    fault: 'nothing was recorded behind a gRPC proxy',
    seed: 2_000_005,
    plan: { isProxy: true },
    troubles: ['compactedWhileAway'],
  },
  {
    fault: 'a restore with the same cluster ID was mistaken for the recorded history',
    seed: 2_000_012,
    troubles: ['restoredAsItself'],
  },
  {
    fault: 'members that had not been polled yet were shown as down',
    seed: 2_000_002,
    plan: { configured: ['m1'] },
    troubles: ['recorderRestarted'],
  },
  {
    fault: 'a clock that was briefly ahead shifted the times of later changes',
    seed: 2_000_003,
    troubles: ['wrongClock'],
  },
  {
    fault: 'a key that one transaction deleted and put again stopped the recording',
    seed: 2_000_004,
    troubles: ['deletedAndPutAgain'],
  },
]

it.each(found)('does not regress: $fault', async ({ seed, plan = {}, troubles }) => {
  const world = await runWorld(shelf, seed, plan, (played) => playSchedule(played, troubles))
  const { faults, log } = await judge(shelf, world)
  expect(faults, log.join('\n')).toEqual([])
})
