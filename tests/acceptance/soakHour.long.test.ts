// @module-tag etcd

import { writeFile } from 'node:fs/promises'
import path from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { expect, it, onTestFinished } from 'vitest'
import { quantile } from '../bench/measure'
import { startEtcd } from '../support/etcd/etcdServer'
import { report } from '../support/longRun'
import { startProduct } from '../support/product/product'
import { compareHistory } from './soak/compareHistory'
import { Driver } from './soak/driver'
import { cli, type Reading, takeReading, untilStored } from './soak/observer'

const minutes = Number(process.env.ETCDSCOPE_TEST_SOAK_MINUTES ?? 60)
const changesPerSecond = 30
const readingCount = 60

it(`records ${minutes} minutes of writes on the real clock`, { timeout: (minutes + 30) * 60_000 }, async (test) => {
  test.skip(process.platform !== 'linux', 'Memory and file descriptors are read from /proc.')
  const etcd = await startEtcd({ version: '3.5', members: 3 })
  onTestFinished(() => etcd.stop())
  const env = { ETCDSCOPE_CONFIG: path.join(etcd.folder, 'etcdscope.yaml') }
  await writeFile(env.ETCDSCOPE_CONFIG, JSON.stringify({ clusters: [{ name: 'soak', endpoints: etcd.endpoints }] }))
  const product = await startProduct(env)
  onTestFinished(() => product.dispose())
  // The workload runs faster than real time. It starts in the past, so that no object has a future timestamp.
  const workloadMs = Date.now() - minutes * 3_600_000
  const driver = new Driver({ hosts: [...etcd.endpoints] }, { seed: 1, workloadMs, nowMs: Date.now })
  onTestFinished(() => driver.client.close())
  while (driver.log.length < 1_000) await driver.step()
  // The writer's caches of values and pages are bounded, but the workload alone would take hours to fill them.
  await driver.writeRandom(2_500, 32 * 1024)
  await untilStored(product, driver.revision)
  const collector = await product.collectorPid()

  const readings: Reading[] = []
  const [startedMs, initialChanges] = [performance.now(), driver.log.length]
  const elapsedMs = () => performance.now() - startedMs
  while (readings.length < readingCount) {
    const { revision } = driver
    while (elapsedMs() < ((readings.length + 1) * minutes * 60_000) / readingCount) {
      if (driver.log.length - initialChanges < (elapsedMs() / 1_000) * changesPerSecond) await driver.step()
      else await sleep(100)
    }
    await untilStored(product, revision)
    if (readings.length % 5 === 4) await driver.compact(revision)
    const reading = await takeReading(product)
    readings.push(reading)
    report(`${driver.log.length} changes, ${Math.round(reading.memoryMiB)} MiB, ${reading.descriptors} descriptors`)
  }
  await untilStored(product, driver.revision)

  const { epochs, wrong, missing } = await compareHistory(product.databaseUrl, driver.log)
  expect.soft({ epochs, wrong, missing }).toEqual({ epochs: 1, wrong: [], missing: [] })
  report(await cli({ ...env, DATABASE_URL: product.databaseUrl }, 'verify'))
  expect.soft(await product.collectorPid(), product.output.join('\n')).toBe(collector)
  // The windows of rules and incidents fill during the first third of the run.
  for (const name of ['memoryMiB', 'descriptors'] as const) {
    const values = readings.map((reading) => reading[name])
    const [early, late] = [quantile(values.slice(20, 30), 0.5), quantile(values.slice(-10), 0.5)]
    report(`${name}: ${Math.round(early)}, then ${Math.round(late)}`)
    expect.soft(late, name).toBeLessThan(early * 1.15)
  }
})
