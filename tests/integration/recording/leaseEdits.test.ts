// @module-tag etcd

import { spawnSync } from 'node:child_process'
import { writeFileSync } from 'node:fs'
import path from 'node:path'
import { Etcd3 } from 'etcd3'
import { afterAll, beforeAll, describe, expect, it } from 'vitest'
import { systemClock } from '@/lib/core/clock'
import { messageSummaryOf } from '@/lib/history/changes/messageSummaryOf'
import { summary } from '@/lib/query/summary/summary'
import { openWriter } from '@/lib/store'
import {
  type CollectorHarness,
  createCollectorHarness,
  testClusterName,
} from '../../support/collector/collectorHarness'
import { installedEtcd } from '../../support/etcd/etcdBinaries'
import { headRevision } from '../../support/etcd/etcdOracle'
import { type EtcdCluster, startEtcd } from '../../support/etcd/etcdServer'
import { allRoutine, prune } from '../../support/history/prunedHistory'
import { runCli } from '../../support/product/runCli'
import { until } from '../../support/until'

let etcd: EtcdCluster
let client: Etcd3
let harness: CollectorHarness

const [low, high] = ['{"percent":25}', '{"percent":50}']
const added = 'lease added, so the key will expire'
const removed = 'lease removed, so the key is permanent'

const grant = async (TTL = 600) => (await client.leaseClient.leaseGrant({ TTL })).ID
const revoke = (ID: string) => client.leaseClient.leaseRevoke({ ID })
const put = async (key: string, value: string, lease = '0') =>
  (await client.put(key).value(value).lease(lease).exec()).header.revision

/** The value and the lease of a key, according to etcd. */
async function live(key: string) {
  const [found] = (await client.get(key).exec()).kvs
  return found === undefined ? null : [String(found.value), found.lease]
}

async function cli(...args: string[]) {
  await harness.recorded(await headRevision(etcd))
  return runCli(args, { env: { DATABASE_URL: harness.databaseUrl } })
}
const jsonLines = ({ out }) => out.split('\n').flatMap((line) => (line === '' ? [] : JSON.parse(line)))
const edits = async (key: string) =>
  jsonLines(await cli('changes', '--json', '--limit', '1000')).filter((change) => change.key.startsWith(key))

function run(command: string, name: string, text: string) {
  writeFileSync(path.join(etcd.folder, name), text)
  const env = { PATH: `${path.dirname(installedEtcd().get('3.5').etcdctl)}:${process.env.PATH}` }
  const { status, stdout, stderr } = spawnSync('sh', ['-c', command], { cwd: etcd.folder, env, encoding: 'utf8' })
  expect(status, `${command}: ${stderr}`).toBe(0)
  return stdout
}

/** Runs the commands that `rollback` prints. */
async function rollBack(...args: string[]) {
  const reader = await harness.reader()
  // A command names an endpoint only once the collector has connected to it.
  await until('a connection', async () => (await reader.cluster(testClusterName)).snapshot?.document.state === 'live')
  const { code, out, err } = await cli('rollback', ...args, '--json')
  expect(out, err).not.toBe('')
  const { file, commands, advice } = JSON.parse(out)
  for (const command of commands) expect(run(command, file.name, file.text)).toMatch(/^SUCCESS/)
  return { code, commands, advice: advice.map(({ text }) => text).join(' ') }
}

beforeAll(async () => {
  etcd = await startEtcd({ version: '3.5' })
  client = new Etcd3({ hosts: [...etcd.endpoints] })
  await put('/found/key', low)
  await put('/found/session', 'a', await grant())
  await put('/found/session', 'b', await grant())
  await etcd.etcdctl('compaction', await put('tick', '1'))
  harness = await createCollectorHarness(etcd)
  await harness.start()
  await harness.recorded(await headRevision(etcd))
})
afterAll(async () => {
  client?.close()
  await harness?.dispose()
  await etcd?.stop()
})

const ways = {
  'is watched': async (write) => write(),
  'is read after a restart': async (write) => {
    await harness.stop()
    await write()
    await harness.start()
  },
  'is found after a gap': async (write) => {
    await harness.stop()
    await write()
    await put('tick', '2')
    await etcd.etcdctl('compaction', await put('tick', '3'))
    await harness.start()
  },
}

describe.each(Object.entries(ways).map(([name, way], at) => [name, way, at]))('a write that %s', (_, way, at) => {
  it.each([
    ['another value', high, '; percent 25 → 50'],
    ['the same value', low, ''],
  ])('is an edit if it adds or removes a lease with %s', async (_, value, ofValue) => {
    const [gains, loses] = ['gains', 'loses'].map((name) => `/features-${at}-${ofValue.length}/${name}`)
    const lease = await grant()
    await put(gains, low)
    await harness.recorded(BigInt(await put(loses, low, lease)))
    let revision: string
    await way(async () => {
      revision = await put(gains, value, lease)
      await put(loses, value)
    })
    expect((await edits(gains)).at(-1)).toMatchObject({ revision, significance: 'spec', summary: added + ofValue })
    expect((await edits(loses)).at(-1)).toMatchObject({ significance: 'spec', summary: removed + ofValue })
    const hex = BigInt(lease).toString(16).padStart(16, '0')
    expect(await etcd.etcdctl('lease', 'list')).toContain(hex)
    expect(await cli('diff', gains)).toMatchObject({ code: 1, out: expect.stringContaining(`Lease ${hex} was added`) })
    expect(JSON.parse((await cli('diff', loses, '--json')).out).lease).toEqual({ before: lease, after: null })
    const exported = jsonLines(await cli('export-changes', '--format', 'ndjson'))
    expect(exported.findLast(({ key }) => key === gains)).toMatchObject({ lease: { before: null, after: lease } })

    await rollBack(gains, '--undo', revision)
    expect(await live(gains)).toEqual([low, '0'])
    expect((await cli('rollback', loses, '--dry-run')).out).not.toContain('etcdctl')
    await revoke(lease)
    expect([await live(gains), await live(loses)]).toEqual([
      [low, '0'],
      [value, '0'],
    ])
  })
})

it('restores the last permanent version after the lease has expired, and after retention', async () => {
  const key = '/features/checkout'
  await put(key, '{"percent":10}')
  await harness.recorded(BigInt(await put(key, low)))
  const lease = await grant()
  const gained = await put(key, high, lease)
  for (let percent = 51; percent < 80; percent++) await put(key, `{"percent":${percent}}`, lease)
  await put(key, high, await grant(5))
  await until('the lease to expire', async () => (await live(key)) === null)
  await harness.recorded(BigInt(await put('tick', '4')))

  await harness.stop()
  const writer = await openWriter({ databaseUrl: harness.databaseUrl, clock: systemClock })
  const reader = await harness.reader()
  const cluster = await reader.cluster(testClusterName)
  await prune({ writer, cluster, ownership: await writer.acquire(cluster, 'test', 1, Date.now()) }, allRoutine)
  await writer.close()
  await harness.start()

  const rows = await reader.changes(cluster, { key: Buffer.from(key) }, { order: 'asc', limit: 100, after: null })
  expect(rows.length).toBeLessThan(10)
  expect(await messageSummaryOf(reader, cluster, rows[2])).toBe(`${added}; percent 25 → 50`)
  expect(JSON.parse((await cli('diff', key, '--to', gained, '--json')).out).lease.after).toBe(lease)
  const { items } = await summary(
    { reader, nowMs: Date.now(), version: 'test', silenced: async () => new Set() },
    { from: String(rows[2].atMs), to: 'now', limit: 200 },
  )
  expect(items.map(({ title }) => title).join()).toContain(key)
  await rollBack(key)
  expect(await live(key)).toEqual([low, '0'])
})

it('restores a version that the first read found, and takes no found key for an edit of its lease', async () => {
  const lease = await grant()
  await put('/found/key', high, lease)
  await revoke(lease)
  await rollBack('/found/key')
  expect(await live('/found/key')).toEqual([low, '0'])
  expect(jsonLines(await cli('changes', '/found/session', '--json'))).toMatchObject([
    { summary: expect.not.stringContaining('lease added') },
  ])
})

it('reports a conflict instead of overwriting a later permanent value, or removing a later lease', async () => {
  const key = '/conflict/key'
  await put(key, '1')
  const edited = await put(key, '2')
  const gained = await put(key, '2', await grant())
  expect(await rollBack(key, '--undo', edited)).toMatchObject({ code: 4, commands: [] })
  await put(key, '3')
  expect(await rollBack(key, '--undo', gained)).toMatchObject({ code: 4, commands: [] })
  expect(await live(key)).toEqual(['3', '0'])
})

it('reports a conflict instead of taking over the key that another client has created since', async () => {
  const key = '/conflict/lock'
  await put(key, 'free')
  const [first, second] = [await grant(), await grant()]
  const gained = await put(key, 'ada', first)
  await revoke(first)
  await put(key, 'ben', second)
  expect(await rollBack(key, '--undo', gained)).toMatchObject({ code: 4, commands: [] })
  expect(await live(key)).toEqual(['ben', second])
  await revoke(second)
  await rollBack(key, '--undo', gained)
  expect(await live(key)).toEqual(['free', '0'])
})

it('never writes a leased version back, and names the permanent one before it', async () => {
  const [lease, other] = [await grant(), await grant()]
  const permanent = await put('/never/setting', 'a')
  await put('/never/setting', 'b', lease)
  await put('/never/reused', 'deleted on purpose')
  await client.delete().key('/never/reused')
  await put('/never/reused', 'session', lease)
  const at = await put('/never/session', 'open', lease)
  await revoke(lease)
  await put('/never/later', 'open', other)
  const before = await headRevision(etcd)

  expect(await rollBack('/never/setting', '--at', at)).toMatchObject({
    commands: [],
    advice: expect.stringContaining(`revision ${permanent}`),
  })
  for (const key of ['/never/session', '/never/reused', '/never/later'])
    expect((await rollBack(key)).commands, key).toEqual([])
  const script = await cli('export', '/never/', '--at', at, '--format', 'txn-script')
  expect(run(`sh script --endpoints=${etcd.endpoints[0]}`, 'script', script.out)).toContain('0 keys. Left out 4')
  expect(await headRevision(etcd)).toBe(before)
})

it('compares and restores a prefix whose keys differ only in their lease', async () => {
  const keys = Array.from({ length: 40 }, (_, at) => `/hosts/${at}`)
  for (const key of keys) await put(key, 'db:5432')
  const at = String(await headRevision(etcd))
  const lease = await grant()
  for (const key of keys) await put(key, 'db:5432', lease)
  expect((await edits('/hosts/')).filter(({ summary }) => summary === added)).toHaveLength(keys.length)
  const compared = await cli('compare', '/hosts/', '--from', at)
  expect([compared.code, compared.out.split(added).length - 1]).toEqual([1, keys.length])

  const { out } = await cli('export', '/hosts/', '--at', at, '--format', 'txn')
  expect(run(`etcdctl --endpoints=${etcd.endpoints[0]} txn < file`, 'file', out)).toMatch(/^SUCCESS/)
  await revoke(lease)
  expect(Object.keys(await client.getAll().prefix('/hosts/').strings())).toHaveLength(keys.length)
})

it('stays quiet about sessions that move to another lease, busy locks, and a key that keeps switching', async () => {
  const leases = [await grant(), await grant()]
  for (let round = 0; round < 250; round++) {
    await put('/quiet/moves/web', '10.0.0.1:80', leases[round % 2])
    await put('/quiet/switches/lock', 'held', round % 2 === 0 ? '0' : leases[0])
    await client.lock('/quiet/locks/order').do(() => {})
  }
  expect((await edits('/quiet/moves/')).map(({ op }) => op)).toEqual(['create'])
  expect((await edits('/quiet/locks/')).filter(({ significance }) => significance === 'spec')).toEqual([])
  const switches = await edits('/quiet/switches/')
  expect(switches.at(-1).summary).toContain('further changes count as heartbeats')
  expect(switches).toHaveLength(21)
})
