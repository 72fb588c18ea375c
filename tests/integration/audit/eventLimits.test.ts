import { execFile } from 'node:child_process'
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import path from 'node:path'
import { afterAll, beforeAll, expect, it } from 'vitest'
import { followLog } from '@/lib/collector/audit/followLog'
import { systemClock } from '@/lib/core/clock'
import { openWriter } from '@/lib/store'
import { isLongRun } from '../../support/longRun'

/** Tests audit log files with events that are too large or deeply nested. The import runs with a 384 MB heap. */

const folder = mkdtempSync(path.join(tmpdir(), 'etcdscope-audit-limits-'))
const databaseUrl = `file:${path.join(folder, 'etcdscope.db')}`
const file = path.join(folder, 'audit.log')

beforeAll(async () => {
  const writer = await openWriter({ databaseUrl, clock: systemClock })
  await writer.ensureCluster('prod', 'etcd', false)
  await writer.close()
})
afterAll(() => rmSync(folder, { recursive: true, force: true }))

const event = (id: string, body = '{}') =>
  `{"auditID":"${id}","stage":"ResponseComplete","verb":"create","requestReceivedTimestamp":"${new Date().toISOString()}","requestObject":${body}}`
const nested = (depth: number) => `${'['.repeat(depth)}${']'.repeat(depth)}`
const manyObjects = () => `[${'{},'.repeat(6_000_000)}{}]`
const longString = (mebibytes: number) => `"${'x'.repeat(mebibytes * 1024 * 1024)}"`

const writeLog = () => {
  const large = [event('wide', manyObjects()), event('long', longString(70))]
  writeFileSync(file, `${[event('first'), event('deep', nested(100_000)), ...large, event('last')].join('\n')}\n`)
}

function importAudit() {
  const program = path.resolve(import.meta.dirname, '../../../dist/etcdscope.js')
  const args = ['--max-old-space-size=384', program, 'import-audit', file, '--cluster', 'prod']
  return new Promise<{ code: unknown; output: string }>((resolve) => {
    const env = { NODE_ENV: 'production' as const, DATABASE_URL: databaseUrl }
    execFile(process.execPath, args, { cwd: folder, env }, (error, stdout, stderr) =>
      resolve({ code: error?.signal ?? error?.code ?? 0, output: stdout + stderr }),
    )
  })
}

it('imports deeply nested events, and skips and counts those that are too large', async () => {
  writeLog()
  const { code, output } = await importAudit()
  expect([code, output]).toEqual([0, expect.stringContaining('Skipped 2 lines')])
  expect(output).toMatch(/\b3 /)
})

it('says when retention removes the imported requests', async () => {
  const daysAgo = (days: number) => new Date(new Date().setUTCHours(-24 * days, 0, 0, 0)).toISOString()
  const importAt = async (time: string) => {
    const line = JSON.stringify({ ...JSON.parse(event(time)), requestReceivedTimestamp: time })
    writeFileSync(file, `${line}\n${line}\n`)
    return (await importAudit()).output
  }
  const [recent, expiry] = [daysAgo(10), daysAgo(-80)]
  expect(await importAt(recent)).toMatch(new RegExp(`1 audit request and skipped 1 duplicate\\..*until ${expiry}`, 's'))
  expect(await importAt(daysAgo(300))).toContain("2 requests are older than the cluster's audit.keep setting (90 d")
})

it('reports each oversized event of a followed log, and continues', async () => {
  writeLog()
  const stop = new AbortController()
  const seen = { ids: [] as string[], skipped: 0 }
  await followLog({
    file,
    sinceMs: null,
    clock: systemClock,
    signal: stop.signal,
    onSkipped: () => seen.skipped++,
    async onRequests(requests) {
      seen.ids.push(...requests.map(({ id }) => id))
      if (seen.ids.includes('last')) stop.abort()
    },
  })
  expect(seen).toEqual({ ids: ['first', 'deep', 'last'], skipped: 2 })
})

const documents: [string, () => string][] = [
  ['is nested more than 20,000 levels deep', () => nested(8_000_000)],
  ['contains an event with more than 2,000,000 JSON values', manyObjects],
  ['contains an event larger than 64 MiB', () => longString(70)],
]
it.each(documents.slice(0, isLongRun ? undefined : 1))('rejects an imported document that %s', async (reason, body) => {
  writeFileSync(file, `{"items": [${event('large', `\n${body()}`)}]}`)
  expect(await importAudit()).toEqual({ code: 1, output: expect.stringContaining(`${file} ${reason}.`) })
})
