// @module-tag etcd

import { spawnSync } from 'node:child_process'
import { writeFileSync } from 'node:fs'
import path from 'node:path'
import { Etcd3 } from 'etcd3'
import { afterAll, beforeAll, expect, it } from 'vitest'
import { handlers } from '@/lib/api/handlers'
import { endpoints } from '@/lib/contract'
import {
  type CollectorHarness,
  createCollectorHarness,
  testClusterName,
} from '../../support/collector/collectorHarness'
import { installedEtcd } from '../../support/etcd/etcdBinaries'
import { headRevision } from '../../support/etcd/etcdOracle'
import { type EtcdCluster, startEtcd } from '../../support/etcd/etcdServer'
import { seededRandom } from '../../support/generators/seededRandom'

const [version, { etcdctl } = {}] = [...installedEtcd()].at(-1) ?? []
let etcd: EtcdCluster
let client: Etcd3
let harness: CollectorHarness

beforeAll(async () => {
  etcd = await startEtcd({ version })
  client = new Etcd3({ hosts: [...etcd.endpoints] })
  harness = await createCollectorHarness(etcd)
  await harness.start()
})
afterAll(async () => {
  client?.close()
  await harness?.dispose()
  await etcd?.stop()
})

async function ask(name: string, query: object) {
  await harness.recorded(await headRevision(etcd))
  const scope = { reader: await harness.reader(), nowMs: Date.now(), version: 'test' }
  const input = { ...endpoints[name].query.parse(query), cluster: testClusterName }
  return endpoints[name].response.parse(await (await handlers[name]())(scope, input))
}

/** A null value deletes the key. Returns the revision. */
async function transact(writes: Record<string, string | null>): Promise<string> {
  const success = Object.entries(writes).map(([name, value]) => {
    const key = Buffer.from(name)
    return value === null ? { request_delete_range: { key } } : { request_put: { key, value: Buffer.from(value) } }
  })
  return (await client.kv.txn({ compare: [], success, failure: [] })).header.revision
}

function run({ file, commands }) {
  writeFileSync(path.join(etcd.folder, file.name), file.text)
  const env = {
    PATH: `${path.dirname(etcdctl)}:${process.env.PATH}`,
    [`ENDPOINT_OF_${testClusterName}`]: etcd.endpoints[0],
  }
  return spawnSync('sh', ['-c', commands.join('\n')], { cwd: etcd.folder, env, encoding: 'utf8' }).stdout
}

const stateOf = (prefix: string) => client.getAll().prefix(prefix).strings()

it('has one page for a transaction, and undoes all of its keys in one revision', async () => {
  const before = { '/config/gateway/db': 'old', '/config/cart/db': 'old', '/config/legacy': 'on' }
  await transact(before)
  const edits = { '/config/gateway/db': 'new', '/config/cart/db': 'new', '/config/legacy': null, '/config/pool': '5' }
  const revision = await transact(edits)
  await client.put('/config/other').value('kept')

  const page = await ask('changeOperation', { id: `${revision}.2` })
  expect(page).toMatchObject({ id: `e1-${revision}`, title: 'Transaction with 4 keys under /config/', changes: 4 })
  expect(page.items.map(({ change, diff }) => [change.key, diff.after.trim() || null])).toEqual(Object.entries(edits))
  const plan = await ask('rollback', page.undo)
  const head = await headRevision(etcd)
  expect(run(plan)).toMatch(/^SUCCESS/)
  expect(await stateOf('/config/')).toEqual({ ...before, '/config/other': 'kept' })
  expect(await headRevision(etcd)).toBe(head + 1n)
  expect(await ask('rollback', page.undo)).toMatchObject({ commands: [], unchanged: 4 })
})

it('undoes nothing if one key was changed again, before or after the preview', async () => {
  await transact({ '/a/1': 'old', '/a/2': 'old' })
  const undo = await transact({ '/a/1': 'new', '/a/2': 'new' })
  const stale = await ask('rollback', { key: '/a/1', undo })
  await client.put('/a/2').value('newer')
  expect(run(stale)).toMatch(/^FAILURE/)
  const { commands, advice } = await ask('rollback', { key: '/a/1', undo })
  expect([commands, advice]).toEqual([[], [{ kind: 'conflict', text: expect.stringContaining('/a/2') }]])
  run(await ask('rollback', { key: '/a/1', undo, only: 'true' }))
  expect(await stateOf('/a/')).toEqual({ '/a/1': 'old', '/a/2': 'newer' })
})

it('gives no command if a key cannot be restored, and restores a deleted prefix beyond the limits of etcd', async () => {
  await transact({ '/b/url': 'postgres://app:first-canary@db/app', '/b/mode': 'a' })
  const undo = await transact({ '/b/url': 'postgres://app:second-canary@db/app', '/b/mode': 'b' })
  const partial = await ask('rollback', { key: '/b/mode', undo })
  expect(partial.advice).toContainEqual({ kind: 'manual', text: expect.stringMatching(/leaves out 1 key.*\/b\/url/) })
  expect(partial.commands).toEqual([])
  expect(JSON.stringify(partial)).not.toContain('canary')

  await Promise.all(Array.from({ length: 300 }, (_, at) => client.put(`/c/${at}`).value(`${at}`).exec()))
  const before = await stateOf('/c/')
  const { header } = await client.delete().prefix('/c/')
  const page = await ask('changeOperation', { id: header.revision })
  expect(page).toMatchObject({ title: 'Deletion of 300 keys under /c/', changes: 300, nextCursor: '30' })
  expect(run(await ask('rollback', page.undo))).toContain('Rolled back 300 keys')
  expect(await stateOf('/c/')).toEqual(before)
})

it('previews what etcd then has, or reports a conflict, for seeded transactions', async () => {
  const random = seededRandom(170)
  const keys = ['a', 'b', 'c', 'd', 'e', 'f', 'g', 'h'].map((name) => `/seeded/${name}`)
  const someWrites = (share: number) =>
    Object.fromEntries(
      keys
        .filter(() => random() < share)
        .map((key) => [key, random() < 0.25 ? null : `v${Math.floor(random() * 1e6)}`]),
    )
  const seen = { undone: 0, conflicts: 0 }
  for (let round = 0; round < 30; round++) {
    const before = await stateOf('/seeded/')
    const undo = await transact(someWrites(0.45))
    const after = await stateOf('/seeded/')
    const written = keys.filter((key) => before[key] !== after[key])
    await transact(someWrites(0.12))
    const live = await stateOf('/seeded/')
    if (written.length < 2) continue
    const plan = await ask('rollback', { key: written[0], undo })
    if (written.some((key) => ![before[key], after[key]].includes(live[key]))) {
      expect([plan.commands, plan.advice.map(({ kind }) => kind)]).toEqual([[], ['conflict']])
      seen.conflicts++
      continue
    }
    expect(run(plan)).toMatch(/^SUCCESS/)
    const now = await stateOf('/seeded/')
    expect(now).toEqual({ ...live, ...Object.fromEntries(written.map((key) => [key, before[key]])) })
    expect(plan.objects.map(({ title, after }) => [title, after.trim() || undefined])).toEqual(
      keys.filter((key) => now[key] !== live[key]).map((key) => [key, now[key]]),
    )
    seen.undone++
  }
  expect(Math.min(seen.undone, seen.conflicts)).toBeGreaterThan(3)
})
