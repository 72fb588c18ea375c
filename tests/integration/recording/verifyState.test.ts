// @module-tag etcd

import { afterAll, beforeAll, expect, it, onTestFinished } from 'vitest'
import { compareState } from '../../../lib/collector'
import { connectMember } from '../../../lib/etcd'
import { openReader } from '../../../lib/store'
import {
  type CollectorHarness,
  clusterSettings,
  createCollectorHarness,
  testClusterName,
} from '../../support/collector/collectorHarness'
import { describeNewestEtcd } from '../../support/etcd/describeEachEtcd'
import { headRevision } from '../../support/etcd/etcdOracle'
import { type EtcdCluster, startEtcd } from '../../support/etcd/etcdServer'
import { writeSeededLoad } from '../../support/etcd/seededLoad'
import { openTables } from '../../support/history/databaseTables'
import { recordedCluster } from '../../support/history/readHistory'

/** Tests `compareState`, which compares the latest stored state with etcd and reports the first key that differs. */

describeNewestEtcd('comparing with etcd %s', (version) => {
  let etcd: EtcdCluster
  let harness: CollectorHarness
  let head: bigint
  let copies = 0

  beforeAll(async () => {
    etcd = await startEtcd({ version, members: 1 })
    harness = await createCollectorHarness(etcd)
    await writeSeededLoad(etcd.endpoints, { seed: 11, operations: 400, leases: false })
    await etcd.etcdctl('put', '/registry/secrets/shop/db', 'not stored')
    await etcd.etcdctl('put', 'zz/last', 'one')
    head = await headRevision(etcd)
    await harness.start()
    await harness.recorded(head)
    await harness.stop()
  })
  afterAll(async () => {
    await harness?.dispose()
    await etcd?.stop()
  })

  async function compare(databaseUrl: string) {
    const reader = await openReader({ databaseUrl })
    onTestFinished(() => reader.close())
    const connection = connectMember(etcd.endpoints[0] ?? '', clusterSettings(etcd.endpoints))
    onTestFinished(() => connection.close())
    const cluster = await recordedCluster(reader, testClusterName)
    return compareState(connection, reader, cluster, { epoch: 1, revision: head })
  }

  /** Returns the URL of a copy of the database in which `sql` has changed one row. */
  function alteredCopy(sql: string) {
    const copyUrl = `${harness.databaseUrl}.${++copies}`
    const original = openTables(harness.databaseUrl)
    original.run('VACUUM INTO ?', copyUrl.slice('file:'.length))
    original.close()
    const copy = openTables(copyUrl)
    try {
      expect(copy.run(sql)).toBe(1)
    } finally {
      copy.close()
    }
    return copyUrl
  }

  it('finds no difference, even after later writes to etcd', async () => {
    await etcd.etcdctl('put', 'zz/later', 'not recorded')
    const { keys, firstDifference } = await compare(harness.databaseUrl)
    expect(firstDifference).toBeNull()
    expect(keys).toBeGreaterThan(20)
  })

  it.each([
    [
      'lacks a key',
      'DELETE FROM change WHERE revision = $head',
      'zz/last',
      'the key is missing from the recorded history',
    ],
    [
      'has a renamed key',
      "UPDATE key SET key = x'7a7a7a' WHERE key = x'7a7a2f6c617374'",
      'zz/last',
      'the key is missing from',
    ],
    [
      'has a different version',
      'UPDATE change SET version = 7 WHERE revision = $head',
      'zz/last',
      'history has version 7 ',
    ],
    [
      'has a different value',
      'UPDATE change SET value_id = (SELECT min(id) FROM value) WHERE revision = $head',
      'zz/last',
      'the values differ',
    ],
    [
      'has a redacted value of a different length',
      'UPDATE change SET value_bytes = 3 WHERE fingerprint IS NOT NULL',
      '/registry/secrets/shop/db',
      'the values differ',
    ],
  ])('reports the key if the history %s', async (_, sql, key, reason) => {
    const { firstDifference } = await compare(alteredCopy(sql.replace('$head', String(head))))
    expect(Buffer.from(firstDifference?.key ?? []).toString()).toBe(key)
    expect(firstDifference?.reason).toContain(reason)
  })
})
