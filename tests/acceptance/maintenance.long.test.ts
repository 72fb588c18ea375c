// @module-tag etcd
// @module-tag haproxy
// @module-tag kubernetes
// @module-tag prometheus

import { writeFileSync } from 'node:fs'
import path from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { Etcd3 } from 'etcd3'
import { expect, it, onTestFinished } from 'vitest'
import { startHttpReceiver } from '../support/alerts/httpReceiver'
import { type EtcdCluster, startEtcd } from '../support/etcd/etcdServer'
import { startControlPlane } from '../support/kubernetes/controlPlane'
import { report } from '../support/longRun'
import { freePorts } from '../support/network/freePorts'
import { startHaproxy } from '../support/network/haproxy'
import { startProduct } from '../support/product/product'
import { startPrometheusProgram } from '../support/prometheus/prometheusPrograms'
import { until, untilValue } from '../support/until'
import { temporaryFolder } from '../unit/store/testDatabase'

/** Follows maintenance and crashes on real etcd to the webhook, with default timings. The pauses are those of the faults. */

const limitMs = 300_000

async function watch(clusters: readonly { name: string }[], rules: readonly object[] = []) {
  const receiver = await startHttpReceiver()
  const channels = [{ name: 'pager', target: { kind: 'webhook', url: receiver.url }, groupIntervalMs: 0 }]
  const config = path.join(temporaryFolder(), 'etcdscope.yaml')
  writeFileSync(config, JSON.stringify({ clusters, alerts: { channels, rules } }))
  const product = await startProduct({ ETCDSCOPE_CONFIG: config, ETCDSCOPE_ALLOW_PRIVATE_TARGETS: '1' })
  onTestFinished(product.dispose)
  const get = async (route: string) => (await fetch(`${product.address}/api/v1/clusters${route}`)).json()
  const healthy = () =>
    untilValue(
      'healthy clusters',
      () => Promise.all(clusters.map(({ name }) => get(`/${name}`))),
      // Prometheus supplies the members' history, but not their present health.
      (all) => all.every(({ quorum, prometheus }) => (prometheus?.members.length ?? quorum?.healthy) === 3),
    )
  await healthy()
  const alerts = () => receiver.requests.flatMap(({ body }) => JSON.parse(body).alerts)
  const sent = (cluster: string, status: string) =>
    alerts().some(
      (one) => one.labels.cluster === cluster && one.labels.alertname === 'etcdIncident' && one.status === status,
    )
  return {
    get,
    healthy,
    sent,
    summaries: () => alerts().map(({ annotations }) => annotations.summary),
    /** Reports how long each cluster took to page. */
    async pages() {
      const fromMs = performance.now()
      const pageOf = async ({ name }: { name: string }) => {
        await until(`the page of ${name}`, () => sent(name, 'firing'), limitMs)
        report(`${name}: paged after ${Math.round((performance.now() - fromMs) / 1000)} s`)
      }
      await Promise.all(clusters.map(pageOf))
    },
  }
}

/** One etcd 3.5 is watched through three sources. etcd 3.4 without TLS announces no shutdown. */
async function startSources() {
  const [port, ...metricsPorts] = await freePorts(4)
  const targets = metricsPorts.map((one) => `127.0.0.1:${one}`)
  const metricsUrls = targets.map((target) => `http://${target}`)
  const memberArgs = metricsUrls.map((url) => ['--listen-metrics-urls', url])
  const etcd = await startEtcd({ version: '3.5', members: 3, tls: 'server', failover: true, memberArgs })
  const plane = await startControlPlane({ etcd, withControllers: false })
  onTestFinished(plane.stop)
  const old = await startEtcd({ version: '3.4', members: 3, failover: true, args: ['--pre-vote'] })
  onTestFinished(old.stop)
  const scrape_configs = [{ job_name: 'kube-etcd', scrape_interval: '15s', static_configs: [{ targets }] }]
  const prometheus = await startPrometheusProgram('prometheus', port, etcd.folder, { scrape_configs })
  onTestFinished(prometheus.stop)
  const kubernetes = { kubeconfig: plane.kubeconfig }
  const etcds = [etcd, old]
  await Promise.all(etcds.map((one) => one.makeLeader(one.members[2])))
  const clusters = [
    { name: 'direct', endpoints: etcd.endpoints, tls: { caFile: etcd.certificates.caFile } },
    { name: 'direct-3-4', endpoints: old.endpoints },
    { name: 'kubeconfig', kubernetes, metricsUrls },
    { name: 'prometheus', kubernetes, prometheus: { url: prometheus.url, match: { job: 'kube-etcd' } } },
  ]
  const onEach = (index: number, act: (member: EtcdCluster['members'][number]) => Promise<unknown>) =>
    Promise.all(etcds.map(({ members }) => act(members[index])))
  return { clusters, onEach }
}

it('sends nothing for a rolling reboot, through any source', { timeout: 900_000 }, async () => {
  const { clusters, onEach } = await startSources()
  const { healthy, summaries, get } = await watch(clusters)
  for (const index of [0, 1, 2]) {
    await onEach(index, (member) => member.stop())
    await sleep(70_000)
    await onEach(index, (member) => member.start())
    await sleep(15_000)
  }
  await healthy()
  await sleep(45_000)
  expect(summaries()).toEqual([])
  for (const { name } of clusters) expect((await get(`/${name}/incidents`)).items, name).not.toEqual([])
})

it('pages for a crash that does not return, and resolves once the member has another address', {
  timeout: 900_000,
}, async () => {
  const { clusters, onEach } = await startSources()
  const { pages, sent } = await watch(clusters)
  await onEach(0, (member) => member.kill('SIGKILL'))
  await pages()
  await onEach(0, async (member) => {
    const url = `${new URL(member.endpoint).protocol}//127.0.0.1:${(await freePorts(1))[0]}`
    member.spawn([`--listen-client-urls=${url}`, `--advertise-client-urls=${url}`])
  })
  for (const { name } of clusters) await until(`the resolution of ${name}`, () => sent(name, 'resolved'), limitMs)
})

it('sends nothing when a member behind a load balancer has returned, or when its writers stop', {
  timeout: 900_000,
}, async () => {
  const [port, ...unreachable] = await freePorts(4)
  const memberArgs = unreachable.map((one) => [`--advertise-client-urls=https://127.0.0.1:${one}`])
  const etcd = await startEtcd({ version: '3.5', members: 3, tls: 'server', failover: true, memberArgs })
  onTestFinished(etcd.stop)
  const ports = etcd.endpoints.map((url) => Number(new URL(url).port))
  const balancer = await startHaproxy(etcd.certificates, port, ports, { healthCheck: 'connect' })
  onTestFinished(balancer.stop)
  const tls = { caFile: etcd.certificates.caFile }
  const measure = { kind: 'promql', expr: 'count(up{job="etcd"} == 0) > (count(up{job="etcd"}) / 2 - 1)' }
  const rule = {
    name: 'Insufficient',
    measure,
    comparison: 'any',
    thresholds: [{ severity: 'critical', value: 0, for: '1m' }],
  }
  const clusters = [
    { name: 'balanced', endpoints: [`https://127.0.0.1:${port}`], tls },
    { name: 'direct', endpoints: etcd.endpoints, tls },
  ]
  const { get, healthy, summaries } = await watch(clusters, [rule])
  const client = new Etcd3({
    hosts: etcd.endpoints[0],
    credentials: { rootCertificate: etcd.certificates.ca },
    grpcOptions: { 'grpc.ssl_target_name_override': 'etcd.test' },
  })
  onTestFinished(() => client.close())
  for (let count = 0; count < 450; count++) await Promise.all([client.put('/steady').value(count), sleep(100)])

  const { name } = await until('a member that cannot be polled', async () =>
    (await get('/balanced/members')).items.find(
      ({ error, isLeader }) => error === 'Cannot be polled directly' && !isLeader,
    ),
  )
  const member = etcd.members.find((one) => one.name === name)
  await member.stop()
  await sleep(25_000)
  await member.start()
  await healthy()
  await sleep(90_000)
  expect(summaries()).toEqual([])
})
