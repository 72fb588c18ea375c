// @module-tag etcd
// @module-tag kubernetes

import { existsSync, readFileSync, writeFileSync } from 'node:fs'
import path from 'node:path'
import { afterAll, beforeAll, expect, it, onTestFinished } from 'vitest'
import { parse } from 'yaml'
import { launchBrowser } from '../support/browser/browser'
import { renderChart } from '../support/deploy/helmChart'
import { startKubeadmCluster } from '../support/kubernetes/kubeadmCluster'
import { isInstalled } from '../support/processes/programs'
import { type Product, startProduct } from '../support/product/product'
import { runCli } from '../support/product/runCli'
import { startPrometheus } from '../support/prometheus/prometheusServer'
import { until } from '../support/until'

/** A user who has only a kubeconfig connects a running demo to a real control plane. */

let plane: Awaited<ReturnType<typeof startKubeadmCluster>>
let product: Product
let prometheus: Awaited<ReturnType<typeof startPrometheus>>

beforeAll(async () => {
  plane = await startKubeadmCluster()
  // Prometheus starts early, because etcdscope reads only samples that are 15 s old. It has no Service yet.
  const targets = plane.metricsPorts.map((port) => `127.0.0.1:${port}`)
  if (isInstalled('prometheus', 'promtool')) prometheus = await startPrometheus({ targets, intervalSeconds: 2 })
  product = await startProduct({ KUBECONFIG: plane.kubeconfig })
})
afterAll(async () => {
  await product?.dispose()
  await prometheus?.stop()
  await plane?.stop()
})

const get = async (route: string) => (await fetch(`${product.address}/api/v1/${route}`)).json()
const items = async (route: string): Promise<Record<string, unknown>[]> => (await get(route)).items ?? []
const cli = (...args: string[]) =>
  runCli(args, { env: { KUBECONFIG: plane.kubeconfig, DATABASE_URL: product.databaseUrl } })
const savedFile = () => path.join(path.dirname(product.databaseUrl.slice('file:'.length)), 'clusters.yaml')
const untilHealthy = (name: string) =>
  until('three healthy members', async () => (await get(`clusters/${name}`)).quorum?.healthy === 3)

async function roles() {
  const rows = (await plane.etcd.etcdctl('endpoint', 'status'))
    .trim()
    .split('\n')
    .map((line) => line.split(', '))
  const all = plane.etcd.members.map((member, index) => ({
    member,
    id: rows[index]?.[1] ?? '',
    leads: rows[index]?.[4] === 'true',
  }))
  const [leader, follower] = [all.find(({ leads }) => leads), all.find(({ leads }) => !leads)]
  if (!leader || !follower) throw new Error('etcd has no leader')
  return { leader, follower }
}

it('lists the contexts on the first screen, and opens the chosen one', { tags: ['browser'] }, async () => {
  const browser = await launchBrowser()
  onTestFinished(() => browser.close())
  const page = await browser.newPage()
  await page.goto(product.address)
  const context = page.getByRole('button', { name: 'test (current)' })
  await context.waitFor()
  expect([existsSync(savedFile()), plane.forwards]).toEqual([false, []])
  await context.click()
  await page.waitForURL(/\/c\/test/)
  await page.getByText('3 of 3 members healthy').first().waitFor()
})

it('reports success in one line, and replaces the demo without a restart', async () => {
  expect(await cli('connect', '--context', 'test')).toEqual({
    code: 0,
    out: `Connected to test (kubeadm): history, workloads, 3 etcd members, etcd's log. Open ${product.address}\n`,
    err: '',
  })
  await untilHealthy('test')
  await until('the demo to be deleted', async () => (await items('clusters')).length === 1)
  await until("etcd's log", async () => (await items('clusters/test/logs')).length > 0)
})

it('records a leader change over the port forwards that are already open', async () => {
  const { leader, follower } = await roles()
  await until('the leader', async () => (await get('clusters/test')).leader?.memberId === leader.id)
  for (const { name } of plane.etcd.members) plane.cutOff.add(`etcd-${name}`)
  onTestFinished(() => plane.cutOff.clear())
  await plane.etcd.etcdctl(`--endpoints=${leader.member.endpoint}`, 'move-leader', follower.id)
  const change = await until('the change', async () =>
    (await items('clusters/test/leader-changes')).find(({ toMemberId }) => toMemberId === follower.id),
  )
  expect(change).toMatchObject({ fromName: leader.member.name })
  await until('the change to be planned', async () => {
    const { causes, planned } = (await items('clusters/test/leader-changes')).find(({ at }) => at === change.at)
    return planned && causes[0].kind === 'planned-move'
  })
})

it('connects through metrics URLs, and archives a cluster that is disconnected', async () => {
  const urls = plane.metricsPorts.map((port) => `http://127.0.0.1:${port}`).join()
  expect(await cli('connect', '--context=test', '--name=urls', `--metrics-urls=${urls}`)).toMatchObject({ code: 0 })
  await untilHealthy('urls')
  await cli('disconnect', 'urls')
  await until('the archive', async () => (await get('clusters/urls')).state === 'archived')
})

it('continues the history of a context that was renamed and then disconnected', async () => {
  const send = async (method: string, route: string, body?: object) => {
    const headers = { 'content-type': 'application/json' }
    return (await fetch(`${product.address}/api/v1/${route}`, { method, headers, body: JSON.stringify(body) })).json()
  }
  const untilState = (name: string, state: string) =>
    until(state, async () => (await get(`clusters/${name}`)).state === state)
  await send('POST', 'clusters/test/rename', { name: 'eu' })
  await untilState('eu', 'live')
  await send('DELETE', 'clusters/eu/connection')
  await untilState('eu', 'archived')
  expect(await send('POST', 'connections', { context: 'test' })).toMatchObject({ name: 'eu' })
  await untilState('eu', 'live')
  await send('POST', 'clusters/eu/rename', { name: 'test' })
  await untilState('test', 'live')
})

it('names the step that failed and saves nothing, until the CA is given', async () => {
  const args = ['connect', '--name=direct', `--endpoints=${plane.etcd.endpoints.join()}`]
  expect((await cli(...args)).err).toMatch(/^etcdscope: TLS failed for https:.* Set --cacert to .*\n$/)
  expect(readFileSync(savedFile(), 'utf8')).not.toContain('direct')
  expect(await cli(...args, `--cacert=${plane.etcd.certificates?.caFile}`)).toMatchObject({ code: 0, err: '' })
  await untilHealthy('direct')
  await cli('disconnect', 'direct')
})

it('finds Prometheus and reads it through the service proxy', { tags: ['prometheus'] }, async () => {
  onTestFinished(() => prometheus.stop())
  await plane.addPrometheusService(prometheus.port)
  await until('the scrapes', async () => (await prometheus.query('etcd_server_id', Date.now())).size === 3)
  expect((await cli('connect', '--context=test')).out).toContain("etcd's metrics from kube-system/prometheus:9090")
  await until('the targets', async () => (await get('clusters/test')).prometheus?.members.length === 3)
})

it("names the missing permissions, which the chart's values grant", { tags: ['helm'] }, async () => {
  const [kubeconfig, config] = [`${plane.kubeconfig}.account`, `${plane.kubeconfig}.yaml`]
  const admin = JSON.parse(readFileSync(plane.kubeconfig, 'utf8'))
  admin.users[0].user.as = 'system:serviceaccount:etcdscope:etcdscope'
  writeFileSync(kubeconfig, JSON.stringify(admin))
  writeFileSync(config, 'clusters: []')
  const connectWith = async (cluster: object) => {
    const roles = (await renderChart({ cluster })).filter(({ kind }) => kind.includes('Role'))
    await plane.kubectl(['apply', '--validate=false', '-f', '-'], roles.map((one) => JSON.stringify(one)).join('\n'))
    return runCli(['connect', `--kubeconfig=${kubeconfig}`], {
      env: { ETCDSCOPE_CONFIG: config, DATABASE_URL: `file:${config}.db` },
    })
  }
  const denied = await connectWith({})
  expect(denied.err).toContain('get and create on pods/portforward in kube-system')
  expect(denied.err).toContain('get on pods/log in kube-system')
  const granted = await connectWith({
    etcdPods: { metrics: true, logs: true },
    prometheusService: 'kube-system/prometheus:9090',
  })
  expect(granted.err).not.toContain('Grant')
  const pods = { namespace: 'kube-system', podSelector: 'component=etcd' }
  expect(parse(granted.out).clusters).toMatchObject([{ name: 'test', metricsPods: pods, logs: [pods] }])
  expect(existsSync(path.join(plane.etcd.folder, 'clusters.yaml'))).toBe(false)
})

it('reports a member as unknown while only its kubelet is unreachable, and as down when it stops', async () => {
  const { member, id } = (await roles()).follower
  const state = async () => (await items('clusters/test/members')).find((one) => one.id === id)
  await untilHealthy('test')
  plane.cutOff.add(`etcd-${member.name}`)
  for (const { pod, close } of plane.forwards) if (plane.cutOff.has(pod)) close()
  await until('the failed scrape', async () => (await state())?.healthy === false)
  expect(await state()).toMatchObject({ observed: false })
  await member.kill('SIGKILL')
  await until('the peers to lose it', async () => (await state())?.observed)
  expect((await get('clusters/test')).quorum).toMatchObject({ state: 'available', voters: 3, healthy: 2, unknown: 0 })
  await until('an incident', async () => JSON.stringify(await items('clusters/test/incidents')).includes('member-down'))
})
