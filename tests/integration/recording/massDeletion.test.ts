// @module-tag etcd

import { Etcd3 } from 'etcd3'
import { expect, it, onTestFinished } from 'vitest'
import { createCollectorHarness, testClusterName } from '../../support/collector/collectorHarness'
import { etcdBinary } from '../../support/etcd/etcdBinaries'
import { headRevision } from '../../support/etcd/etcdOracle'
import { startEtcd } from '../../support/etcd/etcdServer'
import { analyzedQueries } from '../../support/history/analyzedQueries'
import { followAdvice } from '../../support/product/followAdvice'

it('reports the deletion of all keys but not the end of a lease, and its commands bring the keys back', async () => {
  const etcd = await startEtcd({ version: '3.5' })
  const client = new Etcd3({ hosts: [...etcd.endpoints] })
  const harness = await createCollectorHarness(etcd)
  onTestFinished(async () => {
    client.close()
    await harness.dispose()
    await etcd.stop()
  })
  async function putMany(prefix: string, count: number, lease?: string) {
    for (let first = 0; first < count; first += 100) {
      const success = Array.from({ length: 100 }, (_, at) => ({
        request_put: {
          key: Buffer.from(`${prefix}${first + at}`),
          value: Buffer.from(`{"uri":"/${first + at}"}`),
          lease,
        },
      }))
      await client.kv.txn({ success })
    }
  }
  async function incidents() {
    await harness.recorded(await headRevision(etcd))
    const scope = { reader: await harness.reader(), nowMs: Date.now(), version: '' }
    return (await analyzedQueries(harness).incidents(scope, { cluster: testClusterName, from: '-1h', to: 'now' })).items
  }
  // The history from before the first connection has a deletion too, at an unknown time.
  await putMany('/old/', 3_000)
  await etcd.etcdctl('del', '--prefix', '/old/')
  await putMany("/gateway's routes/", 3_000)
  await harness.start()
  await harness.recorded(await headRevision(etcd))
  const { ID } = await client.leaseClient.leaseGrant({ TTL: 600 })
  await putMany('/sessions/', 4_000, ID)
  await harness.recorded(await headRevision(etcd))
  await client.leaseClient.leaseRevoke({ ID })
  const isDeletion = ({ causes }) => causes[0].kind === 'mass-deletion'
  expect((await incidents()).filter(isDeletion)).toEqual([])

  const before = await etcd.etcdctl('get', '--prefix', '/')
  expect((await etcd.etcdctl('del', '--prefix', '/')).trim()).toBe('3000')
  const [incident, ...others] = (await incidents()).filter(isDeletion)
  expect(others).toEqual([])
  expect(incident).toMatchObject({
    severity: 'critical',
    to: null,
    title: "Deletion of 3,000 keys under /gateway's routes/",
  })
  expect(incident.causes[0].summary).toMatch(
    /^One request deleted 3,000 keys under .* at [\d :-]+ UTC\. Before that, 3,000/,
  )

  const env = { DATABASE_URL: harness.databaseUrl, ETCDCTL_ENDPOINTS: etcd.endpoints.join() }
  const results = followAdvice(incident.causes[0].nextStep, [(await etcdBinary('3.5')).etcdctl], env)
  expect(results).toMatchObject([{ status: 0 }, { status: 0 }])
  expect(await etcd.etcdctl('get', '--prefix', '/')).toBe(before)
})
