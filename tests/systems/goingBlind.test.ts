// @module-tag browser
// @module-tag etcd
// @module-tag kubernetes
// @module-tag prometheus

import { readFileSync, writeFileSync } from 'node:fs'
import path from 'node:path'
import { afterAll, beforeAll, expect, it } from 'vitest'
import { builtInRules } from '@/lib/alerts/builtin'
import { knownUntilMs } from '@/lib/contract'
import { startHttpReceiver } from '../support/alerts/httpReceiver'
import { launchBrowser } from '../support/browser/browser'
import { openTab } from '../support/browser/openTab'
import { documentedAccount } from '../support/kubernetes/documentedAccount'
import { startKubeadmCluster } from '../support/kubernetes/kubeadmCluster'
import { startTcpProxy, type TcpProxy } from '../support/network/tcpProxy'
import { type Product, startProduct } from '../support/product/product'
import { runCli } from '../support/product/runCli'
import { startPrometheus } from '../support/prometheus/prometheusServer'
import { until } from '../support/until'

/** One product observes a real control plane in every way, and then loses sight of the members while etcd works. */

const blindRule = 'etcdscopeMembersUnobserved'
const roleRule = 'ResourceUnreadable'
const churnRule = 'etcdUnexplainedLeaderChurn'
const forwarding = { apiGroups: [''], resources: ['pods/portforward', 'pods/log'], verbs: ['get', 'create'] }
const everything = { apiGroups: ['*'], resources: ['*'], verbs: ['list', 'watch'] }
const narrow = {
  apiGroups: ['', 'apps', 'batch'],
  verbs: ['get', 'list', 'watch'],
  resources: [
    'namespaces',
    'configmaps',
    'pods',
    'deployments',
    'replicasets',
    'statefulsets',
    'daemonsets',
    'jobs',
    'cronjobs',
  ],
}

let plane: Awaited<ReturnType<typeof startKubeadmCluster>>
let apiLink: TcpProxy
let metricsLinks: TcpProxy[] = []
let prometheus: Awaited<ReturnType<typeof startPrometheus>>
let browser: Awaited<ReturnType<typeof launchBrowser>>
let product: Product

const get = async (route: string) => (await fetch(`${product.address}/api/v1${route}`)).json()
const alertsOf = async (name: string) =>
  (await get('/alerts')).items.filter(({ rule, state }) => rule === name && state === 'firing')
const firingIn = async (rule: string) => (await alertsOf(rule)).map(({ cluster }) => cluster).sort()
const grant = (...rules: object[]) =>
  plane.kubectl(['patch', 'clusterrole', 'etcdscope', '--type=merge', '-p', JSON.stringify({ rules })])
const run = (...args: string[]) => runCli(args, { env: { DATABASE_URL: product.databaseUrl } })

function write(name: string, text: string): string {
  const file = path.join(plane.etcd.folder, name)
  writeFileSync(file, text)
  return file
}

/** The elections according to their winners' own logs, oldest first. */
function elections() {
  const won = plane.etcd.members.flatMap((member) =>
    [...readFileSync(member.logFile, 'utf8').matchAll(/"ts":"(.*?)".*became leader at term (\d+)/g)].map(
      ([, time, term]) => ({ member, term, atMs: Date.parse(time) }),
    ),
  )
  return won.sort((a, b) => a.atMs - b.atMs)
}

async function crashLeader(): Promise<void> {
  const { member, term } = elections().at(-1)
  await member.kill('SIGKILL')
  await until('an election', () => elections().at(-1).term !== term)
  await member.start()
}

function configure(receiverUrl: string, { hasPrometheus = true } = {}): string {
  const kubernetes = { kubeconfig: plane.kubeconfig }
  const scope = { namespaces: ['default'] }
  const pods = { podSelector: 'component=etcd' }
  const logs = plane.etcd.members.map(({ name, logFile }) => ({ member: name, file: logFile }))
  const source = { url: `http://127.0.0.1:${prometheus.port}`, match: { job: 'etcd' }, backfill: '1m' }
  const clusters = [
    {
      name: 'forwards',
      kubernetes: { kubeconfig: path.join(plane.etcd.folder, 'account') },
      metricsPods: pods,
      logs: [pods],
    },
    { name: 'urls', kubernetes, scope, logs, metricsUrls: metricsLinks.map(({ endpoint }) => endpoint) },
    { name: 'prometheus', kubernetes, scope, ...(hasPrometheus && { prometheus: source }) },
    { name: 'managed', kubernetes, scope },
    {
      name: 'direct',
      endpoints: plane.etcd.endpoints,
      scope,
      logs,
      tls: { caFile: path.join(plane.etcd.folder, 'ca.crt') },
    },
  ]
  const channels = [{ name: 'pager', target: { kind: 'webhook', url: receiverUrl } }]
  // Without their pending periods, these rules also show every short false alarm.
  const rules = builtInRules
    .filter(({ name }) => [blindRule, roleRule, churnRule].includes(name))
    .map(({ name, measure, comparison, annotations, thresholds }) => ({
      name,
      measure: { kind: 'state', state: measure.state, ...(measure.windowMs && { window: '15m' }) },
      comparison,
      annotations,
      thresholds: thresholds.map(({ severity, value }) => ({ severity, value })),
    }))
  return write('etcdscope.yaml', JSON.stringify({ clusters, alerts: { channels, rules } }))
}

beforeAll(async () => {
  plane = await startKubeadmCluster({ failover: true })
  apiLink = await startTcpProxy(Number(new URL(plane.address).port), 'https')
  metricsLinks = await Promise.all(plane.metricsPorts.map((port) => startTcpProxy(port)))
  prometheus = await startPrometheus({
    targets: metricsLinks.map(({ port }) => `127.0.0.1:${port}`),
    intervalSeconds: 2,
  })
  write('account', readFileSync(await documentedAccount(plane), 'utf8').replace(plane.address, apiLink.endpoint))
  await grant(everything, narrow, forwarding)
  browser = await launchBrowser()
}, 300_000)

afterAll(async () => {
  await browser?.close()
  await product?.dispose()
  await Promise.all([apiLink, ...metricsLinks, prometheus, plane].map((one) => one?.stop()))
})

it('warns once of lost sight and of a narrowed role, counts missed elections, and still reports a lost quorum', async () => {
  const receiver = await startHttpReceiver()
  const sent = (rule: string, cluster: string) =>
    receiver.requests
      .flatMap(({ body }) => JSON.parse(body).alerts)
      .filter(({ labels }) => labels.alertname === rule && labels.cluster === cluster)
  product = await startProduct({ ETCDSCOPE_CONFIG: configure(receiver.url), ETCDSCOPE_ALLOW_PRIVATE_TARGETS: '1' })
  const observing = ['direct', 'forwards', 'urls']
  for (const name of observing)
    await expect.poll(() => get(`/clusters/${name}`)).toMatchObject({ state: 'live', quorum: { healthy: 3 } })
  await expect.poll(async () => (await get('/clusters/prometheus')).prometheus?.members.length).toBe(3)

  // Access is lost.
  await grant(narrow)
  for (const link of metricsLinks) link.refuse(true)
  for (const link of [apiLink, ...metricsLinks]) link.cut()
  const warning = await until('the warning', () => sent(blindRule, 'forwards')[0])
  expect(warning.annotations.summary).toMatch(/3 members.*403/)
  expect(warning.annotations.description).toContain('etcdMembersDown')
  for (const name of ['forwards', 'urls']) {
    await expect.poll(() => get(`/clusters/${name}/recovery`)).toMatchObject({ quorum: 'available', options: [] })
    expect((await run('recover', '--cluster', name, '--option', 'rebuild')).out).toContain('Steps of rebuild')
  }
  const { page } = await openTab(await browser.newContext(), `${product.address}/c/forwards/members`)
  await page.getByRole('button', { name: 'Plan one anyway' }).click()
  await page.getByText('Options, from the least loss').waitFor()
  await page.getByRole('button', { name: 'Close the plan' }).click()
  await page.getByText('Recovery plan', { exact: true }).waitFor({ state: 'hidden' })
  await page.goto('about:blank')
  const { freshness } = await get('/clusters/forwards')
  expect(knownUntilMs(freshness, 'workloads')).toBeNull()
  expect(knownUntilMs(freshness, { resources: ['nodes'] })).not.toBeNull()
  expect(await firingIn(roleRule)).toEqual(['forwards'])

  // The printed step accepts the role.
  const [, step] = /`etcdscope (.*?)`/.exec(sent(roleRule, 'forwards')[0].annotations.description)
  expect(await run(...step.split(' '))).toMatchObject({ code: 0, out: expect.stringContaining(' nodes,') })
  await expect.poll(() => firingIn(roleRule)).toEqual([])
  expect((await run(...step.split(' '), '--server', product.address)).out).toContain('no lost permission')

  // Leaders crash while etcdscope is stopped. It starts blind, and continues its alerts.
  const ids = async () => (await alertsOf(blindRule)).map(({ id }) => id)
  const before = await ids()
  await product.stop()
  const stoppedMs = Date.now()
  for (let crashes = 0; crashes < 3; crashes++) await crashLeader()
  await product.start()
  await expect.poll(() => firingIn(blindRule)).toEqual(['forwards', 'prometheus', 'urls'])
  expect(await ids()).toEqual(expect.arrayContaining(before))

  // Access to the members returns, and Prometheus is given up.
  await grant(narrow, forwarding)
  for (const link of metricsLinks) link.refuse(false)
  configure(receiver.url, { hasPrometheus: false })
  await expect.poll(async () => (await get('/clusters')).items.filter(({ lostSight }) => lostSight)).toEqual([])
  for (const name of observing) {
    const stored = async () =>
      (await get(`/clusters/${name}/leader-changes?from=${stoppedMs}&to=now`)).items
        .map(({ term, at }) => [term, Date.parse(at)])
        .reverse()
    // Each member logs an election at a slightly different time.
    const real = elections()
      .filter(({ atMs }) => atMs > stoppedMs)
      .map(({ term, atMs }) => [term, expect.closeTo(atMs, -3.5)])
    await expect.poll(stored, { message: name, interval: 1_000 }).toEqual(real)
  }
  await expect.poll(() => firingIn(churnRule)).toEqual(expect.arrayContaining(observing))
  // The alerts are held until the keys of an idle cluster are confirmed, which takes up to two minutes.
  await expect.poll(() => firingIn(blindRule), { timeout: 180_000 }).toEqual([])

  // The quorum is really lost.
  const pages = (name: string) => sent('etcdIncident', name).filter(({ labels }) => labels.severity === 'critical')
  expect(observing.flatMap(pages)).toEqual([])
  for (const member of plane.etcd.members.slice(1)) await member.kill('SIGKILL')
  for (const name of observing) {
    await expect
      .poll(() => get(`/clusters/${name}/recovery`))
      .toMatchObject({ quorum: 'lost', options: expect.arrayContaining([expect.objectContaining({ id: 'start' })]) })
    await until(`a page for ${name}`, () => pages(name)[0])
  }
  await page.goto(`${product.address}/c/forwards/members`)
  await page.getByText('Options, from the least loss').waitFor()
  expect(await firingIn(roleRule)).toEqual([])
}, 600_000)
