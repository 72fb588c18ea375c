// @module-tag etcd

import { open, rm, writeFile } from 'node:fs/promises'
import path from 'node:path'
import { Etcd3 } from 'etcd3'
import { expect, it, onTestFinished } from 'vitest'
import { createCollectorHarness, testClusterName } from '../../support/collector/collectorHarness'
import { etcdBinary } from '../../support/etcd/etcdBinaries'
import { headRevision } from '../../support/etcd/etcdOracle'
import { startEtcd } from '../../support/etcd/etcdServer'
import { restoreCopy } from '../../support/etcd/restoreCopy'
import { seededRandom } from '../../support/generators/seededRandom'
import { shortOrLong } from '../../support/longRun'
import { runCli } from '../../support/product/runCli'

/** Copies a member's database in pieces while etcd writes to it, as tar does, and compares each verdict with a restore. */

const keyCount = 60

it('finds no copy good that lost a key, and no whole copy bad', async () => {
  const etcd = await startEtcd({ version: '3.5', args: ['--backend-batch-limit=1'] })
  const collector = await createCollectorHarness(etcd)
  const client = new Etcd3({ hosts: [...etcd.endpoints] })
  onTestFinished(async () => {
    client.close()
    await collector.dispose()
    await etcd.stop()
  })
  await collector.start()
  const random = seededRandom(83)
  const below = (limit: number) => Math.floor(random() * limit)
  /** What the cluster had at each revision, according to its responses. */
  const states = new Map<number, string>()
  const values = new Map<string, string>()
  async function write(key = `app/${String(below(keyCount)).padStart(2, '0')}`) {
    const value = String(below(1e9)).padEnd(300 + below(600), '.')
    const { header } = await client.put(key).value(value)
    states.set(Number(header.revision), JSON.stringify([...values.set(key, value)].sort()))
  }
  async function compact() {
    const revision = await headRevision(etcd)
    await collector.recorded(revision)
    await etcd.etcdctl('compaction', '--physical', String(revision))
  }
  for (let key = 0; key < keyCount; key++) await write(`app/${String(key).padStart(2, '0')}`)

  const file = path.join(etcd.folder, 'copy.db')
  const verdictOf = async (...flags: string[]) =>
    JSON.parse(
      (await runCli(['check-backup', file, '--json', ...flags], { env: { DATABASE_URL: collector.databaseUrl } })).out,
    ).verdict
  const results: { kind: 'whole' | 'torn' | 'refused'; withHistory: string; alone: string }[] = []
  for (let round = 0; round < shortOrLong(20, 150); round++) {
    for (let count = below(40); count > 0; count--) await write()
    // A compaction frees pages, which later writes reuse while the copy still refers to them.
    if (round % 2 === 0) await compact()
    const database = await open(path.join(etcd.members[0].dataDir, 'member/snap/db'))
    const { size } = await database.stat()
    const copy = Buffer.alloc(size)
    // The copy pauses once, usually right after the meta pages, as a reader does that waits for a slow disk.
    const pauseAt = 4096 * (random() < 0.7 ? 2 : 2 + below(size / 4096 - 2))
    await database.read(copy, 0, pauseAt, 0)
    for (let count = round % 4 === 0 ? 0 : 1 + below(12); count > 0; count--) await write()
    await database.read(copy, pauseAt, size - pauseAt, pauseAt)
    await database.close()
    await writeFile(file, copy)
    await collector.recorded(await headRevision(etcd))

    const restored = await restoreCopy(await etcdBinary('3.5'), file, path.join(etcd.folder, 'restored'))
    const isWhole = restored !== null && states.get(restored.revision) === JSON.stringify(restored.entries)
    const kind = restored === null ? 'refused' : isWhole ? 'whole' : 'torn'
    results.push({ kind, withHistory: await verdictOf('--cluster', testClusterName), alone: await verdictOf() })
    await rm(path.join(etcd.folder, 'restored'), { recursive: true, force: true })
  }

  const [whole, lost] = [results.filter(({ kind }) => kind === 'whole'), results.filter(({ kind }) => kind !== 'whole')]
  const missed = lost.filter(({ alone }) => alone === 'good').length
  const torn = lost.filter(({ kind }) => kind === 'torn').length
  console.info(
    `${whole.length} whole copies, ${torn} that lost keys, ${lost.length - torn} that etcd refuses. Without a history, ${missed} were missed.`,
  )
  expect(Math.min(whole.length, lost.length)).toBeGreaterThan(0)
  expect(lost.filter(({ withHistory }) => withHistory === 'good')).toEqual([])
  expect(whole.filter(({ withHistory, alone }) => withHistory === 'bad' || alone === 'bad')).toEqual([])
})
