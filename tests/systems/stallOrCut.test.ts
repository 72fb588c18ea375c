// @module-tag etcd
// @module-tag kubernetes

import { readFileSync, writeFileSync } from 'node:fs'
import path from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { expect, it, onTestFinished } from 'vitest'
import { startHttpReceiver } from '../support/alerts/httpReceiver'
import { startEtcd } from '../support/etcd/etcdServer'
import { startControlPlane } from '../support/kubernetes/controlPlane'
import { documentedAccount } from '../support/kubernetes/documentedAccount'
import { startTcpProxy } from '../support/network/tcpProxy'
import { startProduct } from '../support/product/product'
import { until, untilValue } from '../support/until'

/** Only etcdscope connects through proxies. The members advertise them, so that it finds no way around. */

const components = ['kube-system/kube-controller-manager', 'kube-system/kube-scheduler']
/** Both components give up 10 to 12 seconds after their last renewal. */
const stallMs = 14_000
const cutMs = 25_000

async function recordedPlane(members: 1 | 3) {
  const targets = Array.from({ length: members }, (): number[] => [])
  const links = await Promise.all(targets.map((ports) => startTcpProxy(ports, 'https')))
  const memberArgs = links.map(({ endpoint }) => ['--advertise-client-urls', endpoint])
  const etcd = await startEtcd({ version: '3.5', tls: 'server', members, memberArgs })
  for (const [at, endpoint] of etcd.endpoints.entries()) targets[at].push(Number(new URL(endpoint).port))
  const plane = await startControlPlane({ etcd, withScheduler: true, electsLeaders: true, restartsComponents: true })
  const tunnel = await startTcpProxy(Number(new URL(plane.address).port), 'https')
  onTestFinished(async () => void (await Promise.all([plane, tunnel, ...links].map((one) => one.stop()))))

  const [kubeconfig, config] = ['tunnel.kubeconfig', 'etcdscope.yaml'].map((name) => path.join(etcd.folder, name))
  writeFileSync(
    kubeconfig,
    readFileSync(await documentedAccount(plane), 'utf8').replace(plane.address, tunnel.endpoint),
  )
  const clusters = [
    { name: 'direct', endpoints: links.map(({ endpoint }) => endpoint), tls: { caFile: etcd.certificates.caFile } },
    { name: 'kube', kubernetes: { kubeconfig } },
  ]
  const receiver = await startHttpReceiver()
  const channels = [{ name: 'hook', target: { kind: 'webhook', url: receiver.url } }]
  writeFileSync(config, JSON.stringify({ clusters, alerts: { allowTargets: ['127.0.0.1'], channels } }))
  const product = await startProduct({ ETCDSCOPE_CONFIG: config })
  onTestFinished(product.dispose)
  const get = async (route: string) => (await fetch(`${product.address}/api/v1/clusters/${route}`)).json()
  for (const { name } of clusters) await until('a live recording', async () => (await get(name)).state === 'live')
  return { plane, get, receiver, links: [...links, tunnel] }
}

it.each([1, 3] as const)(
  'tells a stall of %i member(s) from a cut of its own link, directly and through a kubeconfig',
  async (members) => {
    const { plane, get, receiver, links } = await recordedPlane(members)
    const incidents = async (name: string) => (await get(`${name}/incidents?from=-1h&to=now`)).items
    const severe = async (name: string) => (await incidents(name)).filter(({ severity }) => severity !== 'info')
    const sent = (name: string) =>
      receiver.requests.flatMap(({ body }) => JSON.parse(body).alerts).filter(({ labels }) => labels.cluster === name)
    async function steadyRenewals() {
      const query = `resource=leases&namespace=kube-system&significance=heartbeat&limit=500&from=${new Date().toISOString()}`
      for (const name of ['direct', 'kube'])
        await untilValue(
          'twelve renewals of each component',
          async () => (await get(`${name}/changes?${query}`)).items,
          (items) => components.every((lease) => items.filter(({ key }) => key.endsWith(lease)).length >= 12),
        )
    }

    await steadyRenewals()
    for (const link of links) link.stall(true)
    await sleep(cutMs)
    for (const link of links) link.stall(false)
    await expect
      .poll(() => incidents('direct'))
      .toContainEqual(
        expect.objectContaining({
          severity: 'info',
          title: expect.stringContaining('etcdscope lost contact'),
          impact: expect.objectContaining({ summary: 'etcd kept serving other clients.' }),
        }),
      )
    await steadyRenewals()
    expect([await severe('direct'), await severe('kube')]).toEqual([[], []])

    for (const count of [1, 2]) {
      await Promise.all(plane.etcd.members.map((member) => member.kill('SIGSTOP')))
      await sleep(stallMs)
      await Promise.all(plane.etcd.members.map((member) => member.kill('SIGCONT')))
      const lostLeases = components.map((name) => ({ name, count, restarts: count }))
      for (const name of ['direct', 'kube'])
        await expect.poll(() => severe(name)).toMatchObject([{ severity: 'critical', impact: { lostLeases } }])
      await steadyRenewals()
    }

    for (const name of ['direct', 'kube']) {
      const [{ causes }] = await severe(name)
      // The metrics of several members, or the API server's own check, can show the same stall.
      expect(['stall', 'cpu-starvation', 'quorum-lost', 'storage-failure']).toContain(causes[0].kind)
      await expect.poll(() => sent(name).map(({ labels }) => labels.alertname)).toContain('etcdIncident')
      expect(JSON.stringify(sent(name))).not.toMatch(/reach the cluster|lost contact/)
      expect((await get(`${name}/doctor`)).items.find(({ id }) => id === 'health').status).toBe('failed')
      const { items } = await get(`${name}/applications?from=-1h&to=now`)
      const { changes } = items.find((one) => one.name === 'kube-system/kube-scheduler').leadership
      expect(changes.slice(0, 2).map(({ classification }) => classification)).toEqual(['reacquired', 'reacquired'])
    }
  },
  600_000,
)
