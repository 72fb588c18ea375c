// @module-tag etcd
// @module-tag prometheus
// @module-tag victoria-metrics

import { createServer } from 'node:http'
import path from 'node:path'
import { buffer } from 'node:stream/consumers'
import { expect, it, onTestFinished } from 'vitest'
import { followPrometheus } from '@/lib/archive/prometheus/followPrometheus'
import { noNamedMetrics } from '@/lib/collector/members/metrics/namedMetrics'
import { environmentPrometheus } from '@/lib/config/clusters/prometheusSettings'
import { systemClock as clock } from '@/lib/core/clock'
import { FailureLog } from '@/lib/core/failureLog'
import { openReader, openWriter } from '@/lib/store'
import { startEtcd } from '../../support/etcd/etcdServer'
import { emptyDatabase } from '../../support/history/emptyDatabase'
import { freePorts } from '../../support/network/freePorts'
import { startListening } from '../../support/processes/listeningProgram'
import { program } from '../../support/processes/programs'
import { startPrometheusProgram } from '../../support/prometheus/prometheusPrograms'

it('reports a stalled remote write, and stores every scrape when the backlog reaches VictoriaMetrics', async () => {
  const etcd = await startEtcd({ version: '3.5' })
  onTestFinished(() => etcd.stop())
  const { folder } = etcd
  const [storePort, proxyPort, prometheusPort] = await freePorts(3)
  const storeUrl = `http://127.0.0.1:${storePort}`
  const flags = [`-httpListenAddr=127.0.0.1:${storePort}`, `-storageDataPath=${path.join(folder, 'store')}`]
  onTestFinished(await startListening(program('victoria-metrics'), flags, storePort))

  let stall = Promise.resolve()
  const proxy = createServer(async (request, response) => {
    const body = await buffer(request)
    await stall
    const stored = await fetch(`${storeUrl}/api/v1/write`, { method: 'POST', body })
    response.writeHead(stored.status).end()
  }).listen(proxyPort, '127.0.0.1')
  onTestFinished(() => void proxy.close())
  const prometheus = await startPrometheusProgram('prometheus', prometheusPort, folder, {
    global: { scrape_interval: '3s' },
    scrape_configs: [{ job_name: 'etcd', static_configs: [{ targets: [new URL(etcd.endpoints[0]).host] }] }],
    remote_write: [{ url: `http://127.0.0.1:${proxyPort}`, remote_timeout: '10m', queue_config: { min_shards: 4 } }],
  })
  onTestFinished(() => prometheus.stop())

  const options = { databaseUrl: await emptyDatabase(folder), clock }
  const writer = await openWriter(options)
  const reader = await openReader(options)
  const cluster = await writer.ensureCluster('remote', 'apiserver', false)
  const abort = new AbortController()
  const env = {
    ETCDSCOPE_PROMETHEUS_URL: storeUrl,
    ETCDSCOPE_PROMETHEUS_MATCH: 'job=etcd',
    ETCDSCOPE_PROMETHEUS_BACKFILL: '1h',
  }
  const source = followPrometheus(reader, {
    cluster,
    writer,
    clock,
    signal: abort.signal,
    members: null,
    namedMetrics: () => noNamedMetrics,
    saveStatus: async () => {},
    log: () => {},
    failureLog: new FailureLog(() => {}),
    settings: environmentPrometheus(env, { folder, hasEtcd: false }),
  })
  onTestFinished(async () => {
    abort.abort()
    await source.stopped
    await Promise.all([reader.close(), writer.close()])
  })
  const eventually = (read: () => unknown) => expect.poll(read, { timeout: 200_000, interval: 1_000 })
  const error = () => source.complete({ members: [], restrictions: [] }).prometheus?.error
  const stored = async (metric: string, toMs = Date.now()) =>
    (await reader.samples(cluster, { metrics: [metric], afterMs: 0, toMs })).flatMap(({ samples }) => samples)

  await eventually(() => stored('etcd_mvcc_put_total')).not.toEqual([])
  let resume = () => {}
  stall = new Promise((resolve) => {
    resume = resolve
  })
  for (let index = 0; index < 7; index++) await etcd.etcdctl('put', `key-${index}`, 'value')
  await eventually(error).toMatch(/no recent samples of 127/)
  resume()

  const size = 'etcd_mvcc_db_total_size_in_bytes'
  const { data } = await (await fetch(`${prometheus.url}/api/v1/query?query=${size}[1h]`)).json()
  const scrapesMs = data.result[0].values.map(([seconds]) => Math.round(seconds * 1000))
  await eventually(async () => (await stored(size, scrapesMs.at(-1))).map(({ atMs }) => atMs)).toEqual(scrapesMs)
  expect((await stored('etcd_mvcc_put_total')).reduce((sum, { value }) => sum + value, 0)).toBe(7)
  await eventually(error).toBeNull()
})
