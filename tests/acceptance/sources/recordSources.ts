import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { existsSync, readFileSync, writeFileSync } from 'node:fs'
import { hostname } from 'node:os'
import path from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { captureStored } from '../../support/history/faultRecording'
import { type Action, type PrometheusSeries, saveSources } from '../../support/history/sourceRecording'
import { freePorts } from '../../support/network/freePorts'
import { startPrometheusProgram } from '../../support/prometheus/prometheusPrograms'
import { until } from '../../support/until'
import { runLoad, summarize } from '../faults/driver'
import { tapeApiserver } from './apiTape'
import { type Machine, metricsPort, startMachines } from './machines'
import { type Run, scenarios } from './scenarios'

const baselineMs = 40_000
const recoveryMs = 35_000

/** Runs one scenario on a new control plane, and records it through every source at the same time. */
export async function recordSources(scenario: string, collectorFile: string, into: string) {
  const machines = await startMachines()
  const { folder, founders, binaries } = machines
  const file = (name: string) => path.join(folder, name)
  const [databaseUrl, journal, targetsFile] = [`file:${file('etcdscope.db')}`, file('journal'), file('targets.json')]
  const endpoints = founders.map(({ etcd }) => etcd.endpoint).join()
  const collector = spawn(process.execPath, [collectorFile, databaseUrl, journal, endpoints], {
    stdio: ['ignore', 'ignore', 'inherit'],
  })
  const killCollector = () => collector.kill('SIGKILL')
  process.on('exit', killCollector)
  const ended = new AbortController()
  let prometheus: Awaited<ReturnType<typeof startPrometheusProgram>> | undefined
  try {
    const targetOf = ({ name, host }: Machine) => ({
      targets: [`${host.address}:${metricsPort}`],
      labels: { namespace: 'kube-system', pod: `etcd-${name}` },
    })
    const scrape: Run['scrape'] = (scraped) => writeFileSync(targetsFile, JSON.stringify(scraped.map(targetOf)))
    scrape(founders)
    prometheus = await startPrometheusProgram('prometheus', (await freePorts(1))[0] ?? 0, folder, {
      scrape_configs: [{ job_name: 'kube-etcd', scrape_interval: '15s', file_sd_configs: [{ files: [targetsFile] }] }],
    })
    const api = tapeApiserver(machines.plane.kubeconfig, ended.signal)
    const requests = runLoad(founders, 500, ended.signal)
    await until('the collector to store its first results', () => existsSync(journal))
    const fromMs = Date.now()
    await sleep(baselineMs)

    const ids = new Map<Machine, string>()
    const identify = async () => {
      const unknown = machines.all.filter((one) => one.etcd.pid !== null && !ids.has(one))
      for (const machine of unknown) ids.set(machine, await machines.idOf(machine))
    }
    await identify()
    const actions: Action[] = []
    const act: Run['act'] = async (action, machine, work) => {
      const atMs = Date.now()
      await work()
      actions.push({ action, member: machine?.name ?? null, atMs, doneMs: Date.now() })
    }
    const leader = await machines.leader()
    const followers = founders.filter((one) => one !== leader) as [Machine, Machine]
    const faultFromMs = Date.now()
    await scenarios[scenario]?.({ machines, leader, followers, act, scrape })
    const faultToMs = Date.now()
    await sleep(recoveryMs)
    await identify()

    if (collector.exitCode !== null) throw new Error(`The collector exited with code ${collector.exitCode}`)
    const toMs = Date.now()
    ended.abort()
    collector.kill('SIGKILL')
    await once(collector, 'exit')
    const clients = summarize(requests.filter(({ atMs }) => atMs >= faultFromMs && atMs <= faultToMs))
    const truth = {
      scenario,
      seed: 1,
      version: binaries.version,
      role: 'leader' as const,
      parameters: {},
      clients,
      kinds: [],
      vagueKinds: [],
      members: [],
      fromMs,
      faultFromMs,
      faultToMs,
      toMs,
    }
    const logs = Object.fromEntries([...ids.keys()].map(({ name, etcd }) => [name, readFileSync(etcd.logFile, 'utf8')]))
    const anonymize = (text: string) =>
      text
        .replaceAll(binaries.etcd, '/usr/bin/etcd')
        .replaceAll(folder, '/var/lib/etcd')
        .replaceAll(`"${hostname()}\\"`, '"localhost\\"')
    saveSources(
      into,
      { truth, logs, ...(await captureStored(databaseUrl, journal)) },
      {
        members: [...ids].map(([{ name, host }, id]) => ({ name, id, address: host.address })),
        actions: actions.sort((a, b) => a.atMs - b.atMs),
        api,
        prometheus: await readJob(prometheus.url),
      },
      anonymize,
    )
    return truth
  } finally {
    ended.abort()
    process.off('exit', killCollector)
    killCollector()
    await prometheus?.stop()
    await machines.plane.stop()
  }
}

/** Omits the 900 gRPC series per member that stay 0, except those that count handovers. */
async function readJob(url: string): Promise<PrometheusSeries[]> {
  const response = await fetch(`${url}/api/v1/query?${new URLSearchParams({ query: '{job="kube-etcd"}[1h]' })}`)
  const found: { metric: Record<string, string>; values: [number, string][] }[] = (await response.json()).data.result
  return found
    .filter(
      ({ metric: { grpc_method: method, grpc_code: code = 'OK' }, values }) =>
        method === undefined || (method === 'MoveLeader' && code === 'OK') || values.some(([, value]) => value !== '0'),
    )
    .map(({ metric, values }) => ({
      labels: metric,
      samples: values
        .map(([seconds, value]) => [Math.round(seconds * 1_000), Number(value)] as const)
        .filter(([, value]) => Number.isFinite(value)),
    }))
}
