// @module-tag etcd
// @module-tag haproxy
// @module-tag kubernetes

import { readFileSync, writeFileSync } from 'node:fs'
import path from 'node:path'
import { expect, it, onTestFinished } from 'vitest'
import { systemClock } from '@/lib/core/clock'
import { openReader } from '@/lib/store'
import { startHttpReceiver } from '../support/alerts/httpReceiver'
import { documentedAccount } from '../support/kubernetes/documentedAccount'
import { startImperfectControlPlane } from '../support/kubernetes/imperfectControlPlane'
import { freePorts } from '../support/network/freePorts'
import { startHaproxy } from '../support/network/haproxy'
import { startProduct } from '../support/product/product'
import { runCli } from '../support/product/runCli'
import { until } from '../support/until'

/** One product records a real control plane over several paths, with the account from the manual, while etcd is lost. */

it('notifies when the API servers have lost etcd, but not for a Secret, one server of two or a tunnel', async () => {
  const plane = await startImperfectControlPlane({ broken: [] })
  onTestFinished(plane.stop)
  await plane.repair('cutOffApiserver')
  const account = readFileSync(await documentedAccount(plane), 'utf8')
  const backends = plane.apiservers.map(({ address }) => Number(new URL(address).port))
  const [uncheckedPort, tunnelPort] = await freePorts(2)
  const unchecked = await startHaproxy(plane.etcd.certificates, uncheckedPort, backends, { healthCheck: 'connect' })
  const tunnel = await startHaproxy(plane.etcd.certificates, tunnelPort, backends, {})
  onTestFinished(() => Promise.all([unchecked.stop(), tunnel.stop()]))

  const write = (name: string, text: string) => {
    writeFileSync(path.join(plane.etcd.folder, name), text)
    return path.join(plane.etcd.folder, name)
  }
  const through = (name: string, address: string, settings = {}) => {
    const kubeconfig = write(`${name}.kubeconfig`, account.replace(plane.address, address))
    return { name, kubernetes: { kubeconfig }, ...settings }
  }
  const receiver = await startHttpReceiver()
  const alerts = { channels: [{ name: 'pager', target: { kind: 'webhook', url: receiver.url } }] }
  async function record(...clusters: { name: string }[]) {
    const config = write(`${clusters[0].name}.yaml`, JSON.stringify({ clusters, alerts }))
    const product = await startProduct({ ETCDSCOPE_CONFIG: config, ETCDSCOPE_ALLOW_PRIVATE_TARGETS: '1' })
    onTestFinished(product.dispose)
    return product
  }
  const product = await record(
    through('balanced', plane.address),
    through('scraped', plane.address, { metricsUrls: plane.metricsUrls }),
    through('unchecked', `https://127.0.0.1:${uncheckedPort}`),
    through('tunnel', `https://127.0.0.1:${tunnelPort}`),
    through('pinned', plane.apiservers[0].address),
  )
  const get = async (route: string) => (await fetch(`${product.address}/api/v1/clusters${route}`)).json()
  const live = async () => (await get('')).items.flatMap(({ name, state }) => (state === 'live' ? name : [])).sort()
  const paged = () =>
    receiver.requests
      .flatMap(({ body }) => JSON.parse(body).alerts)
      .filter(({ labels }) => labels.alertname === 'etcdIncident' && labels.severity === 'critical')
      .map(({ labels }) => labels.cluster)
  await until('all paths to be live', async () => (await live()).length === 5)

  await plane.break('undecryptableSecret', 'cutOffApiserver')
  await tunnel.stop()
  await until('the path to the failing server to notify', () => paged().includes('pinned'))
  for (const name of ['balanced', 'scraped', 'unchecked', 'tunnel'])
    expect(
      (await get(`/${name}/incidents?from=-1h&to=now`)).items.map(({ severity }) => severity),
      name,
    ).not.toContain('critical')

  await plane.break('deadEtcd')
  await record(through('started', plane.apiservers[1].address))
  await until('the other paths to notify', () => new Set(paged()).size >= 5)
  expect([...new Set(paged())].sort()).toEqual(['balanced', 'pinned', 'scraped', 'started', 'unchecked'])
  expect(await live()).toEqual([])
  const reader = await openReader({ databaseUrl: product.databaseUrl, clock: systemClock })
  onTestFinished(() => reader.close())
  const { snapshot } = (await reader.clusters()).find(({ name }) => name === 'balanced')
  const [outage] = (await get('/balanced/incidents?from=-1h&to=now')).items
  expect(Date.parse(snapshot.document.lastSeen[0].at)).toBeLessThan(Date.parse(outage.from))
  const plan = await runCli(['recover', '--cluster', 'balanced'], { env: { DATABASE_URL: product.databaseUrl } })
  expect(plan.out).toContain('The API server reports that it cannot read from etcd.')
  const { items } = await get('/balanced/doctor')
  expect(items.find(({ id }) => id === 'health').status).toBe('failed')
}, 300_000)
