import { execFile, spawn } from 'node:child_process'
import { mkdtemp, rm, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import path from 'node:path'
import { promisify } from 'node:util'
import { freePorts } from '../network/freePorts'
import { program } from '../processes/programs'
import { until } from '../until'

/** Runs the installed Prometheus, which scrapes the given targets. */

const run = promisify(execFile)

export interface PrometheusServer {
  readonly port: number
  readonly version: string
  /** Returns the `instance` labels for which the rule is firing. */
  firing(rule: string): Promise<string[]>
  /** Evaluates PromQL at a time. The result is keyed by the `instance` label. */
  query(promql: string, atMs: number): Promise<Map<string, number>>
  stop(): Promise<void>
}

export async function startPrometheus(options: {
  targets: readonly string[]
  rule?: { name: string; expr: string }
  intervalSeconds: number
  /** A pattern of metric names that are not stored. */
  dropped?: string
}): Promise<PrometheusServer> {
  const binary = program('prometheus')
  const folder = await mkdtemp(path.join(tmpdir(), 'etcdscope-prometheus-'))
  const [port = 0] = await freePorts(1)
  const interval = `${options.intervalSeconds}s`
  await writeFile(
    path.join(folder, 'rules.yml'),
    JSON.stringify({
      groups: [
        {
          name: 'bench',
          rules: options.rule ? [{ alert: options.rule.name, expr: options.rule.expr, for: '0s' }] : [],
        },
      ],
    }),
  )
  await writeFile(
    path.join(folder, 'prometheus.yml'),
    JSON.stringify({
      global: { scrape_interval: interval, scrape_timeout: interval, evaluation_interval: interval },
      rule_files: ['rules.yml'],
      scrape_configs: [
        {
          job_name: 'etcd',
          static_configs: [{ targets: options.targets }],
          metric_relabel_configs: options.dropped
            ? [{ source_labels: ['__name__'], regex: options.dropped, action: 'drop' }]
            : [],
        },
      ],
    }),
  )
  const child = spawn(
    binary,
    [
      `--config.file=${path.join(folder, 'prometheus.yml')}`,
      `--storage.tsdb.path=${path.join(folder, 'data')}`,
      `--web.listen-address=127.0.0.1:${port}`,
    ],
    { stdio: 'ignore' },
  )
  process.on('exit', () => child.kill('SIGKILL'))
  const exited = new Promise<void>((resolve) => child.once('exit', () => resolve()))
  const getJson = async (route: string) => (await fetch(`http://127.0.0.1:${port}${route}`)).json()
  const server: PrometheusServer = {
    port,
    version: /version (\S+)/.exec((await run(binary, ['--version'])).stdout)?.[1] ?? 'unknown',
    async firing(rule) {
      const response = (await getJson('/api/v1/alerts')) as {
        data: { alerts: { labels: Record<string, string>; state: string }[] }
      }
      return response.data.alerts
        .filter(({ labels, state }) => labels.alertname === rule && state === 'firing')
        .map(({ labels }) => labels.instance ?? '')
    },
    async query(promql, atMs) {
      const { data } = await getJson(
        `/api/v1/query?${new URLSearchParams({ query: promql, time: String(atMs / 1000) })}`,
      )
      return new Map(data.result.map(({ metric, value }) => [metric.instance, Number(value[1])]))
    },
    async stop() {
      child.kill('SIGTERM')
      await exited
      await rm(folder, { recursive: true, force: true })
    },
  }
  await until('Prometheus to be ready', async () => {
    const response = await fetch(`http://127.0.0.1:${port}/-/ready`).catch(() => null)
    return response?.ok === true
  })
  return server
}
