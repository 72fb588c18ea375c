import { createReadStream, createWriteStream, mkdtempSync, readFileSync, rmSync, statSync } from 'node:fs'
import { tmpdir } from 'node:os'
import path from 'node:path'
import { Writable } from 'node:stream'
import { pipeline } from 'node:stream/promises'
import { createGzip, gunzipSync } from 'node:zlib'
import { importAudit } from '../../lib/archive/importAudit'
import { systemClock } from '../../lib/core/clock'
import { openAuditStore, openReader, openWriter } from '../../lib/store'
import { openTables } from '../support/history/databaseTables'
import { auditFile } from '../support/history/recordedAudit'
import { report } from './measure'

/**
 * Imports a million audit events generated from the fixture. It measures peak memory, and compares the import time with
 * the time that gzip takes on the same log. It also compares the fixture's size in the database with its gzipped size.
 */

const eventCount = Number(process.env.ETCDSCOPE_BENCH_EVENTS ?? 1_000_000)
const folder = mkdtempSync(path.join(tmpdir(), 'etcdscope-audit-'))
const recorded = gunzipSync(readFileSync(auditFile('audit.log.gz')))
  .toString('utf8')
  .trimEnd()
  .split('\n')

/** Repeats the fixture's events, each time 15 minutes later and with new IDs. */
async function writeLargeLog(file: string): Promise<void> {
  const out = createWriteStream(file)
  for (let round = 0, written = 0; written < eventCount; round++) {
    const id = round.toString(16).padStart(8, '0')
    const text = recorded
      .map((line) =>
        line
          .replace(/"auditID":"[0-9a-f]{8}/, `"auditID":"${id}`)
          .replaceAll(/"(requestReceivedTimestamp|stageTimestamp)":"([^"]+)"/g, (_, name: string, at: string) => {
            return `"${name}":"${new Date(Date.parse(at) + round * 900_000).toISOString()}"`
          }),
      )
      .join('\n')
    written += recorded.length
    if (!out.write(`${text}\n`)) await new Promise<void>((resolve) => out.once('drain', () => resolve()))
  }
  await new Promise<void>((resolve) => out.end(resolve))
}

async function importInto(name: string, file: string): Promise<{ databaseUrl: string; stored: number }> {
  const databaseUrl = `file:${path.join(folder, `${name}.db`)}`
  const writer = await openWriter({ databaseUrl, clock: systemClock })
  await writer.ensureCluster('prod', 'etcd', false)
  const reader = await openReader({ databaseUrl })
  const store = await openAuditStore({ databaseUrl, clock: systemClock })
  const { signal } = new AbortController()
  const { stored } = await importAudit({ file, cluster: 'prod', store, reader, log: () => undefined, signal })
  for (const one of [store, reader, writer]) await one.close()
  return { databaseUrl, stored }
}

/** Returns the size of the audit tables. */
function bytesStored(databaseUrl: string): number {
  const tables = openTables(databaseUrl)
  const bytes = Number(tables.cell("SELECT sum(pgsize) FROM dbstat WHERE name LIKE 'audit%'"))
  tables.close()
  return bytes
}

try {
  const long = path.join(folder, 'long.log')
  await writeLargeLog(long)
  const startedMs = performance.now()
  const { stored } = await importInto('long', long)
  const ours = (performance.now() - startedMs) / 1_000
  const memoryMiB = process.resourceUsage().maxRSS / 1_024
  const packingMs = performance.now()
  const discard = new Writable({ write: (_chunk, _encoding, done) => done() })
  await pipeline(createReadStream(long), createGzip(), discard)
  const gzip = (performance.now() - packingMs) / 1_000

  const { databaseUrl } = await importInto('recorded', auditFile('audit.log.gz'))
  const perEvent = bytesStored(databaseUrl) / recorded.length
  const packed = statSync(auditFile('audit.log.gz')).size / recorded.length
  const results = [
    report(
      `${stored} events`,
      ours / gzip,
      '×',
      { bound: 3, sense: 'at most' },
      `the time of gzip: ${Math.round(stored / ours)} events/s`,
    ),
    report('memory', memoryMiB, ' MiB', { bound: 600, sense: 'at most' }, 'of the importing process, at most'),
    report(
      'stored for each event',
      perEvent / packed,
      '×',
      { bound: 1, sense: 'at most' },
      `of the log in gzip: ${Math.round(perEvent)} bytes`,
    ),
  ]
  process.exitCode = results.every(Boolean) ? 0 : 1
} finally {
  rmSync(folder, { recursive: true, force: true })
}
