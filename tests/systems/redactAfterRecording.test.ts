// @module-tag etcd
// @module-tag kubernetes

import { readFileSync, writeFileSync } from 'node:fs'
import path from 'node:path'
import { expect, it, onTestFinished } from 'vitest'
import { startHttpReceiver } from '../support/alerts/httpReceiver'
import { eachChangeRule } from '../support/history/feedHistory'
import { startControlPlane } from '../support/kubernetes/controlPlane'
import { startProduct } from '../support/product/product'
import { runCli } from '../support/product/runCli'
import { until } from '../support/until'

it('hides and purges a field that alerts have quoted, through a kubeconfig and directly', async () => {
  const plane = await startControlPlane()
  onTestFinished(() => plane.stop())
  const receiver = await startHttpReceiver()
  const file = path.join(plane.etcd.folder, 'etcdscope.yaml')
  const sources = [
    { name: 'direct', endpoints: plane.etcd.endpoints, tls: { caFile: plane.etcd.certificates.caFile } },
    { name: 'kubeconfig', kubernetes: { kubeconfig: plane.kubeconfig } },
  ]
  const alerts = {
    allowTargets: ['127.0.0.1'],
    channels: [{ name: 'hook', target: { kind: 'webhook', url: receiver.url }, groupWaitMs: 0, quoteValues: true }],
    rules: [eachChangeRule('Edits', { resources: ['ConfigMap'], namespaces: ['default'], ops: ['update'] })],
  }
  const configure = (redact: object) =>
    writeFileSync(file, JSON.stringify({ clusters: sources.map((source) => ({ ...source, redact })), alerts }))
  configure({})
  const product = await startProduct({ ETCDSCOPE_CONFIG: file })
  onTestFinished(() => product.dispose())
  const api = async (route: string) => (await fetch(`${product.address}/api/v1/${route}`)).text()
  const routes = ['alerts', 'alerts/history', ...sources.map(({ name }) => `clusters/${name}/changes?name=shop`)]
  const shown = () => Promise.all(routes.map(api))
  for (const { name } of sources)
    await until(`${name} to be live`, async () => JSON.parse(await api(`clusters/${name}`)).state === 'live')

  await plane.kubectl(['create', 'configmap', 'shop', '--from-literal=customer=kiwi-corp', '--from-literal=size=small'])
  await plane.kubectl(['patch', 'configmap', 'shop', '-p', '{"data":{"customer":"lime-corp","size":"large"}}'])
  const quotesCustomer = (cluster: string) =>
    receiver.requests.some(({ body }) => JSON.parse(body).groupLabels.cluster === cluster && body.includes('lime-corp'))
  for (const { name } of sources) await until(`the message about ${name}`, () => quotesCustomer(name))
  for (const text of await shown()) expect(text).toContain('lime-corp')

  configure({ paths: [{ resource: 'configmaps', path: 'data.customer' }] })
  await until('the new rule', async () => !/(kiwi|lime)-corp/.test((await shown()).join()))
  const env = { ETCDSCOPE_CONFIG: file, DATABASE_URL: product.databaseUrl }
  expect(await runCli(['purge', '--apply'], { env })).toMatchObject({ code: 0 })
  const stored = ['', '-wal'].map((end) => readFileSync(`${product.databaseUrl.slice('file:'.length)}${end}`, 'latin1'))
  expect(stored.join().match(/(kiwi|lime)-corp/)).toBeNull()
  for (const text of await shown()) expect(text).toContain('small → large')
  expect(await runCli(['verify'], { env })).toMatchObject({ code: 0 })
})
