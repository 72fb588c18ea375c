/**
 * Size and speed of a record of 1,000,000 changes: the recorded Kubernetes history, gone on with (replicatedHistory.ts
 * says how, so that no replica's bytes are another's), through the describer and the writer that the collector has,
 * read through lib/query by a reader of its own. Beside it the same history in git.
 *
 *   npm run bench history            some ten minutes, and 600 MB in the temporary folder while it runs
 *   HISTORY_CHANGES=100000 npm run bench history
 *   HISTORY_FILE=long.db npm run bench history      keeps the record; once it is there, only reads it
 */
import { existsSync, mkdtempSync, rmSync, statSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { openReader, type RecordReader } from '../../lib/store'
import { readRecordedHistory } from '../support/recordedHistory'
import { openTables } from '../support/recordTables'
import { seededRandom } from '../support/seededRandom'
import { packedGitBytes } from './gitPeer'
import { report } from './measure'
import { replicate } from './replicatedHistory'
import { timeReads } from './timeReads'
import { writeHistory } from './writeHistory'

const wanted = Number(process.env.HISTORY_CHANGES ?? 1_000_000)
/**
 * A commit costs git more the more files there are (844 bytes at 36,000 changes, 882 at 96,000, 905 at
 * 160,000), the database less (228 at the first, 220 at the last). This many take three minutes, a million far longer.
 */
const inGit = Math.min(wanted, 160_000)
const rounds = 200
const sizeGoal = {
  bound: 12,
  sense: 'at least',
  why: 'Values alone are a twenty-fifth. The rest is rows and indexes by which any version is found at once: in packed pages each change would be written twice (docs/adr/0004-size-and-search.md).',
} as const
const cluster = 'bench'

const recorded = readRecordedHistory()
const random = seededRandom(4)
const folder = mkdtempSync(join(tmpdir(), 'etcdscope-history-'))
const path = process.env.HISTORY_FILE ?? join(folder, 'record.db')
const results: boolean[] = []
try {
  if (!existsSync(path)) await reportSize()
  const reader = await openReader({ databaseUrl: `file:${path}` })
  for (const { name, goalMs, p95Ms, detail } of await timeReads(reader, cluster, { times: rounds, random })) {
    results.push(report(name, p95Ms, ' ms', { bound: goalMs, sense: 'at most', why: whySlow(name) }, detail))
  }
  await reader.close()
} finally {
  rmSync(folder, { recursive: true, force: true })
}
if (results.includes(false)) process.exitCode = 1

async function reportSize(): Promise<void> {
  const { rawBytes, bytesInGit } = await build()
  const bytes = statSync(path).size
  const perChange = bytes / wanted
  const rawPerChange = rawBytes / wanted
  const size = `${perChange.toFixed(1)} bytes a change of ${rawPerChange.toFixed(0)}, indexes included`
  results.push(report('raw values over database', rawPerChange / perChange, '×', sizeGoal, size))
  console.log(`      bytes a change by table: ${bytesByTable()}`)
  const gitBytes = await packedGitBytes(join(folder, 'git'), replicate(recorded, inGit))
  const git = `${inGit} changes: git ${(gitBytes / inGit).toFixed(0)} bytes each, database ${(bytesInGit / inGit).toFixed(0)}`
  results.push(report('packed git over database', gitBytes / bytesInGit, '×', { bound: 4, sense: 'at least' }, git))
}

function whySlow(read: string): string {
  if (read.includes('search')) {
    return 'Pages that have every three letters of the text are opened, in a millisecond each; an index of longer parts would be larger than the changes.'
  }
  if (read.includes('keys')) return 'Each key that ever was under the prefix is looked at.'
  if (read.includes('activity')) return 'Sums of ten minutes are added up.'
  return 'Hundreds of earlier values, or a page of summaries for each version, are unpacked: the price of the size.'
}

function bytesByTable(): string {
  const tables = openTables(path)
  const rows = tables.rows<{ name: string; pgsize: number }>(
    'SELECT name, pgsize FROM dbstat WHERE aggregate = true AND pgsize >= ? ORDER BY pgsize DESC',
    wanted,
  )
  tables.close()
  return rows.map(({ name, pgsize }) => `${name} ${Math.round(pgsize / wanted)}`).join(', ')
}

async function build(): Promise<{ rawBytes: number; bytesInGit: number }> {
  const databaseUrl = `file:${path}`
  const startedMs = performance.now()
  let observer: RecordReader | null = null
  let bytesInGit = 0
  const { rawBytes, appendMs } = await writeHistory({
    databaseUrl,
    cluster,
    changes: wanted,
    each: async (count, flush) => {
      if (count === inGit) {
        await flush()
        observer ??= await openReader({ databaseUrl })
        bytesInGit = await observer.sizeBytes()
      }
      if (count > 0 && count % 250_000 === 0) {
        console.log(`      ${count} changes after ${Math.round((performance.now() - startedMs) / 1000)} s`)
      }
    },
  })
  observer ??= await openReader({ databaseUrl })
  if (bytesInGit === 0) bytesInGit = await observer.sizeBytes()
  await observer.close()
  console.log(`      written: ${Math.round(wanted / (appendMs / 1000))} changes/s, without describing them`)
  return { rawBytes, bytesInGit }
}
