import { once } from 'node:events'
import { existsSync } from 'node:fs'
import { mkdtemp, readFile, rm } from 'node:fs/promises'
import { hostname, tmpdir } from 'node:os'
import path from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { crc32 } from 'node:zlib'
import { etcdBinary } from '../../support/etcd/etcdBinaries'
import { seededRandom } from '../../support/generators/seededRandom'
import { captureStored, type FaultRecording, type Truth } from '../../support/history/faultRecording'
import { until } from '../../support/until'
import { ambiguousFaults } from './ambiguousFaults'
import { clientFaults } from './clientFaults'
import { clusterFaults } from './clusterFaults'
import { electionFaults } from './electionFaults'
import { FaultCluster, type Node } from './faultCluster'
import { harmless } from './harmless'
import { maintenanceFaults } from './maintenanceFaults'
import { memberFaults } from './memberFaults'
import { misleadingFaults } from './misleadingFaults'
import { operatorFaults } from './operatorFaults'
import type { Run, Scenario } from './scenario'

export const scenarios: readonly Scenario[] = [
  memberFaults,
  clientFaults,
  ambiguousFaults,
  operatorFaults,
  clusterFaults,
  misleadingFaults,
  maintenanceFaults,
  electionFaults,
  harmless,
].flat()

const baselineMs = 35_000
const recoveryMs = 16_000

interface Options {
  readonly seed: number
  /** The bundle of `journalProcess.ts`. */
  readonly collectorFile: string
  readonly faultMs?: number
}

/** Runs one scenario on a new cluster while the collector records it. */
export async function recordScenario(scenario: Scenario, options: Options): Promise<FaultRecording> {
  const { seed, collectorFile, faultMs = 45_000 } = options
  const random = seededRandom(crc32(`${seed} ${scenario.name}`))
  const parameters: Record<string, number> = {}
  const pick = (name: string, min: number, max: number) =>
    (parameters[name] = min + Math.floor(random() * (max - min + 1)))
  const binaries = await etcdBinary(scenario.version ?? (random() < 0.25 ? '3.4' : '3.5'))
  // The data is kept in memory, so that a busy disk does not add a second fault.
  const folder = await mkdtemp(path.join(existsSync('/dev/shm') ? '/dev/shm' : tmpdir(), 'etcdscope-faults-'))
  const [databaseUrl, journal] = [`file:${path.join(folder, 'etcdscope.db')}`, path.join(folder, 'journal')]
  const cluster = new FaultCluster(folder, binaries)
  const stopLoad = new AbortController()
  try {
    await cluster.start(scenario.cluster ?? {})
    const role = scenario.role ?? (random() < 0.4 ? 'leader' : 'follower')
    let endMs = 0
    const run: Run = {
      cluster,
      ...(await chooseTarget(cluster, role, random)),
      pick,
      hold: () => sleep(Math.max(0, endMs - Date.now())),
      repeat: (intervalMs, step) => repeat(intervalMs, () => endMs, step),
    }
    await scenario.prepare?.(run)
    const endpoints = cluster.nodes.map(({ url }) => url).join(',')
    const optional = [String(scenario.hashIntervalMs ?? ''), scenario.password ?? '']
    const collector = cluster.spawn(process.execPath, [collectorFile, databaseUrl, journal, endpoints, ...optional])
    const requests = runLoad(
      cluster.nodes,
      scenario.requestIntervalMs ?? pick('requestIntervalMs', 400, 900),
      stopLoad.signal,
    )
    await until('the collector to store its first results', () => existsSync(journal))
    const fromMs = Date.now()
    await sleep(baselineMs)
    const faultFromMs = Date.now()
    endMs = faultFromMs + faultMs
    await scenario.inject(run, collector)
    const faultToMs = Date.now()
    await sleep(recoveryMs)
    if (collector.exitCode !== null) throw new Error(`The collector exited with code ${collector.exitCode}`)
    collector.kill('SIGKILL')
    await once(collector, 'exit')
    const { name, kinds, vagueKinds = [], members = () => (kinds.length === 0 ? [] : [run.target]) } = scenario
    const truth: Truth = {
      scenario: name,
      seed,
      version: binaries.version,
      role,
      parameters,
      kinds,
      vagueKinds,
      members: members(run).map((node) => node.name),
      fromMs,
      faultFromMs,
      faultToMs,
      toMs: Date.now(),
      clients: summarize(requests.filter(({ atMs }) => atMs >= faultFromMs && atMs <= faultToMs)),
    }
    const logs: Record<string, string> = {}
    for (const { name: member, etcd } of cluster.nodes) {
      const text = await readFile(etcd.logFile, 'utf8')
      logs[member] = text
        .replaceAll(binaries.etcd, '/usr/bin/etcd')
        .replaceAll(folder, '/var/lib/etcd')
        .replaceAll(`"${hostname()}"`, '"localhost"')
    }
    return { truth, logs, ...(await captureStored(databaseUrl, journal)) }
  } finally {
    stopLoad.abort()
    await cluster.stop()
    await rm(folder, { recursive: true, force: true })
  }
}

async function chooseTarget(cluster: FaultCluster, role: Truth['role'], random: () => number) {
  const leader = await cluster.leader()
  const followers = cluster.nodes.filter((node) => node !== leader)
  const [a, b] = (random() < 0.5 ? followers : followers.toReversed()) as [Node, Node]
  return role === 'leader' ? { target: leader, others: [a, b] as const } : { target: a, others: [leader, b] as const }
}

async function repeat(intervalMs: number, endMs: () => number, step: (count: number) => unknown): Promise<void> {
  for (let count = 0; Date.now() < endMs(); count++) {
    const next = sleep(Math.min(intervalMs, endMs() - Date.now()))
    await (async () => await step(count))().catch(() => undefined)
    await next
  }
}

interface Request {
  readonly member: string
  readonly atMs: number
  readonly tookMs: number
  readonly ok: boolean
}

/** Alternates puts and reads through every member. The returned list grows as the requests end. */
export function runLoad(
  nodes: readonly Pick<Node, 'name' | 'client'>[],
  intervalMs: number,
  signal: AbortSignal,
): readonly Request[] {
  const requests: Request[] = []
  let count = 0
  const timer = setInterval(() => {
    const turn = count++
    const { name: member, client } = nodes[turn % nodes.length] as Node
    const [key, atMs] = [`/app/services/${turn % 7}`, Date.now()]
    const done = (ok: boolean) => () => requests.push({ member, atMs, tookMs: Date.now() - atMs, ok })
    const request = turn % 2 === 0 ? client.put(key).value(`state ${turn}`.padEnd(200)).exec() : client.get(key).exec()
    request.then(done(true), done(false))
  }, intervalMs / nodes.length)
  signal.addEventListener('abort', () => clearInterval(timer))
  return requests
}

export function summarize(requests: readonly Request[]): Truth['clients'] {
  const byMember = [...new Set(requests.map(({ member }) => member))].sort().map((member) => {
    const own = requests.filter((request) => request.member === member).sort((a, b) => a.tookMs - b.tookMs)
    const medianMs = own[own.length >> 1]?.tookMs ?? 0
    return [member, { requests: own.length, failed: own.filter(({ ok }) => !ok).length, medianMs }] as const
  })
  return Object.fromEntries(byMember)
}
