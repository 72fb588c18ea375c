import { spawn } from 'node:child_process'
import { existsSync } from 'node:fs'
import { mkdtemp, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import path from 'node:path'
import { setTimeout as passed } from 'node:timers/promises'
import { openReader } from '../../lib/store'
import { openSqlite } from '../../lib/store/sql/engine/sqlite'
import { headRevision } from '../support/etcdOracle'
import { startProduct } from '../support/product'
import { until } from '../support/until'
import { bundleProgram, discardLoad, discardProgram, prepareLoad, runLoad } from './benchProcess'
import { besideEtcdctl } from './etcdctlWatch'
import { processesUnder, processorSeconds, programOf, report, residentMiB, storedRevision } from './measure'
import { size, startSizedEtcd } from './size'

/**
 * What watching costs the machine: processor time of all processes for each event, over that of `etcdctl watch` with
 * the same events, and while nothing happens; and resident memory. Beside it what a program takes that only asks, receives
 * and writes down (`bareRecorder.ts`).
 */

const puts = 60_000
const clients = 400
const restSeconds = 30
/** The start of the program is not its rest: code is compiled, the first samples are rolled up. */
const settleMs = 60_000
const restGoal = {
  bound: 1,
  sense: 'at most',
  why: 'Asking each second and scraping every five is what the bare recorder takes; the rest keeps the answers and evaluates the rules. Less would tell later of a lost leader.',
} as const
const memoryGoal = {
  bound: 450,
  sense: 'at most',
  why: 'Many keys fill the bounded caches of keys, values and pages, which spare each change a read; and Node gives back slowly what a first read took.',
} as const
const eventGoal = {
  bound: 3,
  sense: 'at most',
  why: 'etcdctl keeps nothing. Beyond the bare recorder: redaction, the hash chain, differences that make the record small, indexes and rules; `npm run bench budget` has each.',
} as const

await prepareLoad()
const results: boolean[] = []
const peerMicros = await withEtcdctl()
const bare = await withBareRecorder()
await withEtcdscope()
await discardLoad()
process.exitCode = results.every(Boolean) ? 0 : 1

/** Microseconds of processor time for each event. */
function withEtcdctl(): Promise<number> {
  return besideEtcdctl(async ({ endpoint, pid }) => {
    const from = processorSeconds([pid])
    await runLoad(endpoint, 'count', puts, clients, size.valueBytes)
    return ((processorSeconds([pid]) - from) * 1e6) / puts
  })
}

async function withBareRecorder(): Promise<{ micros: number; restPercent: number }> {
  const program = 'bareRecorder'
  const folder = await mkdtemp(path.join(tmpdir(), 'etcdscope-bare-'))
  const { etcd, endpoint, head } = await startSizedEtcd()
  const file = path.join(folder, 'events.db')
  const child = spawn(process.execPath, [await bundleProgram(program), endpoint, file, String(head)], {
    stdio: 'inherit',
  })
  try {
    await etcd.etcdctl('put', 'first', 'one')
    const stored = () => (existsSync(file) ? countOf(file) : 0)
    await until('the first event to be written', () => stored() > 0, 30_000)
    const restPercent = sumOf(await atRest([child.pid ?? 0]))
    const from = processorSeconds([child.pid ?? 0])
    await runLoad(endpoint, 'count', puts, clients, size.valueBytes)
    await until('all events to be written', () => stored() > puts, 60_000)
    return { micros: ((processorSeconds([child.pid ?? 0]) - from) * 1e6) / puts, restPercent }
  } finally {
    child.kill('SIGKILL')
    await etcd.stop()
    await discardProgram(program)
    await rm(folder, { recursive: true, force: true })
  }
}

/** Percent of a core, of each. */
async function atRest(pids: readonly number[]): Promise<number[]> {
  await passed(settleMs)
  const from = pids.map((pid) => processorSeconds([pid]))
  await passed(restSeconds * 1_000)
  return pids.map((pid, at) => (100 * (processorSeconds([pid]) - (from[at] ?? 0))) / restSeconds)
}

function sumOf(figures: readonly number[]): number {
  return figures.reduce((a, b) => a + b, 0)
}

function countOf(file: string): number {
  const db = openSqlite(file, { readOnly: true, busyTimeoutMs: 1_000 })
  try {
    return db.hasTable('change') ? Number(db.prepare('SELECT count(*) FROM change').get()?.[0]) : 0
  } finally {
    db.close()
  }
}

async function withEtcdscope(): Promise<void> {
  const { etcd, endpoint, head: first } = await startSizedEtcd()
  const product = await startProduct({ ETCDCTL_ENDPOINTS: endpoint })
  const reader = await openReader({ databaseUrl: product.databaseUrl })
  try {
    await until('the record to be live', async () => (await storedRevision(reader)) >= first, 300_000)
    const pids = processesUnder(product.serverPid() ?? 0)
    const named = (figures: readonly number[], digits: number) =>
      pids.map((pid, at) => `${programOf(pid)} ${figures[at]?.toFixed(digits)}`).join(', ')
    const rest = await atRest(pids)
    const resting = `of a core (${named(rest, 2)}), a bare recorder ${bare.restPercent.toFixed(2)} %`
    const memory = pids.reduce((sum, pid) => sum + residentMiB(pid), 0)
    results.push(
      report('processor time at rest', sumOf(rest), ' %', restGoal, resting),
      report('resident memory at rest', memory, ' MiB', memoryGoal, 'all processes'),
    )

    for (const when of ['while the code is compiled', 'from then on']) {
      const from = pids.map((pid) => processorSeconds([pid]))
      await runLoad(endpoint, 'count', puts, clients, size.valueBytes)
      const head = Number(await headRevision(etcd))
      await until('all of it to be stored', async () => (await storedRevision(reader)) >= head, 60_000)
      const micros = pids.map((pid, at) => ((processorSeconds([pid]) - (from[at] ?? 0)) * 1e6) / puts)
      const peers = `etcdctl ${Math.round(peerMicros)} µs, a bare recorder ${Math.round(bare.micros)} µs`
      const shares = `${Math.round(sumOf(micros))} µs (${named(micros, 0)}), ${peers}`
      results.push(report(`processor time for each event, ${when}`, sumOf(micros) / peerMicros, '×', eventGoal, shares))
    }
  } finally {
    await reader.close()
    await product.dispose()
    await etcd.stop()
  }
}
