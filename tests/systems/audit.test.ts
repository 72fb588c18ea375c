// @module-tag etcd
// @module-tag kubernetes
// @module-tag helm

import { chmodSync, readdirSync, statSync } from 'node:fs'
import { expect, it, vi } from 'vitest'
import { isLongRun, report, shortOrLong } from '../support/longRun'
import { until } from '../support/until'
import { clusters, startAuditedCluster } from './audit/auditedCluster'
import { Driver } from './audit/driver'
import { missingFrom, parseExport, score } from './audit/score'

const { ACCEPTANCE_SEED = '1', ACCEPTANCE_AUDIT_LEVEL = 'Metadata' } = process.env
const writes = shortOrLong(150, 2_000)
/** The shares of wrong and of unattributed writes. The short run has too few writes to measure 1 %. */
const [maxWrong, maxUnattributed] = shortOrLong([0.05, 0.1], [0.01, 0.01])

it(`attributes ${writes} writes through both sources (seed ${ACCEPTANCE_SEED})`, { timeout: 1_200_000 }, async () => {
  const cluster = await startAuditedCluster(ACCEPTANCE_AUDIT_LEVEL)
  const { api, product, file, plane } = cluster
  const read = async (route: string) => JSON.parse(await api(route))
  const caughtUp = async () => {
    const { metadata } = JSON.parse(await plane.kubectl(['create', 'namespace', `mark-${Date.now()}`, '-o', 'json']))
    await until('both histories to be current', async () => {
      const states = await Promise.all(clusters.map((name) => read(`clusters/${name}`)))
      return states.every(
        ({ state, storedRevision }) => state === 'live' && Number(storedRevision) >= Number(metadata.resourceVersion),
      )
    })
    return metadata.resourceVersion
  }
  const fromRevision = await caughtUp()
  chmodSync(file('audit.log'), 0o640)

  const driver = new Driver(cluster, Number(ACCEPTANCE_SEED))
  await driver.start()
  const installations = [() => driver.addDefinition(), () => driver.runHelm()]
  const outages = [
    async () => {
      const pid = await until('the collector', () => product.collectorPid())
      process.kill(pid, 'SIGSTOP')
      await driver.write(20).finally(() => process.kill(pid, 'SIGCONT'))
    },
    async () => {
      await product.stop()
      await driver.write(20)
      await product.start()
      // The API server restarts next and forgets its history. Writes that were not read by then would be lost.
      await caughtUp()
    },
    cluster.restartApiserver,
  ]
  const steps = shortOrLong(installations, [installations, outages, installations, outages].flat())
  for (const [index, disturb] of steps.entries()) {
    await driver.write((writes - driver.truth.size) / (steps.length - index + 1))
    await disturb()
  }
  await driver.write(writes - driver.truth.size)
  const toRevision = await caughtUp()

  const query = new URLSearchParams({ format: 'ndjson', fromRevision, toRevision })
  const histories = () =>
    Promise.all(clusters.map(async (name) => parseExport(await api(`clusters/${name}/changes/export?${query}`))))
  // For about 90 s, the API server retries the audit batches that it could not deliver while etcdscope was down.
  const isComplete = async () => (await histories()).every((history) => score(history, driver).counts.unknown === 0)
  // A few changes may stay without an author. The assertions below limit their number.
  await vi.waitUntil(isComplete, { timeout: 120_000, interval: 1_000 }).catch(() => undefined)
  const [etcd, apiserver] = await histories()

  for (const [name, history] of Object.entries({ etcd, apiserver })) {
    const { counts, wrong, uncontended, unattributed } = score(history, driver)
    report(`${name}: ${JSON.stringify({ ...counts, wrong, uncontended, unattributed, gaps: history.gaps }, null, 1)}`)
    expect.soft(wrong.exact, name).toEqual([])
    expect.soft(wrong.likely.length + wrong.oneOf.length, name).toBeLessThan(counts.likely * maxWrong)
    expect.soft(uncontended, name).toBeGreaterThan(writes / shortOrLong(4, 2))
    expect.soft(unattributed.length / uncontended, name).toBeLessThanOrEqual(maxUnattributed)
  }
  expect([missingFrom(etcd, apiserver), missingFrom(apiserver, etcd), etcd.gaps]).toEqual([[], [], []])
  expect((await read('clusters/etcd/clients')).webhook.rejected).toEqual([])
  expect(await api('clusters/etcd/changes/export?preset=rbac&from=-7d')).toContain(
    'grants ClusterRole view to User eve',
  )
  expect(await api('clusters/etcd/changes/export?preset=secrets')).not.toMatch(/c4n4ry|YzRuNHJ5/)
  if (!isLongRun) return
  // The manual states that the log's read permission survives a rotation.
  expect(readdirSync(plane.etcd.folder).some((name) => name.endsWith('.log.gz'))).toBe(true)
  expect(statSync(file('audit.log')).mode & 0o777).toBe(0o640)
})
