import { readFileSync, renameSync, writeFileSync } from 'node:fs'
import path from 'node:path'
import { Client, InMemoryTransport } from '@modelcontextprotocol/client'
import type { Browser, BrowserContext } from 'playwright-core'
import { afterAll, beforeAll, expect, it } from 'vitest'
import { createMcpServer } from '@/lib/cli/mcp/server'
import { openServerSource } from '@/lib/cli/source/serverSource'
import { knownUntilMs } from '@/lib/contract'
import { openReader } from '@/lib/store'
import { launchBrowser } from '../support/browser/browser'
import { openTab } from '../support/browser/openTab'
import { type EtcdCluster, startEtcd } from '../support/etcd/etcdServer'
import { documentedAccount } from '../support/kubernetes/documentedAccount'
import { type ImperfectControlPlane, startImperfectControlPlane } from '../support/kubernetes/imperfectControlPlane'
import { startTcpProxy, type TcpProxy } from '../support/network/tcpProxy'
import { type Product, startProduct } from '../support/product/product'
import { runCli } from '../support/product/runCli'
import { until } from '../support/until'

/**
 * Makes the data outdated in each way, and requires every output to say so. `kube` is a real control plane. `direct`
 * is another etcd, whose Kubernetes writes stop while the tests of `kube` run.
 */

const nightMs = 8 * 3_600_000
const key = '/registry/deployments/default/web'

let plane: ImperfectControlPlane
let etcd: EtcdCluster
let links: TcpProxy[] = []
/** Where the link of `kube` sends new connections. */
const apiPorts: number[] = []
let product: Product
let browser: Browser
let context: BrowserContext
const assistant = new Client({ name: 'test', version: '1' })

const portOf = (url: string) => Number(new URL(url).port)
const get = async (route: string) => (await fetch(`${product.address}/api/v1${route}`)).json()
const freshness = async (cluster: string) => (await get(`/clusters/${cluster}`)).freshness ?? {}
const recorded = async (cluster: string, name = key) =>
  JSON.stringify(await get(`/clusters/${cluster}/value?key=${name}`))
const openAlerts = async (cluster: string) =>
  (await get(`/alerts?cluster=${cluster}`)).items.flatMap(({ rule, state }) => (state === 'resolved' ? [] : rule))
const setImage = (image: string) =>
  plane.kubectl(['set', 'image', 'deploy/web', `*=${image}`, '--server', plane.apiservers.at(-1).address])

function write(name: string, text: string): string {
  const file = path.join(plane.etcd.folder, name)
  writeFileSync(`${file}.new`, text)
  renameSync(`${file}.new`, file)
  return file
}

function renewLease() {
  const metadata = { name: 'kube-scheduler', namespace: 'kube-system' }
  const lease = { apiVersion: 'coordination.k8s.io/v1', kind: 'Lease', metadata, spec: { renewTime: new Date() } }
  return etcd.etcdctl('put', '/registry/leases/kube-system/kube-scheduler', JSON.stringify(lease))
}

const commands = [
  ['workloads'],
  ['get', 'deploy/web'],
  ['diff', 'deploy/web'],
  ['history', 'deploy/web'],
  ['blame', 'deploy/web'],
  ['explain', 'deploy/web'],
  ['rollback', 'deploy/web', '--dry-run'],
  ['rollback', 'deploy/web', '--dry-run', '--patch'],
  ['keys', '/registry/deployments/'],
  ['export', '/registry/deployments/'],
  ['changes'],
  ['alerts'],
  ['status'],
]

/** Returns the text of each output. Without a server, only the CLI works, and it reads the database. */
async function outputs(cluster: string, hasServer = true): Promise<Map<string, string>> {
  const env = hasServer ? { ETCDSCOPE_URL: product.address } : { DATABASE_URL: product.databaseUrl }
  const found = new Map<string, string>()
  for (const command of commands) {
    const { code, out, err } = await runCli([...command, '--cluster', cluster], { env })
    expect(code, `${command.join(' ')}: ${err}`).toBe(command[0] === 'diff' ? 1 : 0)
    found.set(command.join(' '), err + out)
  }
  for (const name of hasServer ? ['status', 'alerts', 'workloads', 'changes', 'explain', 'diff', 'value'] : []) {
    const object = ['explain', 'diff', 'value'].includes(name) && { key }
    const { content, isError } = await assistant.callTool({ name, arguments: { cluster, ...object } })
    expect(isError, content[0].text).toBeFalsy()
    found.set(`MCP ${name}`, JSON.parse(content[0].text).caveats?.join('\n') ?? '')
  }
  return found
}

async function expectOutdated(cluster: string, cause: RegExp, hasServer = true): Promise<void> {
  const found = await outputs(cluster, hasServer)
  for (const [name, text] of found) expect(text, name).toMatch(cause)
  expect(found.get('rollback deploy/web --dry-run')).toMatch(/^--- .*as of \d{4}-/m)
  if (!hasServer) return
  const { page } = await openTab(context, `${product.address}/c/${cluster}/workloads`)
  await page.getByRole('status').getByText(cause).first().waitFor()
  await page
    .getByRole('main')
    .getByText(/^As of /)
    .waitFor()
  await page.close()
}

/** The long version adds a second API server, the loss of etcd on the first one, and a crash. */
export function testOutdatedData({ isLong }: { isLong: boolean }): void {
  beforeAll(async () => {
    const options = { broken: [], balancer: isLong ? {} : undefined }
    ;[plane, etcd] = await Promise.all([startImperfectControlPlane(options), startEtcd({ version: '3.5' })])
    if (isLong) await plane.repair('cutOffApiserver')
    apiPorts[0] = portOf(plane.apiservers[0].address)
    links = [await startTcpProxy(apiPorts, 'https'), await startTcpProxy(portOf(etcd.endpoints[0]))]
    const account = readFileSync(await documentedAccount(plane), 'utf8').replace(plane.address, links[0].endpoint)
    const clusters = [
      { name: 'kube', kubernetes: { kubeconfig: write('linked.kubeconfig', account) } },
      { name: 'direct', endpoints: [links[1].endpoint] },
    ]
    // The evening is in the past, so that all clocks agree after waking.
    product = await startProduct({
      ETCDSCOPE_CONFIG: write('etcdscope.yaml', JSON.stringify({ clusters })),
      NODE_OPTIONS: `--require ${JSON.stringify(path.resolve(import.meta.dirname, '../support/product/shiftedTime.cjs'))}`,
      SHIFT_FILE: write('shift', String(-nightMs)),
    })
    for (const { name } of clusters) await until(name, async () => (await get(`/clusters/${name}`)).state === 'live')
    const copy = async () => etcd.etcdctl('put', key, await plane.kubectl(['get', 'deploy/web', '-o', 'json']))
    await plane.kubectl(['create', 'deployment', 'web', '--image', 'web:1'])
    await copy()
    await setImage('web:2')
    await copy()
    for (const { name } of clusters) await until('the edit', async () => (await recorded(name)).includes('web:2'))

    const [near, far] = InMemoryTransport.createLinkedPair()
    const { signal } = new AbortController()
    await createMcpServer(openServerSource({ url: product.address, token: null, signal })).connect(far)
    await assistant.connect(near)
    browser = await launchBrowser()
    context = await browser.newContext()
  }, 400_000)

  afterAll(async () => {
    await assistant.close()
    await browser?.close()
    await product?.dispose()
    await Promise.all([...links.map((link) => link.stop()), plane?.stop(), etcd?.stop()])
  })

  it('says nothing while the recording is current', async () => {
    await expect.poll(async () => [...(await outputs('kube'))].filter(([, text]) => /as of \d/.test(text))).toEqual([])
  })

  it('says so from the first moment after sleep, until the changes of the night are stored', async () => {
    const reader = await openReader({ databaseUrl: product.databaseUrl })
    await until('a scrape', async () => (await reader.cluster('kube')).snapshot.document.confirmed.metrics)
    await until('three renewals', async () => {
      await renewLease()
      return (await reader.cluster('direct')).snapshot.document.kubernetesWrites?.renewals >= 3
    }).finally(() => reader.close())
    for (const link of links) link.stall(true)
    await setImage('web:night')
    await etcd.etcdctl('put', '/app/night', 'written')
    const eveningMs = Date.now() - nightMs / 2
    write('shift', '0')

    await until('the morning', async () => (await freshness('kube')).keys)
    await expectOutdated('kube', /Recording is behind\.|The cluster is not being recorded\./)
    for (const part of ['keys', 'metrics'])
      expect(Date.parse((await freshness('kube'))[part].asOf)).toBeLessThan(eveningMs)

    for (const link of links) link.stall(false)
    await until('current keys', async () => knownUntilMs(await freshness('direct'), 'keys') === null)
    expect(await recorded('direct', '/app/night')).toContain('written')
    await until('current workloads', async () => knownUntilMs(await freshness('kube'), 'workloads') === null)
    expect(await recorded('kube')).toContain('web:night')
  }, 300_000)

  if (isLong)
    it('moves watches away from the one API server that lost etcd', async () => {
      apiPorts[0] = portOf(plane.address)
      await plane.break('cutOffApiserver')
      await setImage('web:3')
      await expect.poll(() => recorded('kube')).toContain('web:3')
      expect(product.output.join('\n')).toContain('an API server could not read from etcd')
      expect(await openAlerts('kube')).not.toContain('KubernetesWritesStopped')
    }, 300_000)

  it('says that a resource has become forbidden, but not of other resources', async () => {
    const rules = [{ apiGroups: ['', 'coordination.k8s.io'], resources: ['*'], verbs: ['get', 'list', 'watch'] }]
    await plane.kubectl(['patch', 'clusterrole', 'etcdscope', '--type=merge', '-p', JSON.stringify({ rules })])
    links[0].cut()
    await expect
      .poll(async () => (await freshness('kube')).resources ?? [])
      .toContainEqual({
        resource: 'deployments.apps',
        asOf: expect.any(String),
        reason: 'unreadable',
        cause: 'forbidden',
      })
    await expectOutdated('kube', /no longer permitted to read/)
    const other = ['get', 'ns/default', '--cluster', 'kube', '--server', product.address]
    await expect.poll(() => runCli(other)).toMatchObject({ code: 0, err: '' })
    await expect.poll(() => openAlerts('kube')).toContain('ResourceUnreadable')
  }, 300_000)

  it('says that Kubernetes writes have stopped, while the members stay current', async () => {
    await expect
      .poll(() => freshness('direct'))
      .toEqual({ kubernetes: { asOf: expect.any(String), reason: 'writes-stopped' } })
    await expectOutdated('direct', /No Kubernetes writes since/)
    await expect.poll(() => openAlerts('direct')).toContain('KubernetesWritesStopped')
  }, 300_000)

  it('keeps its answers without a server and with the next collector', async () => {
    const answers = async () => [
      (await freshness('direct')).kubernetes,
      (await freshness('kube')).resources?.find(({ resource }) => resource === 'deployments.apps'),
    ]
    const before = await answers()
    async function expectSameUntilRecording(sinceMs: number) {
      await until('a new collector', async () => {
        expect(await answers()).toEqual(before)
        return (await get('/clusters')).items.every(
          ({ state, since }) => state === 'live' && Date.parse(since) > sinceMs,
        )
      })
      expect(await answers()).toEqual(before)
      expect(await openAlerts('direct')).toContain('KubernetesWritesStopped')
    }
    await product.stop()
    const stoppedMs = Date.now()
    await expectOutdated('kube', /(?=.*The cluster is not being recorded\.)(?=.*no longer permitted)/s, false)
    await product.start()
    await expectSameUntilRecording(stoppedMs)
    if (isLong) {
      process.kill(await until('the collector', () => product.collectorPid()), 'SIGKILL')
      await expectSameUntilRecording(Date.now())
    }

    await renewLease()
    await expect.poll(() => freshness('direct')).toEqual({})
  }, 300_000)
}
