import { spawnSync } from 'node:child_process'
import { existsSync, readdirSync, readFileSync } from 'node:fs'
import path from 'node:path'
import { describe, expect, it } from 'vitest'
import { createAttributor } from '@/lib/audit/attribution/attributor'
import { backUp } from '@/lib/cli/backup'
import { saveManifest, saveOnce } from '@/lib/cli/saveRollback'
import { systemClock } from '@/lib/core/clock'
import { openAuditStore } from '@/lib/store'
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
  const file = path.join(temporaryFolder(), 'backup.db')
  const env = { DATABASE_URL: databaseUrl }
  expect((await runCli(['backup', file], { env })).code).toBe(0)
  return { ...database, env, file, intact: readFileSync(file) }
}

it.each([
  ['history', 'DELETE FROM change WHERE revision = 2'],
  ['audit log', "UPDATE audit_page SET packed = x'00'"],
])('keeps an earlier backup if the %s is broken, and reports that for every copy', async (_, damage) => {
  const database = await backedUp()
  const { env, file, intact } = database
  const tables = openTables(database.path)
  expect(tables.run(damage)).toBe(1)
  await tables.close()
  const failure = { code: 1, err: expect.stringContaining('prod failed verification') }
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
