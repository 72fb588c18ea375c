// @module-tag etcd

import { execFile } from 'node:child_process'
import { createHash } from 'node:crypto'
import { mkdir, readdir, readFile, rm, writeFile } from 'node:fs/promises'
import path from 'node:path'
import { promisify } from 'node:util'
import { gunzipSync } from 'node:zlib'
import { Etcd3 } from 'etcd3'
import { afterAll, beforeAll, expect, it, onTestFinished, vi } from 'vitest'
import { withSnapshot } from '../../../lib/archive/snapshot/readSnapshot'
import type { KeyEvent } from '../../../lib/etcd'
import { describeEachEtcd } from '../../support/etcd/describeEachEtcd'
import { etcdBinary } from '../../support/etcd/etcdBinaries'
import { etcdctlEvents, headRevision } from '../../support/etcd/etcdOracle'
import { type EtcdCluster, startEtcd } from '../../support/etcd/etcdServer'
import { writeSeededLoad } from '../../support/etcd/seededLoad'
import { bytesOf, seededRandom } from '../../support/generators/seededRandom'
import { shortOrLong } from '../../support/longRun'
import { runCli } from '../../support/product/runCli'

/** Compares the snapshot reader with etcd's own programs, on intact and on damaged files. */

const run = promisify(execFile)
const options = { env: {}, signal: new AbortController().signal, log() {} }
const base64 = (bytes: Uint8Array) => Buffer.from(bytes).toString('base64')
const fieldsOf = (one: KeyEvent) =>
  [base64(one.key), base64(one.value), one.createRevision, one.modRevision, one.version, one.leaseId].join()

const contentOf = (file: string) =>
  withSnapshot(file, options, async ({ revision, keyspace, read }) => ({
    revision,
    keys: [...keyspace.keys()].sort().map((id) => fieldsOf(read(keyspace.get(id)))),
  }))

async function servedBy(etcd: EtcdCluster) {
  const output = await etcd.etcdctl('get', '', '--prefix', '-w', 'json')
  const { header, kvs = [] } = JSON.parse(output.replace(/"lease":(\d+)/g, '"lease":"$1"'))
  return {
    revision: BigInt(header.revision),
    keys: kvs.map((kv) =>
      [kv.key, kv.value ?? '', kv.create_revision, kv.mod_revision, kv.version, kv.lease ?? 0].join(),
    ),
  }
}

const check = async (file: string) => {
  const { code, out } = await runCli(['check-backup', file, '--json'])
  return { code, ...JSON.parse(out) }
}

describeEachEtcd('reading snapshots of etcd %s', (version) => {
  let etcd: EtcdCluster
  let snapshot: string
  let compacted: bigint
  const at = (name: string) => path.join(etcd.folder, name)

  async function succeeds(...args: string[]) {
    const { etcdutl } = await etcdBinary(version)
    await rm(at('restored'), { recursive: true, force: true })
    // A damaged file can make bbolt loop or allocate without end.
    const limits = { env: { ETCDCTL_API: '3' }, timeout: 120_000, killSignal: 'SIGKILL' } as const
    return run('sh', ['-c', 'ulimit -d 1000000; exec "$@"', '-', etcdutl, 'snapshot', ...args], limits).then(
      () => true,
      () => false,
    )
  }
  const restores = (file: string, ...flags: string[]) =>
    succeeds('restore', file, `--data-dir=${at('restored')}`, ...flags)

  beforeAll(async () => {
    etcd = await startEtcd({ version })
    await writeSeededLoad(etcd.endpoints, { seed: 1, operations: 300, leases: false })
    compacted = await headRevision(etcd)
    await etcd.etcdctl('compaction', '--physical', String(compacted))
    await writeSeededLoad(etcd.endpoints, { seed: 2, operations: 300, leases: false })
    const lease = /lease (\w+)/.exec(await etcd.etcdctl('lease', 'grant', '3600'))?.[1]
    await etcd.etcdctl('put', `--lease=${lease}`, 'leased', 'value')
    const client = new Etcd3({ hosts: [...etcd.endpoints] })
    await client.put('several/pages').value(bytesOf(seededRandom(3), 30_000))
    client.close()
    snapshot = at('snapshot.db')
    await etcd.etcdctl('snapshot', 'save', snapshot)
  })
  afterAll(() => etcd?.stop())

  it('reads the keys and changes that etcd serves after it has restored the file', async () => {
    await etcd.restoreSnapshot(snapshot)
    const served = await servedBy(etcd)
    expect(served.keys.length).toBeGreaterThan(50)
    expect(await contentOf(snapshot)).toEqual(served)
    const watched = await etcdctlEvents(etcd, (await etcdBinary(version)).etcdctl, compacted + 1n, served.revision)
    const read = await withSnapshot(snapshot, options, async ({ events, ...facts }) => {
      expect(facts).toMatchObject({ compactRevision: compacted, leases: 1, alarms: [] })
      expect(etcd.version.startsWith(`${facts.version}.`)).toBe(true)
      return [...events()].filter(({ modRevision }) => modRevision > compacted)
    })
    expect(read.map((one) => [one.type, one.modRevision, base64(one.key), base64(one.value)])).toEqual(
      watched.map((one) => [one.type, one.revision, one.key, one.value]),
    )
  })

  it("reads a stopped member's directory, also if a compaction removed the newest revision", async () => {
    await etcd.etcdctl('del', 'leased')
    await etcd.etcdctl('compaction', '--physical', String(await headRevision(etcd)))
    await etcd.etcdctl('defrag')
    const served = await servedBy(etcd)
    const [member] = etcd.members
    expect(await check(member.dataDir)).toMatchObject({ code: 1, verdict: 'unknown' })
    await member.stop()
    expect(await contentOf(member.dataDir)).toEqual(served)
    const { code, restore } = await check(member.dataDir)
    expect(code).toBe(0)
    const { etcdutl } = await etcdBinary(version)
    await run('sh', ['-c', restore.command], { cwd: etcd.folder, env: { PATH: `${path.dirname(etcdutl)}:/bin` } })
  })

  it('reports an alarm that is stored in the file', async () => {
    const full = await startEtcd({ version, args: ['--quota-backend-bytes=1'] })
    onTestFinished(() => full.stop())
    await expect(full.etcdctl('put', 'a', 'b')).rejects.toThrow('database space exceeded')
    expect(await full.etcdctl('alarm', 'list')).toContain('NOSPACE')
    await full.etcdctl('snapshot', 'save', at('full.db'))
    expect(await check(at('full.db'))).toMatchObject({ keys: 0, revision: '1', snapshot: { alarms: ['NOSPACE'] } })
  })

  const fixtures = [`etcd-${version}`, ...(version === '3.5' ? ['freelist'] : [])]
  it.each(fixtures)(
    'gives a verdict on every damaged copy of %s, and accepts none that etcd refuses',
    async (fixture) => {
      // The layout of a new snapshot depends on timing, so saved ones keep the damage the same in every run.
      const saved = path.resolve(import.meta.dirname, `../../fixtures/snapshots/${fixture}.db.gz`)
      const [intact, random] = [gunzipSync(await readFile(saved)), seededRandom(74)]
      const below = (limit: number) => Math.floor(random() * limit)
      const database = intact.subarray(0, -32)
      /** Half of the flips hit the header or the first elements of a page, where most of the structure is. */
      function flipped(bytes: Buffer): Buffer {
        const copy = Buffer.from(bytes)
        copy[random() < 0.5 ? below(bytes.length) : below(database.length / 4096) * 4096 + below(96)] ^= 1 << below(8)
        return copy
      }
      const withChecksum = (bytes: Buffer) => Buffer.concat([bytes, createHash('sha256').update(bytes).digest()])
      const damages = {
        truncated: () => intact.subarray(0, below(intact.length)),
        'truncated at a page': () => intact.subarray(0, below(database.length / 4096) * 4096 + 32 * below(2)),
        flipped: () => flipped(intact),
        'flipped without a checksum': () => flipped(database),
        // A member computes the checksum of whatever is on its disk.
        'flipped before the checksum': () => withChecksum(flipped(database)),
      }
      await writeFile(at('intact.db'), intact)
      expect([await restores(at('intact.db')), (await check(at('intact.db'))).verdict]).toEqual([true, 'good'])
      await mkdir(at('temporary'), { recursive: true })
      vi.stubEnv('TMPDIR', at('temporary'))
      onTestFinished(() => void vi.unstubAllEnvs())
      const file = at('damaged.db')
      for (let round = 0; round < shortOrLong(20, 500); round++) {
        for (const [name, damage] of Object.entries(damages)) {
          await writeFile(file, damage())
          const { code, verdict, problems, restore } = await check(file)
          const label = `${name} in round ${round}: ${problems}`
          // A snapshot without its checksum is never good, but it still gets a restore command.
          const isAccepted = name.includes('checksum') && restore !== null
          if (!isAccepted) expect([code, verdict], label).toEqual([1, 'bad'])
          else {
            const flags = restore.command.match(/--skip-hash-check/) ?? []
            expect([await restores(file, ...flags), await succeeds('status', file)], label).toEqual([true, true])
          }
        }
      }
      // etcd panics on a record whose flags mark it as a bucket. The flags are the first byte of its element.
      const [position] = await withSnapshot(at('intact.db'), options, async ({ keyspace }) => [...keyspace.values()])
      await writeFile(file, withChecksum(Buffer.from(database).fill(1, position, position + 1)))
      expect([await restores(file), (await check(file)).verdict]).toEqual([false, 'bad'])
      await writeFile(file, database)
      expect(await restores(file)).toBe(false)
      expect((await check(file)).restore.command).toContain('--skip-hash-check')
      expect(await readdir(at('temporary'))).toEqual([])
    },
  )
})

it('reads a cluster that was restored with the printed revision bump', { tags: ['etcd-3-5'] }, async () => {
  const etcd = await startEtcd({ version: '3.5' })
  onTestFinished(() => etcd.stop())
  const [first, second] = ["it's $(first).db", 'second.db'].map((name) => path.join(etcd.folder, name))
  await etcd.etcdctl('put', '/registry/configmaps/shop/flags', '{"apiVersion":"v1","kind":"ConfigMap"}')
  await etcd.etcdctl('snapshot', 'save', first)
  const { etcdutl } = await etcdBinary('3.5')
  const env = { PATH: `${path.dirname(etcdutl)}:/bin` }
  await run('sh', ['-c', (await check(first)).restore.command], { cwd: etcd.folder, env })
  const bumped = await readFile(path.join(etcd.folder, 'restored.etcd/member/snap/db'))
  await writeFile(second, Buffer.concat([bumped, createHash('sha256').update(bumped).digest()]))
  await etcd.restoreSnapshot(second)
  const served = await servedBy(etcd)
  expect(served.revision).toBeGreaterThan(1_000_000_000n)
  expect(await contentOf(second)).toEqual(served)
})
