// @module-tag slow

import { createHash } from 'node:crypto'
import { inflateSync } from 'node:zlib'
import { expect, it, vi } from 'vitest'
import { systemClock } from '@/lib/core/clock'
import { workloadResources } from '@/lib/kubernetes/kinds/kinds'
import { openPurger } from '@/lib/store'
import { Checkpoint, factsVersion } from '@/lib/workloads/checkpoint'
import { createDeriver } from '@/lib/workloads/deriver'
import { readFacts } from '@/lib/workloads/readFacts'
import { seededRandom } from '../../support/generators/seededRandom'
import { openTables } from '../../support/history/databaseTables'
import { readRecordedHistory, readRecordedLists } from '../../support/history/recordedHistory'
import { recordedChanges } from '../../support/history/workloadDatabase'
import { shortOrLong } from '../../support/longRun'
import { type TestDatabase, testDatabase } from '../store/testDatabase'
import { derivedRows } from './derivedRows'
import { change, deployment, replicaSet, startMs, timeOf } from './testObjects'

const { signal } = new AbortController()

/** Enough objects for a checkpoint, all at one revision. */
const filler = (revision: number, count = 2_000, atMs = timeOf(revision)) =>
  Array.from({ length: count }, (_, ordinal) =>
    change(revision, 'replicasets', replicaSet(`idle-${ordinal}`, 'idle'), `idle-${ordinal}`, { ordinal, atMs }),
  )
const web = (revision: number) =>
  change(revision, 'deployments', deployment('web', { generation: revision, replicas: revision, ready: 1 }), 'web')

/** Starts a deriver. `decoded` lists the objects whose values it has loaded. */
function start({ cluster, writer, ownership }: TestDatabase, clock = systemClock) {
  const decoded: string[] = []
  async function* objectsAt(...input) {
    for await (const page of writer.objectsAt(...input)) {
      decoded.push(...page.filter(({ value }) => value !== null).map(({ name }) => name))
      yield page
    }
  }
  const context = { cluster, writer: { ...writer, objectsAt }, ownership: () => ownership, clock, signal, log() {} }
  return { ...createDeriver({ ...context, fingerprintKey: Buffer.alloc(32, 1) }), decoded }
}

it('derives the same rows after restarts from current, stale and corrupt checkpoints', async () => {
  const changes = recordedChanges(readRecordedHistory().filter((one) => shortOrLong(one.modRevision <= 2_000n, true)))
  const [uninterrupted, restarted] = [await testDatabase(), await testDatabase()]
  for (const one of [uninterrupted, restarted]) await one.append(filler(1, 2_000, changes[0].atMs))
  await uninterrupted.append(changes)
  await start(uninterrupted).catchUp()

  const random = seededRandom(20_270_104)
  const decoded: number[] = []
  const appendSome = () => {
    const through = changes[0].revision + BigInt(Math.floor(random() * 300))
    return restarted.append(changes.splice(0, changes.findLastIndex(({ revision }) => revision <= through) + 1))
  }
  while (changes.length > 0) {
    // The clock does not advance, so a deriver writes at most one checkpoint. Its second batch makes that one stale.
    const deriver = start(restarted, { ...systemClock, nowMs: () => startMs })
    for (let batch = 0; batch <= decoded.length % 2 && changes.length > 0; batch++) {
      await appendSome()
      await deriver.catchUp()
    }
    if (decoded.push(deriver.decoded.length) !== 3) continue
    const tables = openTables(restarted.databaseUrl)
    tables.run('UPDATE workload_checkpoint SET bytes = zeroblob(9) WHERE page = 0')
    tables.close()
  }
  expect(decoded.length).toBeGreaterThan(5)
  expect(decoded.map((count) => count > 1_000)).toEqual(decoded.map((_, restart) => restart === 3))
  expect(derivedRows(restarted.databaseUrl)).toEqual(derivedRows(uninterrupted.databaseUrl))
})

it('decodes only the objects that changed during a gap', async () => {
  const database = await testDatabase()
  const { writer, reader, cluster, ownership } = database
  await database.append([...filler(1), web(2)])
  await start(database).catchUp()
  await writer.appendResync({ cluster, epoch: 1, ownership, changes: [web(5)] })
  const gap = { kind: 'lost', fromRevision: 3n, toRevision: 9n, reason: 'compacted', atMs: timeOf(9) }
  await writer.finishResync(cluster, 1, ownership, { through: 9n, gap })
  const deriver = start(database)
  await deriver.catchUp()
  expect(deriver.decoded).toEqual(['web'])
  expect(await reader.trackedAt(cluster, 1, 9n, 'workload')).toMatchObject([{ step: { desired: 5 } }])
})

it('keeps no purged text, although a running deriver still has it in memory', async () => {
  const database = await testDatabase()
  const { writer, cluster, databaseUrl } = database
  const firstPage = () => writer.checkpointPage(cluster, 0).then((bytes) => bytes && String(inflateSync(bytes)))
  let nowMs = startMs
  const derivation = vi.fn(writer.derivation)
  const running = start({ ...database, writer: { ...writer, derivation } }, { ...systemClock, nowMs: () => nowMs })
  await database.append([change(1, 'replicasets', replicaSet('a', 'hunter2'), 'a'), ...filler(2)])
  await running.catchUp()
  expect(await firstPage()).toContain('hunter2')

  const purger = await openPurger({ databaseUrl, clock: systemClock })
  const replace = async (row) =>
    row.revision === 1n
      ? { summary: null, fingerprint: null, value: Buffer.from(JSON.stringify(replicaSet('a', 'redacted'))) }
      : null
  // The purge happens just after the deriver has looked for one.
  derivation.mockImplementationOnce(async (...query) => {
    const epochs = await writer.derivation(...query)
    await purger.purge(cluster, { replace, apply: true, by: 'test', signal }).finally(purger.close)
    return epochs
  })
  nowMs += 3_600_000
  await database.append(filler(3, 100))
  await running.catchUp()
  expect(await firstPage()).toBeNull()

  await database.append([web(4)])
  await start(database).catchUp()
  expect((await firstPage()).match(/hunter2|redacted/g)).toEqual(['redacted', 'redacted'])
})

it('ignores the pages of another epoch or of other health rules', () => {
  const row = { ...web(1), keyId: 1 }
  const written = new Checkpoint(1, 'rules', 0)
  written.factsOf(row, () => readFacts(row, null, []))
  const [{ bytes }] = written.pages()
  const readers = [new Checkpoint(1, 'rules', 0), new Checkpoint(2, 'rules', 0), new Checkpoint(1, 'other', 0)]
  for (const one of readers) one.addPage(bytes)
  expect(readers.map((one) => one.has(row))).toEqual([true, false, false])
})

it('has a new factsVersion whenever the facts of the recorded objects change', () => {
  const facts = Object.entries(readRecordedLists()).flatMap(([path, { kind, apiVersion, items }]) => {
    const resource = path.split('/').at(-1)
    const read = (item) =>
      readFacts(change(1, resource, { kind: kind.slice(0, -4), apiVersion, ...item }, ''), null, [])
    return workloadResources.has(resource) ? items.map(read) : []
  })
  expect(new Set(facts.map(({ kind }) => kind)).size).toBeGreaterThan(8)
  const digest = createHash('sha256').update(JSON.stringify(facts)).digest('hex').slice(0, 12)
  // If the digest changes, raise `factsVersion` too. An upgrade would otherwise load facts in the old form.
  expect(`${factsVersion} ${digest}`).toBe('5 65be6623cd6f')
})
