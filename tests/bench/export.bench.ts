import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { closeSync, mkdtempSync, openSync, rmSync, statSync } from 'node:fs'
import { tmpdir } from 'node:os'
import path from 'node:path'
import { systemClock } from '../../lib/core/clock'
import { openWriter } from '../../lib/store'
import { put } from '../unit/api/recordedStore'
import { report, watchMemory } from './measure'

/** Times a CLI export of a million changes against gzip, and compares its memory with an export a tenth as large. */

const changes = Number(process.env.ETCDSCOPE_BENCH_CHANGES ?? 1_000_000)
const objects = 10_000
const folder = mkdtempSync(path.join(tmpdir(), 'etcdscope-export-'))
const databaseUrl = `file:${path.join(folder, 'etcdscope.db')}`
const program = path.resolve(import.meta.dirname, '../../dist/etcdscope.js')

function changeAt(index: number) {
  const [name, version] = [`map-${index % objects}`, Math.floor(index / objects) + 1]
  const value = { apiVersion: 'v1', kind: 'ConfigMap', metadata: { name, namespace: 'shop' }, data: { n: `${index}` } }
  return put(index + 1, `/registry/configmaps/shop/${name}`, JSON.stringify(value), {
    resource: 'configmaps',
    namespace: 'shop',
    name,
    atMs: 1_700_000_000_000 + index,
    op: version === 1 ? 'create' : 'update',
    version: BigInt(version),
    createRevision: BigInt((index % objects) + 1),
  })
}

async function run(command: string, args: string[], output: string) {
  const [startedMs, file] = [performance.now(), openSync(output, 'w')]
  const env = { ...process.env, DATABASE_URL: databaseUrl }
  const child = spawn(command, args, { env, stdio: ['ignore', file, 'inherit'] })
  const stop = watchMemory({ child: () => child.pid })
  const [code] = await once(child, 'exit')
  closeSync(file)
  if (code !== 0) throw new Error(`${command} exited with status ${code}.`)
  return { seconds: (performance.now() - startedMs) / 1_000, memoryMiB: stop().child ?? Number.NaN }
}

try {
  const writer = await openWriter({ databaseUrl, clock: systemClock })
  const cluster = await writer.ensureCluster('prod', 'etcd', false)
  const ownership = await writer.acquire(cluster, 'bench', 3_600_000, Date.now())
  for (let from = 0; from < changes; from += 5_000) {
    const batch = Array.from({ length: 5_000 }, (_, index) => changeAt(from + index))
    await writer.append({ cluster, epoch: 1, ownership, changes: batch, through: BigInt(from + batch.length) })
  }
  await writer.close()

  const csv = path.join(folder, 'changes.csv')
  const tenthEnd = new Date(changeAt(changes / 10).atMs).toISOString()
  const tenth = await run(process.execPath, [program, 'export-changes', '--to', tenthEnd], csv)
  const all = await run(process.execPath, [program, 'export-changes'], csv)
  const gzip = await run('gzip', ['--stdout', csv], '/dev/null')
  const sizeMiB = Math.round(statSync(csv).size / 2 ** 20)
  console.log(
    `${changes} changes, ${sizeMiB} MiB: ${all.seconds.toFixed(0)} s, ${(all.seconds / gzip.seconds).toFixed(0)}× gzip`,
  )
  const detail = `of a tenth of the changes: ${Math.round(all.memoryMiB)} MiB`
  process.exitCode = Number(
    !report('memory', all.memoryMiB / tenth.memoryMiB, '×', { bound: 2, sense: 'at most' }, detail),
  )
} finally {
  rmSync(folder, { recursive: true, force: true })
}
