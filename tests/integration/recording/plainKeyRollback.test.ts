// @module-tag etcd

import { spawnSync } from 'node:child_process'
import { writeFileSync } from 'node:fs'
import path from 'node:path'
import { Etcd3 } from 'etcd3'
import { afterAll, beforeAll, expect, it } from 'vitest'
import { exportKeys } from '@/lib/query/evidence/export'
import {
  type CollectorHarness,
  createCollectorHarness,
  testClusterName,
} from '../../support/collector/collectorHarness'
import { describeEachEtcd } from '../../support/etcd/describeEachEtcd'
import { installedEtcd } from '../../support/etcd/etcdBinaries'
import { etcdctlState, headRevision } from '../../support/etcd/etcdOracle'
import { type EtcdCluster, startEtcd } from '../../support/etcd/etcdServer'
import { until } from '../../support/until'

describeEachEtcd('plain keys on etcd %s', (version) => {
  const hasV2Api = version === '3.4' || version === '3.5'
  let etcd: EtcdCluster
  let client: Etcd3
  let harness: CollectorHarness

  beforeAll(async () => {
    etcd = await startEtcd({ version, args: hasV2Api ? ['--enable-v2'] : [] })
    client = new Etcd3({ hosts: [...etcd.endpoints] })
    harness = await createCollectorHarness(etcd)
    await harness.start()
  })
  afterAll(async () => {
    client?.close()
    await harness?.dispose()
    await etcd?.stop()
  })

  async function exported(prefix: string, at: bigint, format: string): Promise<string> {
    await harness.recorded(await headRevision(etcd))
    const scope = { reader: await harness.reader(), nowMs: Date.now(), version: 'test' }
    return (await (await exportKeys(scope, { cluster: testClusterName, prefix, at: String(at), format })).pieces.next())
      .value
  }
  function apply(command: string, text: string) {
    writeFileSync(path.join(etcd.folder, 'rollback'), text)
    const PATH = `${path.dirname(installedEtcd().get(version).etcdctl)}:${process.env.PATH}`
    const env = { PATH, ETCDCTL_ENDPOINTS: etcd.endpoints.join() }
    return spawnSync('sh', ['-c', `${command} rollback`], { cwd: etcd.folder, env, encoding: 'utf8' })
  }
  const values = async (at?: bigint) =>
    new Map([...(await etcdctlState(etcd, at ?? (await headRevision(etcd))))].map(([key, [value]]) => [key, value]))

  it('restores every byte, deletes new keys, and fails after a later change', async () => {
    const everyByte = Buffer.from(Array.from({ length: 256 }, (_, byte) => byte))
    const pairs = [
      [Buffer.concat([Buffer.from('a/'), everyByte]), everyByte],
      ['a/ (x) = "1"', '--lease=1'],
      ['a/empty', ''],
      ['a/é', "it's\n\nTXN\n$(id)\\"],
    ]
    for (const [key, value] of pairs) await client.put(key).value(value)
    const savedRevision = await headRevision(etcd)
    for (const [key] of pairs.slice(0, 3)) await client.put(key).value('changed')
    await client.delete().key('a/é')
    await client.put('a/new').value('1')

    const stale = await exported('a/', savedRevision, 'txn')
    await client.put('a/é').value('by somebody else')
    const before = await values()
    expect(apply('etcdctl txn <', stale).stdout).toMatch(/^FAILURE/)
    expect(await values()).toEqual(before)
    await client.delete().key('a/é')
    expect(apply('etcdctl txn <', await exported('a/', savedRevision, 'txn')).stdout).toMatch(/^SUCCESS/)
    expect(await values()).toEqual(await values(savedRevision))
  })

  it('splits a rollback that exceeds one transaction, and writes nothing if any key has changed', async () => {
    const fill = async (value: string) => {
      await Promise.all(Array.from({ length: 130 }, (_, at) => client.put(`b/${at}`).value(`${value}'$(id)`).exec()))
      for (const key of ['b/x', 'b/y']) await client.put(key).value(value.repeat(800_000))
    }
    await fill('1')
    const savedRevision = await headRevision(etcd)
    await fill('2')
    await expect(exported('b/', savedRevision, 'txn')).rejects.toThrow('Use the format txn-script')
    const stale = await exported('b/', savedRevision, 'txn-script')
    await client.put('b/y').value('by somebody else')
    const head = await headRevision(etcd)
    expect(apply('sh', stale)).toMatchObject({
      status: 1,
      stderr: 'A key has changed since the export. Nothing was written.\n',
    })
    expect(await headRevision(etcd)).toBe(head)
    expect(apply('sh', await exported('b/', savedRevision, 'txn-script'))).toMatchObject({
      status: 0,
      stdout: expect.stringMatching(/^Rolled back \d+ keys\. /),
    })
    expect(await client.getAll().prefix('b/').strings()).toEqual(
      await client.getAll().prefix('b/').revision(String(savedRevision)).strings(),
    )
  })

  it('lists the leased, redacted and sealed keys that it leaves out', async () => {
    await client.put('c/url').value('postgres://app:first-canary@db/app')
    await client.put('c/pem').value(`-----BEGIN PRIVATE KEY-----\n${'Ab1'.repeat(30)}\n-----END PRIVATE KEY-----\n`)
    const savedRevision = await headRevision(etcd)
    await client.put('c/pem').value('none')
    await client.put('c/url').value('postgres://app:second-canary@db/app')
    await client
      .put('c/session')
      .value('1')
      .lease((await client.leaseClient.leaseGrant({ TTL: 600 })).ID)
    const text = await exported('c/', savedRevision, 'txn')
    expect(text.match(/# left out: .*/g)).toEqual([
      '# left out: "c/pem": redacted, the earlier value is not stored in full',
      '# left out: "c/session": leased',
      '# left out: "c/url": it has a sealed credential, which needs export --unseal and the admin role',
    ])
    const before = await client.getAll().prefix('c/').strings()
    expect(apply('etcdctl txn <', text).stdout).toMatch(/^SUCCESS/)
    expect(await client.getAll().prefix('c/').strings()).toEqual(before)
  })

  if (!hasV2Api) return
  it('logs that the v2 API is in use only after a v2 request', async () => {
    const isLogged = () => harness.log.some((line) => line.includes('v2 API'))
    expect(isLogged()).toBe(false)
    await fetch(`${etcd.endpoints[0]}/v2/keys/a?value=1`, { method: 'PUT' })
    await until('the notice', isLogged)
  })
})
