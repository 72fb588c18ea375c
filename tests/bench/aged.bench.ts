/**
 * Compares a history of 110 days with its first 11, and measures what outlives retention at 100 nodes. Recording takes
 * about 20 minutes, so the histories stay in `.cache/aged`. `BENCH_PARTS` selects among `work`, `screens` and `growth`.
 */
import { copyFileSync, existsSync, mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { keepAll } from '../../lib/contract'
import { systemClock } from '../../lib/core/clock'
import { dayMs, hourMs, minuteMs } from '../../lib/core/time/lengths'
import { openWriter } from '../../lib/store'
import { copyDatabase } from '../../lib/store/sql/copyDatabase'
import { launchBrowser } from '../support/browser/browser'
import { clickMs, firstViewOf, loadMs, mainScreens, quietScreen } from '../support/browser/screenCost'
import { hundredNodes, smallCluster } from '../support/history/agedCluster'
import { agedName, openAgedHistory, runRetention, writeAgedHistory } from '../support/history/agedHistory'
import { openTables } from '../support/history/databaseTables'
import { examinedBy, examinedByRequest, presentRequests, totalOf } from '../support/history/presentWork'
import { createDatabase, runSql, startPostgres } from '../support/postgresql/postgresServer'
import { startProduct } from '../support/product/product'
import { quantile, report } from './measure'

const cache = join(import.meta.dirname, '../../.cache/aged')
const scratch = mkdtempSync(join(tmpdir(), 'etcdscope-aged-'))
process.once('exit', () => rmSync(scratch, { recursive: true }))
const startMs = Math.floor(Date.now() / hourMs) * hourMs - 110 * dayMs
const atMost = (bound: number) => ({ bound, sense: 'at most' }) as const
const newFile = () => join(mkdtempSync(join(scratch, 'copy-')), 'etcdscope.db')

function rowsOf(databaseUrl: string, sql: string) {
  const tables = openTables(databaseUrl)
  const rows = tables.rows<Record<string, number>>(sql)
  tables.close()
  return rows
}

async function retain(databaseUrl: string, atMs: number, policy?: typeof keepAll) {
  const writer = await openWriter({ databaseUrl, clock: systemClock })
  await runRetention(writer, atMs, policy).finally(() => writer.close())
}

async function historyOf(days: number) {
  const [kept, file, toMs] = [join(cache, `${days}.db`), newFile(), startMs + days * dayMs]
  const databaseUrl = `file:${file}`
  if (existsSync(kept)) copyFileSync(kept, file)
  else await writeAgedHistory(databaseUrl, smallCluster(startMs, toMs), startMs, toMs)
  const [{ last_ms: nowMs }] = rowsOf(databaseUrl, 'SELECT last_ms FROM epoch')
  await retain(databaseUrl, nowMs)
  mkdirSync(cache, { recursive: true })
  copyFileSync(file, kept)
  return { databaseUrl, nowMs }
}

async function workAt(server: string, days: number) {
  const [{ databaseUrl, nowMs }, to] = [await historyOf(days), await createDatabase(server)]
  await copyDatabase({ databaseUrl, to })
  // At 11 days only heartbeats expire, so this policy gives both runs the same amount to remove.
  const policy = { ...keepAll, heartbeatsMs: 7 * dayMs }
  await retain(to, nowMs, policy)
  await runSql(to, 'VACUUM ANALYZE')
  const found: Record<string, Record<string, number>> = {}
  for (const name of Object.keys(presentRequests)) found[name] = await examinedByRequest(to, nowMs, name)
  found['hourly retention'] = await examinedBy(to, () => retain(to, nowMs + hourMs, policy))
  return found
}

async function work() {
  const server = await startPostgres('fsync=off', 'autovacuum=off')
  try {
    const [young, old] = [await workAt(server.url, 11), await workAt(server.url, 110)]
    for (const [name, counts] of Object.entries(old)) {
      const largest = Object.keys(counts)
        .slice(0, 4)
        .map((index) => `${index} ${young[name][index] ?? 0} to ${counts[index]}`)
      report(`Rows examined, ${name}`, totalOf(counts) / totalOf(young[name]), '×', atMost(1.5), largest.join(', '))
    }
  } finally {
    await server.dispose()
  }
}

/** Measures a page load and a click until the main panel is drawn, and the API bytes of the first view. */
async function screens() {
  const { databaseUrl } = await historyOf(110)
  const config = join(scratch, 'config.yaml')
  writeFileSync(config, 'clusters: []')
  const product = await startProduct({ DATABASE_URL: databaseUrl, ETCDSCOPE_CONFIG: config })
  const browser = await launchBrowser()
  const shown = mainScreens({ deployment: 'Deployment/shop/storefront', cronJob: 'CronJob/data/backup' })
  const base = `${product.address}/c/${agedName}`
  try {
    const page = await browser.newPage({ viewport: { width: 1280, height: 720 } })
    for (const [name, screen] of Object.entries(shown)) {
      const url = `${base}/${screen.path}${screen.path.includes('?') ? '&' : '?'}range=90d`
      const bytes = [...(await firstViewOf(page, url, screen)).values()].reduce((sum, size) => sum + size)
      const loads: number[] = []
      const clicks: number[] = []
      for (let round = 0; round < 5; round++) {
        loads.push(await loadMs(page, url, screen))
        await firstViewOf(page, `${base}/${quietScreen.path}`, quietScreen)
        clicks.push(await clickMs(page, url, screen))
      }
      const note = `a page load takes ${Math.round(quantile(loads, 0.5))} ms, and ${Math.round(bytes / 1000)} kB`
      report(`A click on ${name}, at 90 days`, quantile(clicks, 0.5), ' ms', atMost(500), note)
    }
  } finally {
    await browser.close()
    await product.dispose()
  }
}

async function bytesLeftOf(minutes: number): Promise<Record<string, number>> {
  const databaseUrl = `file:${newFile()}`
  const history = await openAgedHistory(databaseUrl, startMs)
  await history.record(hundredNodes(startMs, startMs + minutes * minuteMs))
  for (const days of [8, 31, 91]) await history.expire(startMs + days * dayMs)
  await history.close()
  const sizes = 'SELECT tbl_name, sum(pgsize) AS bytes FROM dbstat JOIN sqlite_master USING (name) GROUP BY tbl_name'
  return Object.fromEntries(rowsOf(databaseUrl, sizes).map((row) => [row.tbl_name, row.bytes]))
}

/** The difference between two lengths leaves out the live state. */
async function growth() {
  const [short, long] = [await bytesLeftOf(20), await bytesLeftOf(80)]
  const perDay = Object.entries(long).map(([table, bytes]) => [table, ((bytes - short[table]) * 24) / 1e6] as const)
  const { replaced_heads: heads, ...others } = Object.fromEntries(perDay)
  const parts = perDay.filter(([, mb]) => mb !== 0).map(([table, mb]) => `${table} ${mb.toFixed(1)}`)
  const note = `including ${heads.toFixed(1)} for saved heads`
  report('Left after retention, with edits', totalOf(others) + heads, ' MB a day', atMost(5), note)
  console.log(parts.join(', '))
}

for (const part of [work, screens, growth]) if (process.env.BENCH_PARTS?.includes(part.name) ?? true) await part()
