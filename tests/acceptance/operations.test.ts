// @module-tag etcd-3-4
// @module-tag etcd-3-5

import { expect, it } from 'vitest'
import { isLongRun } from '../support/longRun'
import { Driver } from './operations/driver'
import { randomSchedule, shortSchedule } from './operations/operations'
import { score } from './operations/score'

const { ACCEPTANCE_OPERATIONS = 200, ACCEPTANCE_SEED = 1, ACCEPTANCE_MEMBERS = 3 } = process.env
const seed = Number(ACCEPTANCE_SEED)
const schedule = isLongRun ? randomSchedule(Number(ACCEPTANCE_OPERATIONS), seed) : shortSchedule

it(
  `reports health, alerts and leader changes correctly through ${schedule.length} operations (seed ${seed})`,
  async () => {
    const driver = await Driver.start('3.4', Number(ACCEPTANCE_MEMBERS), seed)
    for (const operation of schedule) await driver.run(operation)
    const { failures, accuracy, wrong } = await score(driver)
    expect(failures).toEqual([])
    if (isLongRun) return expect(accuracy).toBeGreaterThanOrEqual(0.95)
    // The short run has too few leader changes for a percentage. It allows no wrong classification, except that one
    // change may be `unknown`, which can happen after a stall.
    expect(wrong.filter(({ change }) => change?.classification !== 'unknown')).toEqual([])
    expect(wrong.length).toBeLessThanOrEqual(1)
  },
  300_000 + schedule.length * 30_000,
)
