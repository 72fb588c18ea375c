// @module-tag etcd
// @module-tag kubernetes

import { once } from 'node:events'
import { readFileSync, writeFileSync } from 'node:fs'
import { createServer, request } from 'node:https'
import path from 'node:path'
import { expect, it, onTestFinished } from 'vitest'
import { startHttpReceiver } from '../support/alerts/httpReceiver'
import { breakages } from '../support/apiserver/breakages'
import { eachChangeRule } from '../support/history/feedHistory'
import { type ControlPlane, startControlPlane } from '../support/kubernetes/controlPlane'
import { startProduct } from '../support/product/product'
import { runCli } from '../support/product/runCli'
import { until } from '../support/until'

/** Relays to the API server, and can answer the requests for ClusterRoleBindings with 429. */
async function startThrottle({ address, etcd: { certificates } }: ControlPlane) {
  const open = new Set()
  const state = { isOn: false, refusals: 0 }
  const tls = { cert: readFileSync(certificates.serverCertFile), key: readFileSync(certificates.serverKeyFile) }
  const server = createServer(tls, (incoming, response) => {
    const { url, method, headers } = incoming
    if (url.includes('/clusterrolebindings')) {
      if (state.isOn) {
        state.refusals++
        return breakages.throttled.interceptor(null, response)
      }
      open.add(response)
    }
    const upstream = request(address + url, { method, headers, ca: certificates.ca, agent: false }, (answer) => {
      response.writeHead(answer.statusCode, answer.headers).flushHeaders()
      answer.pipe(response)
    })
    incoming.pipe(upstream).on('error', () => response.destroy())
    response.on('close', () => upstream.destroy())
  })
  await once(server.listen(0, '127.0.0.1'), 'listening')
  onTestFinished(() => server.close().closeAllConnections())
  const turnOn = () => {
    state.isOn = true
    for (const response of open) response.destroy()
  }
  return { address: `https://127.0.0.1:${server.address().port}`, state, turnOn }
}

it('reports a grant that is stored late, and those made during a restart, once each', {
  timeout: 400_000,
}, async () => {
  const plane = await startControlPlane()
  onTestFinished(() => plane.stop())
  const file = (name: string) => path.join(plane.etcd.folder, name)
  const grant = (name: string) =>
    plane.kubectl(['create', 'clusterrolebinding', name, '--clusterrole=cluster-admin', '--user=eve'])
  await grant('before-recording')
  const throttle = await startThrottle(plane)
  writeFileSync(file('relayed'), readFileSync(plane.kubeconfig, 'utf8').replace(plane.address, throttle.address))
  const receiver = await startHttpReceiver()
  const config = {
    clusters: [
      { name: 'direct', endpoints: plane.etcd.endpoints, tls: { caFile: plane.etcd.certificates.caFile } },
      { name: 'kubeconfig', kubernetes: { kubeconfig: file('relayed') } },
    ],
    alerts: {
      allowTargets: ['127.0.0.1'],
      channels: [{ name: 'hook', target: { kind: 'webhook', url: receiver.url }, groupIntervalMs: 5_000 }],
      rules: [eachChangeRule('Grants', { resources: ['ClusterRoleBinding'] })],
    },
  }
  writeFileSync(file('etcdscope.yaml'), JSON.stringify(config))
  const product = await startProduct({ ETCDSCOPE_CONFIG: file('etcdscope.yaml') })
  onTestFinished(() => product.dispose())
  const get = async (route: string) => (await fetch(`${product.address}/api/v1/clusters/${route}`)).json()
  for (const { name } of config.clusters)
    await until(`${name} to be live`, async () => (await get(name)).state === 'live')
  const stored = async (name: string) => (await get(`kubeconfig/changes?name=${name}`)).items[0]
  await until('the first read', () => stored('before-recording'))

  const abort = new AbortController()
  onTestFinished(() => abort.abort())
  let output = ''
  const follow = [
    'changes',
    '--follow',
    '-r',
    'clusterrolebinding',
    '--limit',
    '1',
    '--cluster',
    'kubeconfig',
    '-o',
    'json',
  ]
  const following = runCli([...follow, '--server', product.address], { abort, onWrite: (text) => (output += text) })
  const followed = () => output.split('\n').flatMap((line) => (line === '' ? [] : JSON.parse(line).name))
  await expect.poll(followed).toEqual(['before-recording'])
  async function expectReported(names: string[]) {
    const sent = (cluster: string, rule: string) => {
      const alerts = receiver.requests
        .flatMap(({ body }) => JSON.parse(body).alerts)
        .filter(({ labels }) => labels.cluster === cluster && labels.alertname === rule)
      return [...new Map(alerts.map((one) => [one.fingerprint + one.startsAt, one.labels.name])).values()].sort()
    }
    for (const { name } of config.clusters)
      for (const rule of ['Grants', 'RBACWidened'])
        await expect.poll(() => sent(name, rule), { message: `${rule} on ${name}` }).toEqual(names)
    await expect.poll(followed).toEqual(['before-recording', ...names])
  }

  throttle.turnOn()
  await until('two refusals', () => throttle.state.refusals >= 2)
  await grant('late:admin')
  await plane.kubectl(['create', 'configmap', 'overtakes'])
  await until('a later revision', () => stored('overtakes'))
  expect(await stored('late:admin')).toBeUndefined()
  throttle.state.isOn = false
  await expectReported(['late:admin'])

  await product.stop()
  await grant('paused-1')
  await grant('paused-2')
  await product.start()
  await expectReported(['late:admin', 'paused-1', 'paused-2'])
  abort.abort()
  await following
})
