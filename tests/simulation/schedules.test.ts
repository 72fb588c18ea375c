// @module-tag slow

import { afterAll, beforeAll, expect, it } from 'vitest'
import { shortOrLong } from '../support/longRun'
import { checkSeed } from './support/checkSeed'
import { openSharedDatabase, type SharedDatabase } from './support/runWorld'

let database: SharedDatabase
beforeAll(async () => {
  database = await openSharedDatabase()
})
afterAll(() => database.close())

/** `SIMULATION_SEED=17` runs one seed, and `17-40` runs a range. */
const [from = '0', to = from] = process.env.SIMULATION_SEED?.split('-') ?? ['0', shortOrLong('11', '999')]
const seeds = Array.from({ length: Number(to) - Number(from) + 1 }, (_, i) => Number(from) + i)

it.each(seeds)('records exactly what happened (seed %i)', async (seed) => {
  const { violations, log } = await checkSeed(database, seed)
  expect(violations, `SIMULATION_SEED=${seed}\n${log.join('\n')}`).toEqual([])
})
