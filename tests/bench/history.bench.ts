/**
 * Measures the size and query latency of a database with 1,000,000 changes, and compares the size with git. The changes
 * come from replicatedHistory.ts. They are written with the collector's describer and writer, and read through
 * lib/query.
 *
 *   npm run bench history            takes about ten minutes and 600 MB of temporary files
 *   HISTORY_CHANGES=100000 npm run bench history
 *   HISTORY_FILE=long.db npm run bench history      keeps the database, and only reads it if it exists
 */
import { existsSync, mkdtempSync, rmSync, statSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { openReader, type StoreReader } from '../../lib/store'
import { seededRandom } from '../support/generators/seededRandom'
import { openTables } from '../support/history/databaseTables'
import { readRecordedHistory } from '../support/history/recordedHistory'
import { packedGitBytes } from './gitBaseline'
import { report } from './measure'
import { replicate } from './replicatedHistory'
import { timeReads } from './timeReads'
import { writeHistory } from './writeHistory'

const changeCount = Number(process.env.HISTORY_CHANGES ?? 1_000_000)
/**
 * The git comparison is limited to this many changes, which take three minutes. The limit favours git, because its
 * bytes per change grow with the number of files (844 at 36,000 changes, 882 at 96,000, 905 at 160,000). The database's
 * bytes per change fall from 228 to 220.
 */
const gitChangeCount = Math.min(changeCount, 160_000)
const rounds = 200
const sizeGoal = {
  bound: 12,
  sense: 'at least',
  why: 'Values take 4% of their raw size. The rest is the rows and indexes that locate any version directly. Packing them into pages would write each change twice (docs/adr/0004-size-and-search.md).',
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
  const perChange = bytes / changeCount
  const rawPerChange = rawBytes / changeCount
  const size = `${perChange.toFixed(1)} bytes a change of ${rawPerChange.toFixed(0)}, indexes included`
  results.push(report('raw values over database', rawPerChange / perChange, '×', sizeGoal, size))
  console.log(`      bytes a change by table: ${bytesByTable()}`)
  const gitBytes = await packedGitBytes(join(folder, 'git'), replicate(recorded, gitChangeCount))
  const git = `${gitChangeCount} changes: git ${(gitBytes / gitChangeCount).toFixed(0)} bytes each, database ${(bytesInGit / gitChangeCount).toFixed(0)}`
  results.push(report('packed git over database', gitBytes / bytesInGit, '×', { bound: 4, sense: 'at least' }, git))
}

function whySlow(read: string): string {
  if (read.includes('search')) {
    return 'Each page that contains all trigrams of the text is read, at 1 ms per page. An index of longer n-grams would be larger than the changes.'
  }
  if (read.includes('keys')) return 'Every key that ever existed under the prefix is scanned.'
  if (read.includes('activity')) return 'The query adds up ten-minute totals.'
  return 'Compression requires unpacking hundreds of earlier values, or one page of summaries per version.'
}

function bytesByTable(): string {
  const tables = openTables(path)
  const rows = tables.rows<{ name: string; pgsize: number }>(
    'SELECT name, pgsize FROM dbstat WHERE aggregate = true AND pgsize >= ? ORDER BY pgsize DESC',
    changeCount,
  )
  tables.close()
  return rows.map(({ name, pgsize }) => `${name} ${Math.round(pgsize / changeCount)}`).join(', ')
}

async function build(): Promise<{ rawBytes: number; bytesInGit: number }> {
  const databaseUrl = `file:${path}`
  const startedMs = performance.now()
  let observer: StoreReader | null = null
  let bytesInGit = 0
  const { rawBytes, appendMs } = await writeHistory({
    databaseUrl,
    cluster,
    changes: changeCount,
    each: async (count, flush) => {
      if (count === gitChangeCount) {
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
  console.log(`      written: ${Math.round(changeCount / (appendMs / 1000))} changes/s, without describing them`)
  return { rawBytes, bytesInGit }
}
