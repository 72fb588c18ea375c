// @module-tag etcd
// @module-tag kubernetes

import { writeFileSync } from 'node:fs'
import path from 'node:path'
import { expect, it, onTestFinished } from 'vitest'
import { startHttpReceiver } from '../support/alerts/httpReceiver'
import { startControlPlane } from '../support/kubernetes/controlPlane'
import { startProduct } from '../support/product/product'
import { runCli } from '../support/product/runCli'
import { until } from '../support/until'

const clusters = ['direct', 'kubeconfig']
const [ada, ben] = ['ada@example.com', 'ben@example.com']

it("sends one entry for a kubectl apply and one for another person's edit", { timeout: 400_000 }, async () => {
  const plane = await startControlPlane({ users: [ada, ben] })
  onTestFinished(() => plane.stop())
  const file = (name: string) => path.join(plane.etcd.folder, name)
  const rules = [{ level: 'RequestResponse', verbs: ['create', 'update', 'patch'] }]
  writeFileSync(file('policy.yaml'), JSON.stringify({ apiVersion: 'audit.k8s.io/v1', kind: 'Policy', rules }))
  await plane.restartApiserver([`--audit-policy-file=${file('policy.yaml')}`, `--audit-log-path=${file('audit.log')}`])
  const receiver = await startHttpReceiver()
  const audit = { logFile: file('audit.log') }
  const where = { people: true, resources: ['configmaps'], namespaces: ['default'] }
  const measure = { kind: 'changes', where, by: ['resource', 'namespace', 'name', 'revision'], window: '10m' }
  const config = {
    clusters: [
      { name: 'direct', endpoints: plane.etcd.endpoints, tls: { caFile: plane.etcd.certificates.caFile }, audit },
      { name: 'kubeconfig', kubernetes: { kubeconfig: plane.kubeconfig }, audit },
    ],
    alerts: {
      allowTargets: ['127.0.0.1'],
      rules: [{ name: 'People', measure, comparison: '>', thresholds: [{ severity: 'warning', value: 0 }] }],
    },
  }
  writeFileSync(file('etcdscope.yaml'), JSON.stringify(config))
  const product = await startProduct({ ETCDSCOPE_CONFIG: file('etcdscope.yaml') })
  onTestFinished(() => product.dispose())
  const get = async (route: string) => (await fetch(`${product.address}/api/v1/${route}`)).json()
  for (const name of clusters)
    await until(`${name} to be live`, async () => (await get(`clusters/${name}`)).state === 'live')

  const items = Array.from({ length: 30 }, (_, at) => ({
    apiVersion: 'v1',
    kind: 'ConfigMap',
    metadata: { name: `basket-${at}` },
  }))
  await plane.kubectl([`--token=token-of-${ben}`, 'create', 'configmap', 'flags'])
  await plane.kubectl(
    [`--token=token-of-${ada}`, 'apply', '-f', '-'],
    JSON.stringify({ apiVersion: 'v1', kind: 'List', items }),
  )
  const firing = async () => (await get('alerts?state=firing&rule=People&limit=100')).items.length
  await expect.poll(firing, { timeout: 120_000, interval: 500 }).toBe(62)

  // The channel is added last, so that one message has all changes however they were split between evaluations.
  await fetch(`${product.address}/api/v1/channels`, {
    method: 'POST',
    headers: { 'content-type': 'application/json' },
    body: JSON.stringify({ name: 'hook', target: { kind: 'webhook', url: receiver.url }, timeZone: 'Asia/Shanghai' }),
  })
  for (const cluster of clusters) {
    const { title, text, alerts } = await until('the message', () =>
      receiver.requests
        .map(({ body }) => JSON.parse(body))
        .find(({ commonLabels }) => commonLabels.cluster === cluster && commonLabels.alertname === 'People'),
    )
    expect(title).toBe(`[FIRING:31] ${cluster}: People: 31 changes by ${ada} and ${ben}`)
    expect(text.split('\n\n')).toEqual([
      expect.stringContaining(`${ada} made 30 changes: kubectl apply`),
      expect.stringMatching(`^${ben} created ConfigMap default/flags.*\\n.* GMT\\+8. Diff: \\S+$`),
    ])
    expect(text).not.toContain('UTC')
    expect(alerts).toHaveLength(31)
    const { out } = await runCli(['status', '--cluster', cluster, '--server', product.address])
    expect(out.match(/(?<=notice +People: ).*/g)).toEqual(
      expect.arrayContaining([`${ada} made 30 changes: kubectl apply`, expect.stringContaining(`${ben} created`)]),
    )
  }
})
