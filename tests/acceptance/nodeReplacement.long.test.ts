// @module-tag etcd-3-5

import { setTimeout as sleep } from 'node:timers/promises'
import { expect, it } from 'vitest'
import { Driver } from './operations/driver'
import { moveLeader, replaceOldest, restartProduct } from './operations/operations'
import { score } from './operations/score'

/** Long enough for a removed member's last samples to leave the 5-minute rule windows. */
const aftermathMs = 6 * 60_000

it(
  'follows a replacement of every node and certificate without operator action or a firing alert',
  async () => {
    const driver = await Driver.start('3.5', 3, 1)
    const { cluster, observer } = driver
    await cluster.rotateCa()
    for (let i = 0; i < 3; i++) await driver.run(replaceOldest)
    // Planned leader changes must not count as leader churn. If they did, these four would fire the churn alert.
    for (let i = 0; i < 4; i++) await driver.run(moveLeader)
    await sleep(aftermathMs)
    // Every configured endpoint is gone, so after a restart the product must use the members that it remembered.
    await driver.run(restartProduct)

    expect((await score(driver)).failures).toEqual([])
    expect((await observer.members()).map(({ name }) => name)).toEqual(['m4', 'm5', 'm6'])
    expect(observer.pages()).toEqual([])
  },
  420_000 + aftermathMs,
)
