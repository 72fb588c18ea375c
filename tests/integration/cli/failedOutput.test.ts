import { spawnSync } from 'node:child_process'
import fs, {
  copyFileSync,
  existsSync,
  readdirSync,
  readFileSync,
  statSync,
  symlinkSync,
  watch,
  writeFileSync,
} from 'node:fs'
import { syncBuiltinESMExports } from 'node:module'
import path from 'node:path'
import { gunzipSync } from 'node:zlib'
import { describe, expect, it, onTestFinished, vi } from 'vitest'
import { createAttributor } from '@/lib/audit/attribution/attributor'
import { backUp } from '@/lib/cli/backup'
import { saveManifest, saveOnce } from '@/lib/cli/saveRollback'
import { systemClock } from '@/lib/core/clock'
import { openAuditStore, openOperatorWriter } from '@/lib/store'
import { configMapRequest } from '../../support/history/auditEvents'
import { openTables } from '../../support/history/databaseTables'
import { runCli } from '../../support/product/runCli'
import { change, temporaryFolder, testDatabase } from '../../unit/store/testDatabase'

/** A command whose result is broken or incomplete says so, and keeps the user's earlier file. */

const program = path.resolve(import.meta.dirname, '../../../dist/etcdscope.js')

async function backedUp() {
  const database = await testDatabase()
  const { databaseUrl, reader, cluster } = database
  const atMs = 1_700_000_000_000
  await database.append([1, 2, 3].map((at) => change({ revision: BigInt(at), atMs: atMs + at * 600_000 })))
  const store = await openAuditStore({ databaseUrl, clock: systemClock })
  await store.append(cluster, [configMapRequest({ user: 'ada', verb: 'create', atMs })])
  await createAttributor({ reader, store, cluster, signal: new AbortController().signal }).run()
  await store.close()
  const operator = await openOperatorWriter({ databaseUrl, clock: systemClock })
  const grant = { role: 'admin', clusters: null, namespaces: null }
  await operator.saveUser({
    id: 'ada',
    name: 'ada',
    subject: null,
    password: null,
    createdMs: 1,
    seenMs: null,
    ...grant,
  })
  await operator.close()
  const file = path.join(temporaryFolder(), 'backup.db')
  const env = { DATABASE_URL: databaseUrl }
  expect((await runCli(['backup', file], { env })).code).toBe(0)
  expect(readdirSync(path.dirname(file))).toEqual(['backup.db'])
  return { ...database, env, file, intact: readFileSync(file) }
}

it.each([
  ['history', 'DELETE FROM change WHERE revision = 2'],
  ['audit log', "UPDATE audit_page SET packed = x'00'"],
  ['operator log', "UPDATE operator_log SET name = 'eve'"],
])('keeps an earlier backup if the %s is broken, and reports that for every copy', async (_, damage) => {
  const database = await backedUp()
  const { env, file, intact } = database
  const tables = openTables(database.path)
  expect(tables.run(damage)).toBe(1)
  await tables.close()
  const failure = { code: 1, err: expect.stringContaining('failed verification') }
  expect(await runCli(['backup', file, '--force'], { env })).toMatchObject(failure)
  expect(readFileSync(file).equals(intact)).toBe(true)

  const emptyUrl = () => `file:${path.join(temporaryFolder(), 'etcdscope.db')}`
  const restored = { env: { DATABASE_URL: emptyUrl() } }
  expect(await runCli(['restore', `${file}.broken`], restored)).toMatchObject(failure)
  expect((await runCli(['get', '/app/key-3'], restored)).out).toContain('value 3')
  expect((await runCli(['verify'], restored)).code).toBe(1)
  expect(await runCli(['migrate-store', '--to', emptyUrl()], { env })).toMatchObject(failure)
})

it('keeps an earlier backup if the verification is interrupted', async () => {
  const { databaseUrl, file, intact, append } = await backedUp()
  await append([change({ revision: 4n })])
  const abort = new AbortController()
  const terminal = { progress: (line: string | null) => line?.startsWith('Verifying') && abort.abort() }
  await expect(backUp({ databaseUrl, to: file, terminal, signal: abort.signal })).rejects.toThrow()
  expect(readFileSync(file).equals(intact)).toBe(true)
})

it('leaves no database if a restore is interrupted, so that it can be repeated', async () => {
  const { file } = await backedUp()
  const tables = openTables(file)
  tables.run('CREATE TABLE padding AS SELECT zeroblob(100000000) AS bytes')
  await tables.close()
  const folder = temporaryFolder()
  const env = { DATABASE_URL: `file:${path.join(folder, 'etcdscope.db')}` }
  const abort = new AbortController()
  const watcher = watch(folder, (_, name) => name?.endsWith('-journal') && abort.abort())
  const { code } = await runCli(['restore', file], { env, abort }).finally(() => watcher.close())
  expect([code, readdirSync(folder)]).toEqual([1, []])
  expect(await runCli(['restore', file], { env })).toMatchObject({ code: 0, out: 'prod: 3 changes restored\n' })
  expect((await runCli(['restore', file], { env })).err).toContain('already contains etcdscope data')
  expect((await runCli(['get', '/app/key-3'], { env })).out).toContain('value 3')
})

it("restores next to a crashed installation's log, and keeps the mode of an empty target", async () => {
  const { file, path: source, append } = await backedUp()
  await append([change({ revision: 4n })])
  const target = path.join(temporaryFolder(), 'etcdscope.db')
  writeFileSync(target, '', { mode: 0o600 })
  copyFileSync(`${source}-wal`, `${target}-wal`)
  expect(statSync(`${target}-wal`).size).toBeGreaterThan(0)
  const env = { DATABASE_URL: `file:${target}` }
  expect(await runCli(['restore', file], { env })).toMatchObject({ code: 0, out: 'prod: 3 changes restored\n' })
  expect(statSync(target).mode & 0o777).toBe(0o600)
})

it("keeps a restored file that cannot get the target's owner and mode, and says so", async () => {
  const { file } = await backedUp()
  const target = path.join(temporaryFolder(), 'etcdscope.db')
  writeFileSync(target, '')
  const chmod = vi.spyOn(fs, 'chmodSync').mockImplementation(() => {
    throw Object.assign(new Error('operation not permitted'), { code: 'EPERM' })
  })
  syncBuiltinESMExports()
  onTestFinished(() => {
    chmod.mockRestore()
    syncBuiltinESMExports()
  })
  const env = { DATABASE_URL: `file:${target}` }
  expect(await runCli(['restore', file], { env })).toMatchObject({
    code: 0,
    err: expect.stringContaining('owner and mode'),
  })
  expect((await runCli(['get', '/app/key-3'], { env })).out).toContain('value 3')
})

it('restores through a link to a file that does not exist yet', async () => {
  const { file } = await backedUp()
  const onVolume = path.join(temporaryFolder(), 'history.db')
  const link = path.join(temporaryFolder(), 'etcdscope.db')
  symlinkSync(path.relative(path.dirname(link), onVolume), link)
  expect(await runCli(['restore', file], { env: { DATABASE_URL: `file:${link}` } })).toMatchObject({ code: 0 })
  expect(existsSync(onVolume)).toBe(true)
  expect((await runCli(['get', '/app/key-3'], { env: { DATABASE_URL: `file:${onVolume}` } })).out).toContain('value 3')
})

it('does not back up an unfinished copy', async () => {
  const { env, file, intact, path: source } = await backedUp()
  const tables = openTables(source)
  tables.run("INSERT INTO upkeep (name, value) VALUES ('copying', 1)")
  await tables.close()
  expect((await runCli(['backup', file, '--force'], { env })).err).toContain('unfinished copy')
  expect(readFileSync(file).equals(intact)).toBe(true)
})

it.each([true, false])(
  'replaces only the saved clusters that a backup wrote. There are key files: %s',
  async (hasKeys) => {
    const { env, path: source } = await backedUp()
    const folder = temporaryFolder()
    const other = path.join(folder, 'clusters.yaml')
    if (hasKeys) writeFileSync(path.join(path.dirname(source), 'channels.key'), 'key')
    writeFileSync(path.join(path.dirname(source), 'clusters.yaml'), 'clusters: []')
    const contentAfter = async (name: string, ...flags: string[]) => {
      writeFileSync(other, 'mine')
      const { code } = await runCli(['backup', path.join(folder, name), '--with-keys', ...flags], { env })
      return [code, readFileSync(other, 'utf8')]
    }
    expect(await contentAfter('monday.db')).toEqual([2, 'mine'])
    expect(await contentAfter('monday.db', '--force')).toEqual([0, 'clusters: []'])
    expect(await contentAfter('tuesday.db')).toEqual([0, 'clusters: []'])
  },
)

it("copies the keys that a restore needs, and not the owner's", async () => {
  const { env, path: source } = await backedUp()
  const folder = temporaryFolder()
  for (const name of ['channels.key', 'owner.key']) writeFileSync(path.join(path.dirname(source), name), 'key')
  await runCli(['backup', path.join(folder, 'copy.db'), '--with-keys'], { env })
  expect(['channels.key', 'owner.key'].map((name) => readdirSync(folder).includes(name))).toEqual([true, false])
})

it("restores an older version's backup without changing it, but not an empty file", async () => {
  const older = gunzipSync(readFileSync(new URL('../../fixtures/store/pruned-by-1.4.db.gz', import.meta.url)))
  const file = path.join(temporaryFolder(), 'backup.db')
  const folder = temporaryFolder()
  const env = { DATABASE_URL: `file:${path.join(folder, 'etcdscope.db')}` }
  writeFileSync(file, '')
  expect((await runCli(['restore', file], { env })).err).toContain('is not an etcdscope database')
  writeFileSync(file, older)
  expect(await runCli(['restore', file], { env })).toMatchObject({
    code: 0,
    out: expect.stringMatching(/[1-9]\d* changes restored/),
  })
  expect(readFileSync(file).equals(older)).toBe(true)
  expect(readdirSync(folder).filter((name) => name.includes('.part'))).toEqual([])
})

it('does not pass a verification whose output was closed before its verdict', async () => {
  const { env } = await backedUp()
  const abort = new AbortController()
  abort.abort()
  expect((await runCli(['verify'], { env, abort })).code).toBe(1)
})

it.each([
  ['unlimited', 0, /^$/],
  ['1', 1, /The output is incomplete/],
])('with a file size limit of %s, a redirected command exits with %i', (limit, code, message) => {
  const script = `ulimit -f ${limit}; "$0" "$1" --help > "$2"`
  const file = path.join(temporaryFolder(), 'help.txt')
  const { status, stderr } = spawnSync('sh', ['-c', script, process.execPath, program, file], { encoding: 'utf8' })
  expect([status, stderr]).toEqual([code, expect.stringMatching(message)])
  expect(readFileSync(file).length > 1024).toBe(code === 0)
})

describe('a rollback whose download fails', () => {
  async function* interrupted() {
    yield 'kind: ConfigMap\n'
    throw new Error('connection reset')
  }

  it('keeps the earlier manifest', async () => {
    const file = path.join(temporaryFolder(), 'rollback.yaml')
    await saveManifest(file, 'kind: List\n', 'shop')
    await expect(saveManifest(file, interrupted(), 'shop')).rejects.toThrow('connection reset')
    expect(readFileSync(file, 'utf8')).toMatch(/^kind: List\n/)
    await saveManifest(file, 'kind: Secret\n', 'shop')
    expect(readFileSync(file, 'utf8')).toMatch(/^kind: Secret\n/)
    expect(readdirSync(path.dirname(file))).toEqual(['rollback.yaml'])
  })

  it('leaves no partial file', async () => {
    const file = path.join(temporaryFolder(), 'rollback.yaml')
    await expect(saveOnce(file, interrupted())).rejects.toThrow('connection reset')
    expect(existsSync(file)).toBe(false)
  })
})
