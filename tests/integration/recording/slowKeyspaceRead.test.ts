// @module-tag etcd

import { expect, it, onTestFinished } from 'vitest'
import { createCollectorHarness, testClusterName } from '../../support/collector/collectorHarness'
import { headRevision } from '../../support/etcd/etcdOracle'
import { etcdWithClient } from '../../support/etcd/etcdWithClient'
import { incompressible } from '../../support/generators/incompressible'
import { recordedCluster, recordedState } from '../../support/history/readHistory'
import { startSlowLink } from '../../support/network/slowLink'
import { until } from '../../support/until'

const [keys, valueBytes] = [400, 50_000]
/** etcd compacts each time that the link has carried this much, which is less than a third of the keyspace. */
const windowBytes = 6_000_000
const keyOf = (at: number) => `/app/${String(at).padStart(3, '0')}`

it('ends a first read and a resync that each outlast several compactions', async () => {
  const { etcd, client } = await etcdWithClient()
  const link = await startSlowLink(Number(new URL(etcd.endpoints[0]).port), 3_000_000)
  onTestFinished(link.stop)
  const collector = await createCollectorHarness({ endpoints: [`http://127.0.0.1:${link.port}`] })
  onTestFinished(collector.dispose)
  const recorded = async () => recordedCluster(await collector.reader(), testClusterName)
  let before = 0n

  let round = 0
  /** Changes and deletes keys that were already read, and others that were not. */
  async function editAndCompact(): Promise<void> {
    round++
    for (const at of [round, keys - round]) await client.put(keyOf(at)).value(`edit ${round}`)
    for (const at of [20 + round, keys - 20 - round]) await client.delete().key(keyOf(at))
    await client.put(`${keyOf(round)}/new`).value('new')
    await etcd.etcdctl('compact', String(await headRevision(etcd)))
  }

  for (const read of ['first read', 'resync']) {
    for (let at = 0; at < keys; at++) await client.put(keyOf(at)).value(incompressible(`${read} ${at}`, valueBytes))
    await editAndCompact()
    const [firstRound, startBytes] = [round, link.bytesDown]
    await collector.start({ metricsIntervalMs: 60_000 })
    await until(`the ${read} to end`, async () => {
      expect(link.bytesDown - startBytes).toBeLessThan(2 * keys * valueBytes)
      if (link.bytesDown - startBytes > (round - firstRound + 1) * windowBytes) await editAndCompact()
      const cluster = await (await collector.reader()).cluster(testClusterName)
      return (cluster?.epochs[0]?.storedRevision ?? 0n) > before
    })
    expect(round - firstRound).toBeGreaterThanOrEqual(2)

    const head = await headRevision(etcd)
    await collector.recorded(head)
    await collector.stop()
    before = head
    const names = await client.getAll().keys()
    const kvs = await Promise.all(names.map(async (name) => (await client.get(name).exec()).kvs[0]))
    const expected = kvs.map(({ key, value, mod_revision }) => [
      key.toString('base64'),
      [value.toString('base64'), BigInt(mod_revision)],
    ])
    const cluster = await recorded()
    expect(cluster.epochs).toHaveLength(1)
    expect(await recordedState(await collector.reader(), cluster, 1, head)).toEqual(new Map(expected))
  }
}, 300_000)
