// @module-tag etcd

import { afterEach, describe, expect, it } from 'vitest'
import { compareState } from '../../../lib/collector'
import { connectMember } from '../../../lib/etcd'
import {
  type CollectorHarness,
  clusterSettings,
  createCollectorHarness,
  testClusterName,
} from '../../support/collector/collectorHarness'
import { describeNewestEtcd } from '../../support/etcd/describeEachEtcd'
import type { EtcdVersion } from '../../support/etcd/etcdBinaries'
import { headRevision } from '../../support/etcd/etcdOracle'
import { type EtcdCluster, startEtcd } from '../../support/etcd/etcdServer'
import { writeSeededLoad } from '../../support/etcd/seededLoad'
import { openTables } from '../../support/history/databaseTables'
import { recordedCluster } from '../../support/history/readHistory'

/** Tests `compareState`, which compares the latest stored state with etcd and reports the first key that differs. */

let etcd: EtcdCluster | null = null
let harness: CollectorHarness | null = null

afterEach(async () => {
  await harness?.dispose()
  await etcd?.stop()
  harness = null
  etcd = null
})

async function setUp(version: EtcdVersion) {
  etcd = await startEtcd({ version, members: 1 })
  harness = await createCollectorHarness(etcd)
  await writeSeededLoad(etcd.endpoints, { seed: 11, operations: 400, leases: false })
  await etcd.etcdctl('put', '/registry/secrets/shop/db', 'not stored')
  await etcd.etcdctl('put', 'zz/last', 'one')
  const head = await headRevision(etcd)
  await harness.start()
  await harness.recorded(head)
  await harness.stop()
  const { endpoints } = etcd
  const { databaseUrl } = harness
  const compare = async () => {
    const reader = await (harness as CollectorHarness).reader()
    const cluster = await recordedCluster(reader, testClusterName)
    const connection = connectMember(endpoints[0] ?? '', clusterSettings(endpoints))
    try {
      return await compareState(connection, reader, cluster, { epoch: 1, revision: head })
    } finally {
      connection.close()
    }
  }
  const alter = (sql: string) => {
    const tables = openTables(databaseUrl)
    try {
      return tables.run(sql)
    } finally {
      tables.close()
    }
  }
  return { etcd, compare, alter, head }
}

describeNewestEtcd('comparing with etcd %s', (version) => {
  it('finds no difference, even after later writes to etcd', async () => {
    const { etcd, compare } = await setUp(version)
    await etcd.etcdctl('put', 'zz/later', 'not recorded')
    const { keys, firstDifference } = await compare()
    expect(firstDifference).toBeNull()
    expect(keys).toBeGreaterThan(20)
  })
})

describe('comparing altered history', () => {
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
    const { compare, alter, head } = await setUp('3.5')
    expect(alter(sql.replace('$head', String(head)))).toBe(1)
    const { firstDifference } = await compare()
    expect(Buffer.from(firstDifference?.key ?? []).toString()).toBe(key)
    expect(firstDifference?.reason).toContain(reason)
  })
})
