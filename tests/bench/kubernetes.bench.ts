/**
 * The main benchmark. It replays Kubernetes writes at 150 per second, with etcdscope and `etcdctl watch` attached to
 * the same etcd. It reports the medians of five 20-second rounds after a warm-up.
 */
import { spawn } from 'node:child_process'
import { readFileSync } from 'node:fs'
import { setTimeout as sleep } from 'node:timers/promises'
import { Etcd3 } from 'etcd3'
import { median } from '../../lib/core/median'
import { openReader } from '../../lib/store'
import { etcdBinary } from '../support/etcd/etcdBinaries'
import { startEtcd } from '../support/etcd/etcdServer'
import { readRecordedHistory } from '../support/history/recordedHistory'
import { startProduct } from '../support/product/product'
import { until } from '../support/until'
import { cpuSeconds, processesUnder, programOf, quantile, report, residentMiB, storedRevision } from './measure'
import { replicate } from './replicatedHistory'

const [perSecond, roundSeconds, warmUpRounds, rounds] = [150, 20, 3, 5]
const perRound = perSecond * roundSeconds

const etcd = await startEtcd({ version: '3.5', members: 1 })
const [endpoint] = etcd.endpoints
const client = new Etcd3({ hosts: endpoint })
const { etcdctl } = await etcdBinary('3.5')
const watch = spawn(etcdctl, [`--endpoints=${endpoint}`, 'watch', '', '--prefix'], { stdio: 'ignore' })
const product = await startProduct({ ETCDCTL_ENDPOINTS: endpoint })
const reader = await openReader({ databaseUrl: product.databaseUrl })
const events = replicate(readRecordedHistory(), Number.MAX_SAFE_INTEGER)
const latencies: number[] = []

const writtenBytes = (pids: readonly number[]) =>
  pids.reduce((sum, pid) => sum + Number(/^write_bytes: (\d+)/m.exec(readFileSync(`/proc/${pid}/io`, 'utf8'))?.[1]), 0)

async function write(timesCommit: boolean): Promise<void> {
  const { op, key, value } = events.next().value
  const { header } = await (op === 'put' ? client.put(key).value(value) : client.delete().key(key))
  const writtenMs = performance.now()
  if (!timesCommit) return
  while ((await storedRevision(reader)) < Number(header.revision)) await sleep(20)
  latencies.push(performance.now() - writtenMs)
}

async function load(): Promise<void> {
  const startedMs = performance.now()
  const writes: Promise<void>[] = []
  for (let i = 0; i < perRound; i++) {
    await sleep(Math.max(0, startedMs + (i * 1_000) / perSecond - performance.now()))
    writes.push(write(i % 47 === 0))
  }
  await Promise.all(writes)
}

try {
  await write(false)
  await until('the first change', async () => (await storedRevision(reader)) > 1, 60_000)
  const ours = processesUnder(product.serverPid())
  const etcdPids = processesUnder(process.pid).filter((pid) => readFileSync(`/proc/${pid}/comm`, 'utf8') === 'etcd\n')
  const counters = () => [
    ...[ours, [watch.pid], etcdPids].map(cpuSeconds),
    ...[ours, etcdPids].map(writtenBytes),
    ...ours.map((pid) => cpuSeconds([pid])),
  ]
  const results: number[][] = []
  for (let round = 0; round < warmUpRounds + rounds; round++) {
    if (round === warmUpRounds) latencies.length = 0
    const before = counters()
    await load()
    if (round >= warmUpRounds) results.push(counters().map((after, at) => after - before[at]))
  }
  const medianOf = (pick: (round: number[]) => number) => median(results.map(pick))
  const percent = (at: number) => `${medianOf((round) => (100 * round[at]) / roundSeconds).toFixed(1)}%`
  const kib = (at: number) => `${medianOf((round) => round[at] / perRound / 1024).toFixed(1)} KiB`
  const parts = ours.map((pid, at) => `${programOf(pid)} ${percent(5 + at)}`).join(', ')
  const atMost = (bound: number) => ({ bound, sense: 'at most' as const })
  const met = [
    report(
      'CPU over etcdctl watch',
      medianOf(([cpu, peer]) => cpu / peer),
      '×',
      atMost(3),
      `${percent(0)} of a core (${parts}), etcdctl ${percent(1)}, etcd ${percent(2)}`,
    ),
    report(
      "Bytes written over etcd's",
      medianOf((round) => round[3] / round[4]),
      '×',
      atMost(0.5),
      `${kib(3)} per change, etcd ${kib(4)}`,
    ),
    report(
      'From write to disk, p99',
      quantile(latencies, 0.99),
      ' ms',
      atMost(1_000),
      `median ${Math.round(median(latencies))} ms`,
    ),
  ]
  console.log(`      Memory under this load: ${Math.round(ours.reduce((sum, pid) => sum + residentMiB(pid), 0))} MiB`)
  process.exitCode = met.every(Boolean) ? 0 : 1
} finally {
  watch.kill()
  client.close()
  await reader.close()
  await product.dispose()
  await etcd.stop()
}
