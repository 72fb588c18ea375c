// @module-tag etcd
import { execFileSync } from 'node:child_process'
import { cpSync, existsSync, readFileSync, truncateSync, writeFileSync } from 'node:fs'
import path from 'node:path'
import { afterAll, beforeAll, expect, it, onTestFinished } from 'vitest'
import { createCollectorHarness } from '../../support/collector/collectorHarness'
import { etcdBinary } from '../../support/etcd/etcdBinaries'
import { type EtcdCluster, startEtcd } from '../../support/etcd/etcdServer'
import { runCli } from '../../support/product/runCli'

/** `old` is the start of the histories `new` and `forked`. The fork has the highest revision. */

let etcd: EtcdCluster
const at = (name: string) => path.join(etcd.folder, name)

beforeAll(async () => {
  etcd = await startEtcd({ version: '3.5' })
  const [member] = etcd.members
  const save = (name: string) => etcd.etcdctl('snapshot', 'save', at(name))
  for (const key of ['kept', 'changed', 'deleted']) await etcd.etcdctl('put', key, 'old')
  await save('old')
  await etcd.etcdctl('put', 'changed', 'new')
  await etcd.etcdctl('del', 'deleted')
  await etcd.etcdctl('compaction', '--physical', '6')
  await save('new')
  await member.stop()
  execFileSync('tar', ['-C', member.dataDir, '-czf', at('new.tar.gz'), 'member'])
  cpSync(at('new.tar.gz'), at('cut.tar.gz'))
  truncateSync(at('cut.tar.gz'), 20_000)
  cpSync(path.join(member.dataDir, 'member/snap'), at('damaged/snap'), { recursive: true })
  truncateSync(at('damaged/snap/db'), 6000)
  await etcd.restoreSnapshot(at('old'))
  for (const key of ['changed', 'a', 'b']) await etcd.etcdctl('put', key, 'forked')
  await save('forked')
})
afterAll(() => etcd.stop())

async function compare(...words: string[]) {
  const { code, out } = await runCli([
    'compare-copies',
    '--json',
    ...words.map((one) => (one.startsWith('--') ? one : at(one))),
  ])
  const { best, items, problem } = JSON.parse(out)
  return { code, best: best && path.basename(best), states: items.map(({ state }) => state), problem }
}

it('saves the newest intact copy as a snapshot that etcd restores with its checksum', async () => {
  expect(await compare('--save', 'best.db', 'old', 'damaged', 'new.tar.gz')).toMatchObject({
    code: 0,
    best: 'new.tar.gz',
    states: ['intact', 'damaged', 'intact'],
  })
  const { etcdutl } = await etcdBinary('3.5')
  const run = (...args: string[]) => execFileSync(etcdutl, ['snapshot', ...args], { encoding: 'utf8', stdio: 'pipe' })
  run('restore', at('best.db'), `--data-dir=${at('restored')}`)
  expect(JSON.parse(run('status', at('best.db'), '-w', 'json')).revision).toBe(6)
  expect(await runCli(['compare-copies', '--save', at('best.db'), at('old')])).toMatchObject({ code: 2 })
})

it('excludes a diverged copy that the others outvote, although it has the highest revision', async () => {
  expect(await compare('forked', 'new', 'new.tar.gz')).toMatchObject({
    code: 0,
    best: 'new',
    states: ['diverged', 'intact', 'intact'],
  })
})

it.each([
  ['two copies disagree', ['old', 'forked', 'new'], 'different data'],
  ['an archive was cut off', ['old', 'cut.tar.gz'], 'may be the newest'],
  ['all must agree, and one is outvoted', ['--unanimous', 'forked', 'new', 'new.tar.gz'], 'Not every copy'],
  ['all must agree, and one is damaged', ['--unanimous', 'damaged', 'new'], 'Not every copy'],
  ['a copy is missing', ['old', 'absent'], 'may be the newest'],
  ['no copy is intact', ['damaged'], 'No copy'],
  ['another copy is better than the expected one', ['--expect', 'old', 'old', 'new'], 'not the expected'],
])('fails and saves nothing if %s', async (_, words, problem) => {
  expect(await compare('--save', 'none.db', ...words)).toMatchObject({
    code: 1,
    problem: expect.stringContaining(problem),
  })
  expect(existsSync(at('none.db'))).toBe(false)
})

it('takes an older copy of the same history as unanimous, and lists the keys in which a fork differs', async () => {
  expect(await compare('--unanimous', 'old', 'new')).toMatchObject({ code: 0 })
  expect((await runCli(['compare-copies', at('new'), at('forked')])).out).toMatch(
    /differ in 3 keys:\n +a\n +changed\n +deleted\n/,
  )
})

it('accepts the expected copy if it ties with another', async () => {
  expect(await compare('--expect', 'new.tar.gz', 'new', 'new.tar.gz')).toMatchObject({ code: 0, best: 'new.tar.gz' })
})

it.each([
  [
    'does not prefer an older, corrupt copy whose value it has not compared',
    '/registry/secrets/shop/db',
    'older',
    null,
  ],
  ['outvotes two newer, corrupt copies', '/app/db', 'newer', 'older'],
])('the history %s', async (_, key, corrupt, best) => {
  const own = await startEtcd({ version: '3.5' })
  const collector = await createCollectorHarness(own)
  onTestFinished(() => collector.dispose().finally(() => own.stop()))
  const fileOf = (name: string) => path.join(own.folder, name)
  await collector.start()
  await own.etcdctl('put', key, 'original')
  await own.etcdctl('put', '/registry/secrets/shop/undisputed', 'same')
  await collector.recorded(3n)
  await collector.stop()
  await own.etcdctl('snapshot', 'save', fileOf('older'))
  await own.etcdctl('put', 'later', 'write')
  await own.etcdctl('snapshot', 'save', fileOf('newer'))
  // A member's database is a snapshot without the checksum at its end.
  const database = readFileSync(fileOf(corrupt), 'latin1').slice(0, -32)
  writeFileSync(fileOf(corrupt), database.replaceAll('original', 'origXnal'), 'latin1')
  cpSync(fileOf('newer'), fileOf('twin'))
  const [{ name }] = await (await collector.reader()).clusters()
  const words = ['compare-copies', '--json', '--cluster', name, ...['older', 'newer', 'twin'].map(fileOf)]
  const result = JSON.parse((await runCli(words, { env: { DATABASE_URL: collector.databaseUrl } })).out)
  expect(result.items[0].notes).toContain('The recorded history agrees with it.')
  expect(result.best).toBe(best && fileOf(best))
})
