// @module-tag etcd
// @module-tag prometheus
// @module-tag node-exporter
// @module-tag browser

import { readFile, writeFile } from 'node:fs/promises'
import path from 'node:path'
import { gzipSync } from 'node:zlib'
import { afterAll, beforeAll, expect, it } from 'vitest'
import { launchBrowser, watchErrors } from '../../support/browser/browser'
import type { EtcdMember } from '../../support/etcd/etcdMember'
import { type EtcdCluster, startEtcd } from '../../support/etcd/etcdServer'
import { freePorts } from '../../support/network/freePorts'
import { startListening } from '../../support/processes/listeningProgram'
import { program } from '../../support/processes/programs'
import { type Product, startProduct } from '../../support/product/product'
import { runCli } from '../../support/product/runCli'
import { type RunningProgram, startPrometheusProgram } from '../../support/prometheus/prometheusPrograms'
import { until } from '../../support/until'

/**
 * Installs etcdscope after a real cluster has changed its leader four times. Prometheus scrapes the members on a
 * separate metrics port, as kube-prometheus-stack does, and also scrapes a second cluster and node_exporter.
 *
 * With ETCDSCOPE_TEST_RECORD=1, the test rewrites the recording that source.test.ts replays.
 */

let etcd: EtcdCluster
let other: EtcdCluster
let prometheus: RunningProgram
let startPrometheus: () => Promise<RunningProgram>
let stopExporter: () => Promise<void>
let product: Product
let env: Record<string, string>
/** The leader changes that etcd logged, oldest first. */
let elections: { from: string; to: string; atMs: number }[]
const instances = new Map<string, string>()

const getJson = async (url: string) => (await fetch(url)).json()
const api = (route: string, from = product) => getJson(`${from.address}/api/v1/clusters/default${route}`)
const promql = async (query: string) =>
  (await getJson(`${prometheus.url}/api/v1/query?${new URLSearchParams({ query })}`)).data.result
const leaderChanges = async () => (await api('/leader-changes?from=-1h')).items.toReversed()

async function loggedLeaders() {
  const logs = await Promise.all(etcd.members.map(({ logFile }) => readFile(logFile, 'utf8')))
  return logs
    .flatMap((log, index) =>
      log
        .split('\n')
        .filter((line) => line.includes('became leader at term'))
        .map((line) => ({ to: etcd.members[index].name, atMs: Date.parse(JSON.parse(line).ts) })),
    )
    .sort((a, b) => a.atMs - b.atMs)
}

async function leader(): Promise<EtcdMember> {
  const name = (await loggedLeaders()).at(-1)?.to
  return etcd.members.find((member) => member.name === name) as EtcdMember
}

/** Waits until Prometheus has seen the same leader in three scrapes of all members. */
const settled = () =>
  until('Prometheus to see one leader', async () => {
    const leaders = await promql('max_over_time(etcd_server_is_leader{job="kube-etcd"}[3s]) == 1')
    const steady = await promql('count_over_time(etcd_server_has_leader{job="kube-etcd"}[3s]) >= 3')
    const expected = instances.get((await leader()).name)
    return steady.length === 3 && leaders.length === 1 && leaders[0].metric.instance === expected
  })

async function changeLeader(
  fault: (old: EtcdMember) => Promise<unknown>,
  repair?: (old: EtcdMember) => Promise<unknown>,
) {
  const old = await leader()
  await fault(old)
  await until('a new leader', async () => (await leader()) !== old)
  if (repair) {
    const down = `max_over_time(up{instance="${instances.get(old.name)}"}[3s]) == 0`
    await until('Prometheus to miss the old leader', async () => (await promql(down)).length > 0)
    await repair(old)
  }
  await settled()
}

async function moveLeader(old: EtcdMember) {
  const { members } = JSON.parse(
    (await etcd.etcdctl('member', 'list', '-w', 'json')).replace(/"ID":(\d+)/g, '"ID":"$1"'),
  )
  await etcd.etcdctl('move-leader', BigInt(members.find(({ name }) => name !== old.name).ID).toString(16))
}

beforeAll(async () => {
  ;[etcd, other] = await Promise.all([
    startEtcd({ version: '3.5', members: 3, failover: true }),
    startEtcd({ version: '3.5' }),
  ])
  const [port, exporterPort, ...metricsPorts] = await freePorts(5)
  for (const [index, member] of etcd.members.entries()) {
    instances.set(member.name, `127.0.0.1:${metricsPorts[index]}`)
    await member.stop()
    await member.start(['--listen-metrics-urls', `http://${instances.get(member.name)}`])
  }
  const collectors = ['cpu', 'diskstats', 'pressure', 'timex', 'uname'].map((name) => `--collector.${name}`)
  const flags = [`--web.listen-address=127.0.0.1:${exporterPort}`, '--collector.disable-defaults', ...collectors]
  stopExporter = await startListening(program('node-exporter'), flags, exporterPort)
  const jobs = {
    'kube-etcd': [...instances.values()],
    'other-etcd': [new URL(other.endpoints[0]).host],
    'node-exporter': [`127.0.0.1:${exporterPort}`],
  }
  const scrape_configs = Object.entries(jobs).map(([job_name, targets]) => ({
    job_name,
    static_configs: [{ targets }],
  }))
  const config = { global: { scrape_interval: '1s' }, scrape_configs }
  startPrometheus = () => startPrometheusProgram('prometheus', port, etcd.folder, config)
  prometheus = await startPrometheus()
  await settled()

  const earlier = (await loggedLeaders()).length
  await changeLeader(moveLeader)
  await changeLeader(
    (old) => old.kill('SIGKILL'),
    (old) => old.start(),
  )
  await changeLeader(
    (old) => old.stop(),
    (old) => old.start(),
  )
  await changeLeader(
    (old) => old.kill('SIGSTOP'),
    (old) => old.kill('SIGCONT'),
  )
  const logged = await loggedLeaders()
  elections = logged.slice(earlier).map((one, index) => ({ ...one, from: logged[earlier + index - 1].to }))
  if (process.env.ETCDSCOPE_TEST_RECORD === '1') await record()

  env = { ETCDCTL_ENDPOINTS: etcd.endpoints[0], ETCDSCOPE_PROMETHEUS_URL: prometheus.url }
  product = await startProduct(env)
})
afterAll(async () => {
  await product?.dispose()
  await Promise.all([prometheus?.stop(), stopExporter?.()])
  await Promise.all([etcd?.stop(), other?.stop()])
})

async function record() {
  const names =
    'up|etcd_server_(id|is_leader|has_leader|leader_changes_seen_total|quota_backend_bytes)|etcd_network_active_peers|' +
    'process_start_time_seconds|etcd_disk_wal_fsync_duration_seconds_(bucket|sum)|' +
    'node_(uname_info|disk_io_time_seconds_total|pressure_cpu_waiting_seconds_total|timex_offset_seconds)'
  const series = await promql(`{__name__=~"${names}"}[1h]`)
  const ids = await promql('etcd_server_id{job="kube-etcd"}')
  const members = [...instances].map(([name, instance]) => {
    return { name, id: ids.find(({ metric }) => metric.instance === instance).metric.server_id }
  })
  // The recording must not describe the machine that made it.
  for (const { metric } of series.filter(({ metric }) => metric.__name__ === 'node_uname_info')) {
    Object.assign(metric, { nodename: 'node-1', domainname: '(none)', release: '6', version: '1' })
  }
  const file = path.join(import.meta.dirname, '../../fixtures/prometheus/leader-changes.json.gz')
  await writeFile(file, gzipSync(JSON.stringify({ members, elections, series })))
}

const backfilled = (from = product) =>
  until('the backfill', async () => {
    const status = (await api('', from)).prometheus
    return status?.backfill.reached === status?.backfill.from && status
  })

it('finds the members and their hosts in the connection check', async () => {
  const { code, out } = await runCli(['check'], { env })
  for (const [name, instance] of instances) expect(out).toContain(`${name} at ${instance}`)
  expect(out).toContain('node_exporter runs on the hosts of')
  expect(code).toBe(0)
})

it('lists the leader changes from before etcdscope was installed', async () => {
  expect(await backfilled()).toMatchObject({ error: null })
  await expect
    .poll(leaderChanges)
    .toMatchObject(
      elections.map(({ from, to }) => ({ fromName: from, toName: to, imported: { source: 'prometheus' } })),
    )
  for (const [index, { at, imported }] of (await leaderChanges()).entries()) {
    expect(Date.parse(imported.earliestAt)).toBeLessThanOrEqual(elections[index].atMs)
    // A sample has the time at which its scrape began, and a scrape takes at most a second.
    expect(Date.parse(at) + 1_000).toBeGreaterThanOrEqual(elections[index].atMs)
  }
})

it('shows the imported leader changes on the Overview and Members pages', async () => {
  const browser = await launchBrowser()
  try {
    const page = await browser.newPage()
    const errors = watchErrors(page)
    await page.goto(`${product.address}/c/default/overview`)
    for (const { from, to } of elections) {
      await page
        .getByRole('button', { name: `${from} to ${to}, from metrics` })
        .first()
        .waitFor()
    }
    await page.goto(`${product.address}/c/default/members`)
    const rows = page.getByLabel('Leader changes').getByRole('row').filter({ hasText: 'Prometheus' })
    // The first change was a handover, which etcd's MoveLeader counter shows.
    await expect.poll(() => rows.count()).toBe(elections.length - 1)
    expect(await page.getByLabel('Leader changes').getByRole('row').last().innerText()).toMatch(/\bplanned/)
    await rows.first().click()
    await page.getByText('derived from the samples in Prometheus').waitFor()
    expect(errors).toEqual([])
  } finally {
    await browser.close()
  }
})

it('stores host metrics for every member, and raises no alert about earlier leader changes', async () => {
  const { series } = await api('/series?metric=etcdscope_host_clock_offset_seconds&from=-1h')
  expect(series.map(({ labels }) => labels.member).sort()).toEqual(['m1', 'm2', 'm3'])
  const { items } = await getJson(`${product.address}/api/v1/alerts`)
  expect(items.filter(({ rule }) => /LeaderCh/.test(rule))).toEqual([])
})

it('shows an outage of Prometheus, keeps recording, and stores nothing twice after a restart', async () => {
  await prometheus.stop()
  await expect.poll(async () => (await api('')).prometheus.error).toContain('refused the connection')
  const old = await leader()
  await moveLeader(old)
  await until('the new leader change', async () => (await leaderChanges()).length > elections.length)
  expect(await api('')).toMatchObject({ state: 'live', error: null })

  await product.stop()
  prometheus = await startPrometheus()
  await product.start()
  await until('Prometheus to be read again', async () => (await api('')).prometheus?.members.length === 3)
  const changes = await leaderChanges()
  expect(changes.filter(({ imported }) => imported)).toHaveLength(elections.length)
  expect(changes.slice(elections.length)).toMatchObject([{ fromName: old.name, classification: 'planned' }])
  expect(product.output.filter((line) => line.includes('backfill from Prometheus is complete'))).toHaveLength(1)
})

it('keeps reading metrics from Prometheus if the members cannot be scraped', async () => {
  await product.stop()
  const file = path.join(etcd.folder, 'etcdscope.yaml')
  // The peer port has no /metrics.
  const metricsUrls = etcd.members.map(({ peerUrl }) => peerUrl)
  const cluster = {
    name: 'default',
    endpoints: etcd.endpoints,
    metricsUrls,
    prometheus: { url: prometheus.url, backfill: 0 },
  }
  await writeFile(file, JSON.stringify({ clusters: [cluster] }))
  const unscraped = await startProduct({ ETCDSCOPE_CONFIG: file })
  try {
    await until('the members to be read from Prometheus', async () => {
      const { prometheus: status } = await api('', unscraped)
      return status?.members.filter(({ isScraped }) => !isScraped).length === 3
    })
    for (let index = 0; index < 7; index++) await etcd.etcdctl('put', `key-${index}`, 'value')
    const puts = async () => {
      const { series } = await api('/series?metric=etcd_mvcc_put_total&agg=sum&from=-15m', unscraped)
      return series.map(({ points }) => points.reduce((sum, [, value]) => sum + (value ?? 0), 0))
    }
    await expect.poll(puts).toEqual([7, 7, 7])
    await expect.poll(() => api('', unscraped)).toMatchObject({ restrictions: [], quotaBytes: 2 ** 31 })
  } finally {
    await unscraped.dispose()
  }
})
