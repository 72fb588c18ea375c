// @module-tag nginx

import { execFile } from 'node:child_process'
import { mkdirSync, mkdtempSync, readdirSync, readFileSync, renameSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import path from 'node:path'
import { afterAll, afterEach, beforeAll, expect, it } from 'vitest'
import { systemClock } from '@/lib/core/clock'
import { openWriter } from '@/lib/store'
import { emptyDatabase } from '../../support/history/emptyDatabase'
import { isLongRun, shortOrLong } from '../../support/longRun'
import { makeCertificates } from '../../support/network/certificates'
import { freePorts } from '../../support/network/freePorts'
import { startNginx } from '../../support/network/nginx'
import { type Product, startProduct } from '../../support/product/product'
import { readText } from '../../support/readText'
import { until, untilValue } from '../../support/until'
import { change } from '../../unit/store/testDatabase'

/**
 * Sends slow requests through the manual's nginx configuration. The long run leaves its timeout and ours unchanged,
 * and slows the scheduled export's verification to over five minutes. The short run shortens all three.
 */

const slowMs = shortOrLong(4_000, 65_000)
const verifyMs = shortOrLong(slowMs, 310_000)
const projectDir = path.resolve(import.meta.dirname, '../../..')
const folder = mkdtempSync(path.join(tmpdir(), 'etcdscope-slow-'))
const file = (name: string) => path.join(folder, name)
const cleanups: (() => unknown)[] = [() => rmSync(folder, { recursive: true, force: true })]
let product: Product
let env: Record<string, string>

function slowDown(methods: Record<string, { ms: number; fails?: boolean }>) {
  writeFileSync(file('slow.new'), JSON.stringify(methods))
  renameSync(file('slow.new'), file('slow.json'))
}

const sh = (script: string) =>
  new Promise<{ code: number; out: string; err: string }>((resolve) =>
    execFile('sh', ['-c', script], { env, cwd: folder, timeout: verifyMs + 90_000 }, (error, out, err) =>
      resolve({ code: error === null ? 0 : Number(error.code ?? -1), out, err }),
    ),
  )
const curl = (route: string, flags = '') =>
  sh(`curl -fsS ${flags} -H "Authorization: Bearer $ETCDSCOPE_TOKEN" "$ETCDSCOPE_URL/api/v1/clusters/prod/${route}"`)

/** Half of the gaps are minor, because each half has a caveat that lists up to 100 intervals. */
async function recordGaps(databaseUrl: string, count: number) {
  const writer = await openWriter({ databaseUrl, clock: systemClock })
  const cluster = await writer.ensureCluster('prod', 'etcd', false)
  const ownership = await writer.acquire(cluster, 'test', 60_000, Date.now())
  const append = (revision: bigint) =>
    writer.append({ cluster, epoch: 1, ownership, changes: [change({ revision })], through: revision })
  await append(1n)
  for (let at = 0; at < count; at++) {
    const [fromRevision, through] = [BigInt(2 + 4 * at), BigInt(4 + 4 * at)]
    const kind = at % 2 ? { kind: 'minor', keyPrefixes: ['/app/'] } : { kind: 'lost' }
    const atMs = change({ revision: through }).atMs
    const gap = { ...kind, reason: 'compacted', fromRevision, toRevision: through, atMs }
    await writer.finishResync(cluster, 1, ownership, { through, gap })
    await append(through + 1n)
  }
  await writer.release(cluster, ownership)
  await writer.close()
}

beforeAll(async () => {
  const [port = 0, upstreamPort = 0] = await freePorts(2)
  const databaseUrl = await emptyDatabase(folder)
  await recordGaps(databaseUrl, 200)
  slowDown({})
  const url = `https://127.0.0.1:${port}`
  const settings = { DATABASE_URL: databaseUrl, PORT: String(upstreamPort), ETCDSCOPE_ROLE: 'web' }
  const open = await startProduct(settings)
  const body = JSON.stringify({ name: 'job', role: 'admin' })
  const headers = { 'content-type': 'application/json' }
  const created = await (await fetch(`${open.address}/api/v1/tokens`, { method: 'POST', headers, body })).json()
  await open.dispose()
  product = await startProduct({
    ...settings,
    ETCDSCOPE_EXTERNAL_URL: url,
    ETCDSCOPE_TRUSTED_PROXIES: '127.0.0.1',
    NODE_OPTIONS: `--require ${path.join(projectDir, 'tests/support/product/slowStore.cjs')}`,
    SLOW_FILE: file('slow.json'),
    ...(!isLongRun && { SILENCE_MS: '300' }),
  })
  const certificates = await makeCertificates(folder)
  const directives = shortOrLong('proxy_read_timeout 3s;', '')
  cleanups.push(
    product.dispose,
    await startNginx({ folder, port, upstreamPort, basePath: '', certificates, directives }),
  )
  const launcher = `#!/bin/sh\nexec '${process.execPath}' '${path.join(projectDir, 'dist/etcdscope.js')}' "$@"\n`
  writeFileSync(file('etcdscope'), launcher, { mode: 0o755 })
  env = {
    PATH: `${folder}:${process.env.PATH}`,
    HOME: folder,
    ETCDSCOPE_URL: url,
    ETCDSCOPE_TOKEN: created.token,
    NODE_EXTRA_CA_CERTS: certificates.caFile,
    CURL_CA_BUNDLE: certificates.caFile,
  }
  // The first request of a kind loads its code, which can take longer than the short run's timeout on a busy machine.
  for (const route of ['verify', 'changes/export', 'report'])
    await untilValue(
      route,
      () => curl(route),
      ({ code }) => code === 0,
    )
})
afterEach(() => slowDown({}))
afterAll(async () => {
  for (const cleanup of cleanups.reverse()) await cleanup()
})

it('runs the scheduled export with 200 gaps and a slow verification', { timeout: verifyMs + 120_000 }, async () => {
  const manual = readText(path.join(projectDir, 'docs/operations/scheduled-exports.md'))
  writeFileSync(file('job.sh'), /```sh\n(.*?)```/s.exec(manual)[1])
  mkdirSync(file('exports'))
  slowDown({ verify: { ms: verifyMs } })
  const [job, plain] = await Promise.all([sh('sh job.sh prod exports'), curl('verify')])
  expect(job).toMatchObject({ code: 0, err: expect.stringContaining('in 100 intervals') })
  expect(plain.out).toMatch(/^ +\{/)
  expect(JSON.parse(plain.out)).toMatchObject({ ok: true, checkedChanges: 201, allGaps: 200 })
  const saved = (end: string) => {
    const name = readdirSync(file('exports')).find((one) => one.endsWith(end))
    return readFileSync(file(`exports/${name}`), 'utf8')
  }
  const { record } = JSON.parse(saved('.verify.json')).clusters[0]
  const lines = saved('.ndjson').trimEnd().split('\n').map(JSON.parse)
  expect(lines[0].gaps).toHaveLength(200)
  expect(lines.at(-1)).toMatchObject({ type: 'end', changes: 201 })
  expect(saved('head').trim()).toBe(record.chain.head)
})

it('fails curl and the CLI if a verification fails after its status was sent', async () => {
  slowDown({ verify: { ms: slowMs, fails: true } })
  const [plain, cli] = await Promise.all([curl('verify'), sh('etcdscope verify')])
  expect(plain).toMatchObject({ code: 18, out: expect.stringContaining('"code":"INTERNAL"') })
  expect(() => JSON.parse(plain.out)).toThrow()
  expect(cli).toMatchObject({ code: 1, out: '', err: expect.stringContaining('internal error') })
})

it('keeps the status of a request that fails at once', async () => {
  expect(await curl('verify?head=x')).toMatchObject({ code: 22, err: expect.stringContaining('400') })
})

it.each([
  ['begins late', 'chainHead'],
  ['pauses', 'timeOf'],
])('delivers the same export if it %s', async (_, method) => {
  const exports = async () =>
    (await Promise.all(['csv', 'ndjson'].map((format) => curl(`changes/export?format=${format}&to=2024-01-01`)))).map(
      ({ code, out }) => [code, out.replace(/^ +/, '').replace(/(\nexport,|"exportedAt":")[\dT:.-]+/, '')],
    )
  const prompt = await exports()
  slowDown({ [method]: { ms: slowMs } })
  expect(await exports()).toEqual(prompt)
  expect(prompt.map(([code]) => code)).toEqual([0, 0])
})

it('fails curl and the CLI if an export fails halfway', async () => {
  slowDown({ timeOf: { ms: 1_000, fails: true } })
  expect(await curl('changes/export')).toMatchObject({ code: 18, out: expect.stringContaining('\nexport,') })
  const cli = await sh('etcdscope export-changes')
  expect(cli).toMatchObject({ code: 1, err: expect.stringContaining('ended before it was complete') })
})

it('keeps the headers small whatever the request repeats', async () => {
  const presets = Array(50).fill('admission').join()
  const { out } = await curl(`changes/export?preset=${presets}`, '-D - -o /dev/null')
  expect(out).toMatch(/filename="prod-admission.{200,226}\.csv"/)
  const search = `q=${'x'.repeat(5_000)}`
  const page = await sh(`curl -fsS "$ETCDSCOPE_URL/c/prod?${search}"`)
  expect(page.out).toContain(`content="0;url=/c/prod/overview?${search}"`)
})

it('fails curl if the server dies during a verification', async () => {
  slowDown({ verify: { ms: 10 * slowMs } })
  const plain = curl('verify', '-N -o begun')
  await until('the first byte', () => readdirSync(folder).includes('begun') || null)
  process.kill(product.serverPid(), 'SIGKILL')
  expect(await plain).toMatchObject({ code: 18 })
})
