// @module-tag etcd

import { execFile, spawn, spawnSync } from 'node:child_process'
import {
  existsSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  renameSync,
  rmSync,
  statSync,
  writeFileSync,
} from 'node:fs'
import { tmpdir } from 'node:os'
import path from 'node:path'
import { createInterface } from 'node:readline'
import { promisify } from 'node:util'
import { gzipSync } from 'node:zlib'
import { Client } from '@modelcontextprotocol/client'
import { StdioClientTransport } from '@modelcontextprotocol/client/stdio'
import { afterAll, beforeAll, expect, it, onTestFinished } from 'vitest'
import { backUp } from '@/lib/cli/backup'
import { migrateDatabase } from '@/lib/cli/migrateDatabase'
import { type EtcdCluster, startEtcd } from '../../support/etcd/etcdServer'
import { type Product, startProduct } from '../../support/product/product'
import { runCli } from '../../support/product/runCli'
import { until } from '../../support/until'

/** Tests the CLI against a running instance, both over HTTP and directly on the database that the instance writes. */

const program = path.resolve(import.meta.dirname, '../../../dist/etcdscope.js')
const run = promisify(execFile)
let etcd: EtcdCluster
let product: Product
type Source = { readonly env: Record<string, string> }
let sources: { readonly http: Source; readonly record: Source }

beforeAll(async () => {
  etcd = await startEtcd({ version: '3.4' })
  product = await startProduct({ ETCDCTL_ENDPOINTS: etcd.endpoints.join(','), ETCDSCOPE_CLUSTER: 'prod' })
  sources = {
    http: { env: { ETCDSCOPE_URL: product.address } },
    record: { env: { DATABASE_URL: product.databaseUrl } },
  }
  await etcd.etcdctl('put', 'app/config', 'a\nb\n')
  await etcd.etcdctl('put', 'app/config', 'a\nc\n')
  await etcd.etcdctl('put', 'app/\u001b[31mred', '\u001b]0;renamed\u0007')
  await waitForRevision(4)
  await until('the workloads to be derived', async () => {
    const { out } = await runCli(['workloads', '--json'], sources.record)
    return JSON.parse(out).derivedThrough === '4'
  })
})
afterAll(async () => {
  await product?.dispose()
  await etcd?.stop()
})

async function waitForRevision(revision: number) {
  await until(`revision ${revision} to be recorded`, async () => {
    const { out } = await runCli(['status', '--json'], sources.record)
    return out !== '' && JSON.parse(out)[0]?.cluster.storedRevision === String(revision)
  })
}

const processOptions = (env: Record<string, string>) => ({
  env: { ...env, PATH: process.env.PATH ?? '', NODE_ENV: 'production' as const },
  cwd: tmpdir(),
})

it('serves MCP tools over standard input and output', async () => {
  const client = new Client({ name: 'test', version: '1' })
  const args = [program, 'mcp']
  await client.connect(
    new StdioClientTransport({ command: process.execPath, args, ...processOptions(sources.http.env) }),
  )
  const call = async (name: string, input = {}) =>
    JSON.parse((await client.callTool({ name, arguments: input })).content[0].text)
  try {
    expect(await call('status')).toMatchObject({ name: 'prod', cluster: { storedRevision: '4' } })
    expect(await call('value', { key: 'app/config', at: 2 })).toMatchObject({ text: 'a\nb\n' })
    expect((await call('diff', { key: 'app/config' })).unified).toContain('-b\n+c\n')
  } finally {
    await client.close()
  }
})

it.each([
  'changes',
  'changes --json',
  'history app/config',
  'history app/config -o json',
  'get app/config',
  'get app/config --at 2',
  'get app/config --raw',
  'diff app/config',
  'blame app/config',
  'export app/ --format ndjson',
  'export',
  'workloads --at 2 --json',
  'alerts',
  'get app/none',
  'get app/config --at 99',
])('prints the same output for %s over HTTP and from the database, without terminal escapes', async (line) => {
  const [http, record] = [await runCli(line.split(' '), sources.http), await runCli(line.split(' '), sources.record)]
  expect(http).toEqual(record)
  expect(`${http.out}${http.err}`).not.toBe('')
  expect(http.out).not.toContain('\u001b')
})

/** Runs `changes --follow` as a child process and collects the keys that it prints. */
function follow({ env }: Source) {
  const child = spawn(process.execPath, [program, 'changes', '--follow', '--json', 'load/'], processOptions(env))
  const keys: string[] = []
  createInterface({ input: child.stdout }).on('line', (text) => keys.push(JSON.parse(text).key))
  let complaint = ''
  child.stderr.on('data', (data) => {
    complaint += data
  })
  const ended = new Promise<{ code: number | null; complaint: string }>((resolve) =>
    child.once('close', (code) => resolve({ code, complaint })),
  )
  return { child, keys, ended }
}

it('prints each change once with --follow across a server restart, and exits silently on SIGINT', async () => {
  await etcd.etcdctl('put', 'load/first', '0')
  await waitForRevision(5)
  const followers = Object.values(sources).map(follow)
  await until('both to follow', () => followers.every(({ keys }) => keys.length === 1))

  const written = Array.from({ length: 60 }, (_, i) => `load/${i}`)
  const writing = (async () => {
    for (const key of written) await etcd.etcdctl('put', key, 'x')
  })()
  await until('the first to arrive', () => followers.every(({ keys }) => keys.length > 3))
  await product.stop()
  await product.start()
  await writing
  await until('all to arrive', () => followers.every(({ keys }) => keys.length > written.length))

  for (const { child, keys, ended } of followers) {
    expect(keys).toEqual(['load/first', ...written])
    child.kill('SIGINT')
    // A follower that reads the database during the stop says so once, and once while the recording catches up.
    const complaint = expect.stringMatching(
      /^(Warning: The cluster is not being recorded\..*\n)?(Warning: Recording is behind\..*\n)?$/,
    )
    expect(await ended).toEqual({ code: 130, complaint })
  }
})

it('creates a consistent backup during writes, which can be verified and restored', async () => {
  const file = path.join(path.dirname(product.databaseUrl.slice('file:'.length)), "it's a copy.db")
  const writing = setInterval(() => void etcd.etcdctl('put', 'load/meanwhile', 'x').catch(() => {}), 50)
  const { stdout, stderr } = await run(
    process.execPath,
    [program, 'backup', file],
    processOptions(sources.record.env),
  ).finally(() => clearInterval(writing))
  expect(stdout).toMatch(/ changes, checked\n$/)
  expect(stderr).toContain('channels.key')
  const copy = { env: { DATABASE_URL: `file:${file}` } }
  expect((await runCli(['verify'], copy)).code).toBe(0)
  const history = ['history', 'app/config', '--json']
  expect(await runCli(history, copy)).toEqual(await runCli(history, sources.record))
  expect((await runCli(['backup', file], sources.record)).code).toBe(2)

  const restored = { env: { DATABASE_URL: `file:${path.join(path.dirname(file), 'restored/etcdscope.db')}` } }
  expect(await runCli(['restore', file], restored)).toMatchObject({
    code: 0,
    out: expect.stringMatching(/ changes restored\n$/),
  })
  expect(await runCli(history, restored)).toEqual(await runCli(history, copy))
  // The key files in the backup's directory are restored too.
  const folder = path.join(path.dirname(file), 'restored')
  expect(existsSync(path.join(folder, 'channels.key'))).toBe(true)
  expect(statSync(folder).mode & 0o077).toBe(0)
  // The backup has no saved clusters. An empty list keeps the demo out of the restored database.
  expect(readFileSync(path.join(folder, 'clusters.yaml'), 'utf8')).toBe('clusters: []\n')
  expect(await runCli(['restore', file], restored)).toMatchObject({ code: 1, out: '' })
  writeFileSync(`${file}.gz`, gzipSync(readFileSync(file)))
  expect((await runCli(['restore', `${file}.gz`], restored)).err).toMatch(
    /compressed\. Decompress it with gunzip first\.$/m,
  )
})

it('keeps a copy that is not verified yet under its own name, and rejects an incomplete one', async () => {
  const root = mkdtempSync(path.join(tmpdir(), 'etcdscope-unverified-'))
  onTestFinished(() => rmSync(root, { recursive: true }))
  const file = `${root}/copy.db`
  writeFileSync(file, 'the last good backup')
  const stop = new AbortController()
  const terminal = { progress() {}, note: (line: string) => line.includes('can be restored') && stop.abort() }
  const options = { databaseUrl: product.databaseUrl, to: file, terminal, signal: stop.signal }
  await expect(backUp(options)).rejects.toThrow('aborted')
  expect(readFileSync(file, 'utf8')).toBe('the last good backup')
  const into = (name: string) => ({ env: { DATABASE_URL: `file:${root}/${name}/etcdscope.db` } })
  expect(await runCli(['restore', `${file}.unverified`], into('first'))).toMatchObject({ code: 0 })

  for (const end of ['.part', '.part-journal']) writeFileSync(`${file}${end}`, 'cut off')
  expect((await runCli(['restore', `${file}.part`], into('second'))).err).toContain('is incomplete')
  expect((await runCli(['backup', file, '--force'], sources.record)).code).toBe(0)
  expect(readdirSync(root).filter((name) => name.startsWith('copy'))).toEqual(['copy.db'])
})

it('refuses a second backup to the same file until the first has ended', async () => {
  const root = mkdtempSync(path.join(tmpdir(), 'etcdscope-overlap-'))
  onTestFinished(() => rmSync(root, { recursive: true }))
  const file = `${root}/copy.db`
  const again = () =>
    spawnSync(process.execPath, ['dist/etcdscope.js', 'backup', file, '--force'], {
      env: { DATABASE_URL: product.databaseUrl },
      encoding: 'utf8',
    })
  const during = []
  const terminal = { progress() {}, note: () => during.push(again()) }
  await backUp({ databaseUrl: product.databaseUrl, to: file, terminal, signal: AbortSignal.any([]) })
  expect(during).toMatchObject([{ status: 1, stderr: expect.stringContaining('is still running') }])
  expect(again().status).toBe(0)
  expect(readdirSync(root)).toEqual(['copy.db'])
})

it('restores an unverified copy that gets its final name meanwhile', async () => {
  const root = mkdtempSync(path.join(tmpdir(), 'etcdscope-renamed-'))
  onTestFinished(() => rmSync(root, { recursive: true }))
  const from = `${root}/copy.db.unverified`
  expect((await runCli(['backup', from], sources.record)).code).toBe(0)
  const progress = (line) => line?.startsWith('Verifying both') && renameSync(from, `${root}/copy.db`)
  const env = { DATABASE_URL: `file:${root}/new/etcdscope.db` }
  const options = { env, terminal: { progress, note() {} }, signal: AbortSignal.any([]) }
  const { clusters, broken } = await migrateDatabase({ ...options, from: `file:${from}`, to: env.DATABASE_URL })
  expect({ broken, isRenamed: !existsSync(from) }).toEqual({ broken: [], isRenamed: true })
  expect(clusters[0].changes).toBeGreaterThan(0)
})

it('backs up and restores the saved clusters with the keys', async () => {
  const root = mkdtempSync(path.join(tmpdir(), 'etcdscope-saved-'))
  onTestFinished(() => rmSync(root, { recursive: true }))
  const [live, restored] = ['live', 'restored'].map((name) => ({
    env: { DATABASE_URL: `file:${root}/${name}/etcdscope.db` },
  }))
  await runCli(['backup', `${root}/seed.db`], sources.record)
  await runCli(['restore', `${root}/seed.db`], live)
  expect((await runCli(['backup', `${root}/plain.db`], live)).err).toContain(`${root}/live/clusters.yaml`)
  expect(existsSync(`${root}/clusters.yaml`)).toBe(false)
  const savedText = (name: string) => `clusters: [{ name: ${name}, endpoints: ['${etcd.endpoints[0]}'] }]\n`
  for (const name of ['first', 'second']) {
    writeFileSync(`${root}/live/clusters.yaml`, savedText(name))
    expect((await runCli(['backup', `${root}/full.db`, '--with-keys', '--force'], live)).code).toBe(0)
  }
  expect((await runCli(['restore', `${root}/full.db`], restored)).err).toContain('The saved clusters were restored')
  expect(readFileSync(`${root}/restored/clusters.yaml`, 'utf8')).toBe(savedText('second'))
  for (const folder of [root, `${root}/restored`]) expect(statSync(`${folder}/clusters.yaml`).mode & 0o077).toBe(0)
})

it('stops --follow when its output pipe is closed', async () => {
  const line = `'${process.execPath}' '${program}' changes --follow load/ | head -n 2; echo "\${PIPESTATUS[0]}"`
  const following = run('bash', ['--norc', '-c', line], processOptions(sources.record.env))
  // The CLI notices the closed pipe only when it prints a change, so the test keeps writing.
  const writing = setInterval(() => void etcd.etcdctl('put', 'load/more', 'x').catch(() => {}), 200)
  const { stdout, stderr } = await following.finally(() => clearInterval(writing))
  expect(stdout.trimEnd().split('\n')).toHaveLength(3)
  expect(stdout).toMatch(/\n0\n$/)
  expect(stderr).toMatch(/^(≈ Estimated time.*\n)?$/)
})
