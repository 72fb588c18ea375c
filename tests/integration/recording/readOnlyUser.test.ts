// @module-tag etcd

import { readFileSync } from 'node:fs'
import { afterAll, beforeAll, expect, it } from 'vitest'
import { type ClusterSnapshot, clusterSnapshot } from '@/lib/contract'
import {
  type CollectorHarness,
  createCollectorHarness,
  testClusterName,
} from '../../support/collector/collectorHarness'
import { describeEachEtcd } from '../../support/etcd/describeEachEtcd'
import { etcdctlState, headRevision } from '../../support/etcd/etcdOracle'
import { type EtcdCluster, startEtcd } from '../../support/etcd/etcdServer'
import { recordedCluster, recordedState } from '../../support/history/readHistory'
import { until } from '../../support/until'

/** A user with the role from the README, which can only read keys. The tested etcd 3.5 restricts Status to root. */

const auth = { user: 'reader', password: 'sesame-of-keys' }
let etcd: EtcdCluster
let harness: CollectorHarness

describeEachEtcd('the read-only role on etcd %s', (version) => {
  beforeAll(async () => {
    etcd = await startEtcd({ version, auth: { password: 'root' } })
    await etcd.etcdctl('role', 'add', 'reads')
    await etcd.etcdctl('role', 'grant-permission', 'reads', 'read', '', '--from-key')
    await etcd.etcdctl('user', 'add', `${auth.user}:${auth.password}`)
    await etcd.etcdctl('user', 'grant-role', auth.user, 'reads')
    harness = await createCollectorHarness(etcd)
    await harness.start({ auth })
  })

  afterAll(async () => {
    await harness?.dispose()
    await etcd?.stop()
  })

  async function waitForSnapshot(
    what: string,
    matches: (snapshot: ClusterSnapshot) => boolean,
  ): Promise<ClusterSnapshot> {
    const reader = await harness.reader()
    return until(`${what} (${harness.log.slice(-3).join('; ')})`, async () => {
      const row = await reader.cluster(testClusterName)
      const parsed = clusterSnapshot.safeParse(row?.snapshot?.document)
      return parsed.success && matches(parsed.data) ? parsed.data : null
    })
  }

  it('reports an empty keyspace as live, without gaps or lag', async () => {
    await waitForSnapshot(
      'a live state at revision 1 without lag',
      (now) => now.state === 'live' && now.storedRevision === '1' && now.lagMs === 0,
    )
    expect((await recordedCluster(await harness.reader(), testClusterName)).gaps).toEqual([])
  })

  it('records every write', async () => {
    for (let i = 0; i < 5; i++) await etcd.etcdctl('put', `app/${i % 3}`, String(i))
    await etcd.etcdctl('del', 'app/0')
    const head = await headRevision(etcd)
    await harness.recorded(head)
    const reader = await harness.reader()
    const cluster = await recordedCluster(reader, testClusterName)
    expect(await recordedState(reader, cluster, 1, head)).toEqual(await etcdctlState(etcd, head))
    await waitForSnapshot('a live state without lag', (now) => now.state === 'live' && now.lagMs === 0)
  })

  it('keeps the password out of the database and the log', async () => {
    const files = ['', '-wal'].map((suffix) => readFileSync(`${harness.databaseUrl.slice('file:'.length)}${suffix}`))
    expect(files.some((file) => file.includes('app/1'))).toBe(true)
    expect(files.some((file) => file.includes(auth.password))).toBe(false)
    expect(harness.log.join('\n')).not.toContain(auth.password)
  })

  it('cannot write', async () => {
    const asReader = `--user=${auth.user}:${auth.password}`
    const attempts = [
      ['put', 'app/1', 'x'],
      ['del', 'app/1'],
      ['user', 'list'],
    ]
    // etcd 3.4, and 3.6 before 3.6.9, let every user compact.
    if (!/^3\.(4\.|6\.[0-8]$)/.test(etcd.version)) attempts.push(['compaction', '2'])
    for (const attempt of attempts) {
      await expect(etcd.etcdctl(...attempt, asReader), attempt.join(' ')).rejects.toThrow(/permission denied/)
    }
  })
})
