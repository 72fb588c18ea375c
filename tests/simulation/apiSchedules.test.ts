// @module-tag slow

import { afterAll, beforeAll, expect, it } from 'vitest'
import { shortOrLong } from '../support/longRun'
import { runApiSchedule } from './support/api/apiSchedule'
import { openApiWorlds } from './support/api/apiWorld'

let worlds: Awaited<ReturnType<typeof openApiWorlds>>
beforeAll(async () => {
  worlds = await openApiWorlds()
})
afterAll(() => worlds.close())

/** `SIMULATION_SEED=17` runs one seed, and `17-40` runs a range. */
const [from = '0', to = from] = process.env.SIMULATION_SEED?.split('-') ?? ['0', shortOrLong('11', '999')]
const seeds = Array.from({ length: Number(to) - Number(from) + 1 }, (_, i) => Number(from) + i)
/** In seed 527, a restart repeats a first list, which once stored the objects as created twice. */
const regressions = process.env.SIMULATION_SEED ? [] : [527]

it.each([...new Set([...seeds, ...regressions])])(
  'records every resource of an API server, or its gap (seed %i)',
  async (seed) => {
    const { result, log } = await worlds.run(seed, runApiSchedule)
    expect(result, `SIMULATION_SEED=${seed}\n${log.join('\n')}`).toEqual([])
  },
)
