// @module-tag etcd

import { describe, expect, it, onTestFinished } from 'vitest'
import { createCollectorHarness, testClusterName } from '../../support/collector/collectorHarness'
import { type EtcdCluster, startEtcd } from '../../support/etcd/etcdServer'
import { runCli } from '../../support/product/runCli'
import { precondition } from '../../support/setup'
import { untilValue } from '../../support/until'

/** Points one name at a second real cluster, and back at the first. */

/** etcd derives its ID from these, so clusters that were started with its defaults all have the same one. */
const peer = 'http://127.0.0.1:1'
const sameId = [`--initial-advertise-peer-urls=${peer}`, `--initial-cluster=m1=${peer}`, '--initial-cluster-token=same']

const headerOf = async (etcd: EtcdCluster) => JSON.parse(await etcd.etcdctl('get', 'x', '-w', 'json')).header

async function twoClusters(args: string[]) {
  const [a, b] = await Promise.all([0, 1].map(() => startEtcd({ version: '3.5', members: 1, args })))
  const harness = await createCollectorHarness(a)
  onTestFinished(() => harness.dispose().finally(() => Promise.all([a.stop(), b.stop()])))
  const ids = await Promise.all([a, b].map(async (one) => (await headerOf(one)).cluster_id))
  precondition((ids[0] === ids[1]) === (args === sameId), 'The flags decide whether the IDs are equal.')
  const cli = (...line: string[]) => runCli(line, { env: { DATABASE_URL: harness.databaseUrl } })
  const exported = async () =>
    (await cli('export-changes', '--all', '--format=ndjson')).out.trimEnd().split('\n').map(JSON.parse)
  async function record(etcd: EtcdCluster, epoch: number, overrides = {}) {
    await harness.stop()
    await harness.start({ endpoints: etcd.endpoints, ...overrides })
    await caughtUp(etcd, epoch)
  }
  async function caughtUp(etcd: EtcdCluster, epoch: number) {
    const [reader, revision] = [await harness.reader(), BigInt((await headerOf(etcd)).revision)]
    await untilValue(
      `epoch ${epoch} to be live`,
      () => reader.cluster(testClusterName),
      (row) =>
        row?.epochs.length === epoch &&
        row.epochs.at(-1).storedRevision === revision &&
        row.snapshot?.document.lastSeen?.some((seen) => seen.epoch === epoch),
    )
  }
  await record(a, 1)
  await a.etcdctl('put', '/a/kept', '1')
  await a.etcdctl('put', '/a/edited', '1')
  await a.etcdctl('put', '/a/edited', '2')
  await a.etcdctl('put', '/a/deleted', '1')
  await caughtUp(a, 1)
  await b.etcdctl('put', '/b/own', '1')
  return { a, b, harness, cli, exported, record, caughtUp }
}

const scope = (...include: string[]) => ({ scope: { include, exclude: [], namespaces: [], excludeNamespaces: [] } })
const changesIn = (lines) => lines.filter(({ type }) => type === 'change')
const named = (lines) => changesIn(lines).map(({ epoch, revision, op, key }) => `${epoch} ${revision} ${op} ${key}`)
const firstEpoch = ['1 2 create /a/kept', '1 3 create /a/edited', '1 4 update /a/edited', '1 5 create /a/deleted']

describe.each([
  ['another ID', []],
  ['the same ID', sameId],
])('with a second cluster that has %s', (_, args) => {
  it('connects it under the same name only with a confirmation', async () => {
    const { a, b, cli, harness } = await twoClusters(args)
    const connect = (etcd: EtcdCluster, ...flags: string[]) =>
      cli('connect', '--no-serve', `--name=${testClusterName}`, `--endpoints=${etcd.endpoints[0]}`, ...flags)
    await harness.stop()
    await a.etcdctl('put', '/a/edited', '3')
    await a.etcdctl('compact', '6')
    expect(await connect(a)).toMatchObject({ code: 0 })
    expect(await connect(b)).toMatchObject({ code: 2, err: expect.stringContaining('add --other-cluster') })
    expect(await connect(b, '--name=own')).toMatchObject({ code: 0 })
    expect(await connect(b, '--other-cluster')).toMatchObject({ code: 0 })
  })

  it('records nothing twice after each return, and records what happened meanwhile', async () => {
    const { a, b, cli, exported, harness, record } = await twoClusters(args)
    const before = changesIn(await exported())
    await harness.stop()
    const awayMs = Date.now()
    await a.etcdctl('put', '/a/edited', '3')
    await a.etcdctl('del', '/a/deleted')
    const writtenMs = Date.now()
    await record(b, 2)
    await record(a, 3)
    await b.etcdctl('put', '/b/own', '2')
    await record(b, 4)
    await record(a, 5)

    const lines = await exported()
    const later = ['2 2 create /b/own', '3 6 update /a/edited', '3 7 delete /a/deleted', '4 3 update /b/own']
    expect(named(lines)).toEqual([...firstEpoch, ...later])
    expect(changesIn(lines).slice(0, 4)).toEqual(before)
    const { from, to } = changesIn(lines)[5].writtenBetween
    expect([Date.parse(from) <= awayMs, Date.parse(to) >= writtenMs]).toEqual([true, true])
    expect((await cli('get', '/a/kept')).out).toMatch(/^1\n?$/)
    const versions = JSON.parse((await cli('history', '/a/kept', '-o', 'json')).out)
    expect.soft(versions.items).toMatchObject([{ epoch: 1, at: before[0].at }])
    expect.soft(lines[0].gaps).toEqual([])
    expect.soft((await cli('export-changes', '--all', '--format=csv')).out).toContain('Gaps: 0.')
    expect(await cli('verify')).toMatchObject({ code: 0, out: expect.stringContaining(', 0 gaps') })
  })

  it('has a gap for what was compacted meanwhile, and still repeats nothing', async () => {
    const { a, b, cli, exported, harness, record } = await twoClusters(args)
    await harness.stop()
    const awayMs = Date.now()
    await a.etcdctl('del', '/a/deleted')
    await a.etcdctl('put', '/a/edited', '3')
    await a.etcdctl('put', '/a/edited', '4')
    await a.etcdctl('compact', '8')
    await record(b, 2)
    await record(a, 3)
    const lines = await exported()
    expect(named(lines)).toEqual([...firstEpoch, '2 2 create /b/own', expect.stringMatching(/^3 8 \w+ \/a\/edited$/)])
    expect(lines[0].gaps).toMatchObject([{ epoch: 3, toRevision: '8' }])
    expect(Date.parse(changesIn(lines).at(-1).writtenBetween.from)).toBeLessThanOrEqual(awayMs)
    expect(await cli('verify')).toMatchObject({ code: 0, out: expect.stringContaining(', 1 gap\n') })
  })
})

it('lists a version again only if the other cluster had its own in between', async () => {
  const { a, b, cli, record } = await twoClusters([])
  await b.etcdctl('put', '/a/kept', 'other')
  await record(b, 2)
  await record(a, 3)
  await a.etcdctl('put', '/a/edited', '3')
  await record(a, 3)
  async function versionsOf(key: string, limit: number) {
    const { items, nextCursor } = JSON.parse((await cli('history', key, `--limit=${limit}`, '-o', 'json')).out)
    return [...items.map(({ epoch, revision }) => `${epoch} ${revision}`), ...(nextCursor === null ? [] : ['more'])]
  }
  expect(await versionsOf('/a/edited', 1)).toEqual(['3 6', 'more'])
  expect(await versionsOf('/a/edited', 2)).toEqual(['3 6', '1 4', 'more'])
  expect(await versionsOf('/a/edited', 3)).toEqual(['3 6', '1 4', '1 3'])
  expect(await versionsOf('/a/kept', 3)).toEqual(['3 2', '2 3', '1 2'])
})

it('records all of a third cluster that has the ID and the keys of the first', async () => {
  const { b, exported, record } = await twoClusters(sameId)
  const third = await startEtcd({ version: '3.5', members: 1, args: sameId })
  onTestFinished(third.stop)
  for (const key of ['kept', 'edited', 'edited', 'deleted']) await third.etcdctl('put', `/a/${key}`, '9')
  await record(b, 2)
  await record(third, 3)
  const again = firstEpoch.map((line) => line.replace('1', '3'))
  expect(named(await exported())).toEqual([...firstEpoch, '2 2 create /b/own', ...again])
})

it('lists only the added keys after a change of scope', async () => {
  const { a, exported, record } = await twoClusters([])
  await record(a, 2, scope('/a/'))
  await a.etcdctl('put', '/c/outside', '1')
  await a.etcdctl('put', '/a/inside', '1')
  await record(a, 2, scope('/a/'))
  await record(a, 3, scope('/a/', '/c/'))
  expect(named(await exported())).toEqual([...firstEpoch, '2 7 create /a/inside', '3 6 create /c/outside'])
})

it('lists no write again when a key returns to the scope', async () => {
  const { a, exported, record } = await twoClusters([])
  const before = changesIn(await exported())
  await record(a, 2, scope('/a/kept'))
  await a.etcdctl('put', '/a/deleted', '2')
  await a.etcdctl('put', '/a/kept', '2')
  await record(a, 2, scope('/a/kept'))
  await record(a, 3)
  const lines = await exported()
  expect(named(lines)).toEqual([...firstEpoch, '2 7 update /a/kept', expect.stringMatching(/^3 6 \w+ \/a\/deleted$/)])
  expect(changesIn(lines).slice(0, 4)).toEqual(before)
})

it('hides nothing of a cluster with the same ID if the scope changes with the connection', async () => {
  const { b, exported, harness } = await twoClusters(sameId)
  for (const key of ['edited', 'edited', 'deleted']) await b.etcdctl('put', `/a/${key}`, '9')
  await harness.stop()
  await harness.start({ endpoints: b.endpoints, ...scope('/a/') })
  const again = firstEpoch.slice(1).map((line) => line.replace('1', '3'))
  await expect.poll(async () => named(await exported())).toEqual([...firstEpoch, ...again])
})

it('asks about a cluster with the same ID that is further ahead and compacted', async () => {
  const { a, b, cli, harness } = await twoClusters(sameId)
  const connect = (etcd: EtcdCluster) =>
    cli('connect', '--no-serve', `--name=${testClusterName}`, `--endpoints=${etcd.endpoints[0]}`)
  for (const key of [1, 2, 3, 4]) await a.etcdctl('put', `/a/job/${key}`, '1')
  await harness.stop()
  await harness.start({ endpoints: a.endpoints })
  await expect.poll(async () => (await cli('get', '/a/job/4')).code).toBe(0)
  await harness.stop()
  for (let value = 0; value < 10; value++) await b.etcdctl('put', '/b/own', String(value))
  await b.etcdctl('compact', '12')
  expect(await connect(b)).toMatchObject({ code: 2, err: expect.stringContaining('add --other-cluster') })
  // The recorded cluster has lost its newest keys too, but still has the older ones.
  await a.etcdctl('del', '--prefix', '/a/job/')
  await a.etcdctl('put', '/a/kept', '2')
  await a.etcdctl('compact', '11')
  expect(await connect(a)).toMatchObject({ code: 0 })
})

it('answers rightly or with a caveat about a key that was deleted in a compacted absence', async () => {
  const { a, b, cli, harness, record } = await twoClusters([])
  await harness.stop()
  const awayMs = Date.now()
  await a.etcdctl('del', '/a/deleted')
  const deletedMs = Date.now()
  await a.etcdctl('put', '/a/edited', '3')
  await a.etcdctl('put', '/a/edited', '4')
  await a.etcdctl('compact', '8')
  await record(b, 2)
  await record(a, 3)
  const warning = expect.stringContaining('can be missing')
  const during = [`--from=${new Date(awayMs).toISOString()}`, `--to=${new Date(deletedMs).toISOString()}`]
  expect.soft(await cli('get', '/a/deleted')).toMatchObject({ out: '' })
  expect.soft(await cli('history', '/a/deleted')).toMatchObject({ err: warning })
  expect.soft(await cli('changes', '--op=delete')).toMatchObject({ err: warning })
  expect.soft(await cli('changes', ...during)).toMatchObject({ err: warning })
  expect.soft(await cli('get', '/a/deleted', '--at=5')).toMatchObject({ code: 0, out: expect.stringMatching(/^1/) })
  expect.soft(await cli('get', '/a/edited', '--at=3')).toMatchObject({ code: 0, out: expect.stringMatching(/^1/) })
  expect.soft(await cli('get', '/a/edited', '--at=7')).toMatchObject({ out: '', err: expect.stringContaining('gap') })
  expect.soft(await cli('get', '/a/deleted', `--at=${new Date(deletedMs).toISOString()}`)).toMatchObject({ out: '' })
  const undo = expect.stringContaining('put -- "/a/deleted" "1"\nput -- "/a/edited" "2"\n\n')
  expect.soft(await cli('export', '/a/', '--at=5', '--format=txn')).toMatchObject({ code: 0, out: undo })
  expect.soft(await cli('compare', '--from=5')).toMatchObject({ out: expect.stringContaining('/a/deleted') })
})
