// @module-tag etcd
// @module-tag helm
// @module-tag kubernetes

import { exec } from 'node:child_process'
import { chmodSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs'
import path from 'node:path'
import { promisify } from 'node:util'
import { afterAll, beforeAll, describe, expect, it } from 'vitest'
import { type ControlPlane, startControlPlane } from '../support/kubernetes/controlPlane'
import { program } from '../support/processes/programs'
import { type Product, startProduct } from '../support/product/product'
import { runCli } from '../support/product/runCli'
import { until } from '../support/until'

/**
 * The real Helm and kubectl write to one control plane. It is recorded directly with an audit log, and through the API
 * server without one. Argo CD and Flux are imitated with their field managers and their ways of applying.
 */

const clusters = ['direct', 'kubeconfig']
const templates = `apiVersion: apps/v1
kind: Deployment
metadata: { name: web }
spec:
  replicas: {{ .Values.replicas | default 2 }}
  selector: { matchLabels: { app: web } }
  template:
    metadata: { labels: { app: web } }
    spec:
      containers:
        - name: app
          image: "web:{{ .Values.tag | default 1 }}"
          env: [{ name: LOG, value: info }{{ if .Values.host }}, { name: DB_HOST, value: {{ .Values.host }} }{{ end }}]
---
apiVersion: v1
kind: Service
metadata: { name: web }
spec: { selector: { app: web }, ports: [{ port: 80, targetPort: 8080 }] }
---
apiVersion: v1
kind: Secret
metadata: { name: pin }
stringData: { pin: canary-1 }
{{ if not .Values.bare }}
---
apiVersion: v1
kind: ConfigMap
metadata: { name: settings }
data: { mode: live }
{{ end }}
`

let plane: ControlPlane
let product: Product
const file = (name: string) => path.join(plane.etcd.folder, name)
const get = async (route: string) => (await fetch(`${product.address}/api/v1/clusters/${route}`)).json()

async function sh(command: string): Promise<string> {
  const folders = [path.dirname(program('kubectl')), path.dirname(program('helm')), process.env.PATH]
  const env = { PATH: folders.join(path.delimiter), HOME: file(''), KUBECONFIG: plane.kubeconfig }
  return (await promisify(exec)(command, { cwd: file(''), env })).stdout
}

function inNamespace(namespace: string, isServerSide = true) {
  const method = isServerSide ? '--server-side=true --force-conflicts' : '--server-side=false'
  const linesIn = async (cluster: string) =>
    (await get(`${cluster}/drift?namespace=${namespace}`)).items
      .flatMap(({ resource, op, fields }) =>
        op === 'delete'
          ? `${resource} deleted`
          : fields.map(({ path, op, managed, present }) => {
              const [from, to] = [op === 'unknown' ? '?' : managed, present].map((one) => one?.value ?? one ?? '-')
              return `${resource} ${path.replace('spec.template.spec.containers[name=app].', '')} ${from} ${to}`
            }),
      )
      .sort()
  return {
    helm: (flags = '') =>
      sh(`helm upgrade --install till ./chart -n ${namespace} --create-namespace ${method} ${flags}`),
    kubectl: (command: string) => sh(`kubectl -n ${namespace} --token=token-of-ada ${command}`),
    async expectDrift(...lines: string[]) {
      // An empty list is also what a recording shows that has not got there yet.
      const marker = `marker-${crypto.randomUUID()}`
      await plane.kubectl(['create', 'configmap', marker, '-n', namespace])
      for (const cluster of clusters) {
        await until('the marker', async () => (await get(`${cluster}/changes?name=${marker}`)).items.length > 0)
        await expect.poll(() => linesIn(cluster), { message: cluster }).toEqual(lines.sort())
      }
    },
  }
}

const manifest = (metadata: object, data: object) =>
  `'${JSON.stringify({ apiVersion: 'v1', kind: 'ConfigMap', metadata: { name: 'settings', ...metadata }, data })}'`

beforeAll(async () => {
  const manual = readFileSync(new URL('../../docs/operations/audit-log.md', import.meta.url), 'utf8')
  plane = await startControlPlane({ users: ['ada'] })
  writeFileSync(file('policy.yaml'), /^ {4}apiVersion: audit.*?\n\n/ms.exec(manual)[0].replace(/^ {4}/gm, ''))
  await plane.restartApiserver([`--audit-policy-file=${file('policy.yaml')}`, `--audit-log-path=${file('audit.log')}`])
  chmodSync(plane.kubeconfig, 0o600)
  mkdirSync(file('chart/templates'), { recursive: true })
  writeFileSync(file('chart/Chart.yaml'), 'apiVersion: v2\nname: till\nversion: 1.0.0\n')
  writeFileSync(file('chart/templates/all.yaml'), templates)

  const early = inNamespace('early')
  await early.helm()
  await early.kubectl('set image deploy/web app=web:hotfix')
  await early.kubectl('set env deploy/web DB_HOST=old')
  await early.kubectl('rollout restart deploy/web')
  // etcd would otherwise give the recording the history of these edits.
  const { header } = JSON.parse(await plane.etcd.etcdctl('get', 'none', '-w', 'json'))
  await plane.etcd.etcdctl('compact', String(header.revision))

  const tls = { caFile: plane.etcd.certificates.caFile }
  const config = {
    clusters: [
      { name: 'direct', endpoints: plane.etcd.endpoints, tls, audit: { logFile: file('audit.log') } },
      { name: 'kubeconfig', kubernetes: { kubeconfig: plane.kubeconfig } },
    ],
  }
  writeFileSync(file('etcdscope.yaml'), JSON.stringify(config))
  product = await startProduct({ ETCDSCOPE_CONFIG: file('etcdscope.yaml') })
  for (const name of clusters) await until(`${name} to be live`, async () => (await get(name)).state === 'live')
})
afterAll(async () => {
  await product?.dispose()
  await plane?.stop()
})

it('lists the edits from before the recording, until Helm overwrites or adopts them', async () => {
  const { helm, expectDrift } = inNamespace('early')
  await expectDrift('deployments image ? web:hotfix', 'deployments env[name=DB_HOST] ? old')
  await helm('--set host=old')
  await expectDrift()
})

describe.each([
  ['server', true],
  ['client', false],
])('with Helm on the %s side', (side, isServerSide) => {
  it("lists kubectl's edits, and only those that outlast an upgrade", async () => {
    const { helm, kubectl, expectDrift } = inNamespace(`${side}-edits`, isServerSide)
    await helm()
    await kubectl('rollout restart deploy/web')
    await expectDrift()
    await kubectl('scale deploy/web --replicas=5')
    await kubectl('set env deploy/web DB_HOST=db LOG-')
    await kubectl('label service/web team=pay')
    await kubectl(`patch secret/pin -p '{"stringData":{"pin":"canary-2"}}'`)
    await kubectl('delete configmap/settings')
    const added = ['deployments env[name=DB_HOST] - db', 'services metadata.labels.team - pay']
    const others = ['deployments spec.replicas 2 5', 'deployments env[name=LOG] info -', 'secrets data.pin - -']
    await expectDrift(...added, ...others, 'configmaps deleted')
    const authors = async () => (await get(`direct/drift?namespace=${side}-edits`)).items.map(({ by }) => by?.user)
    await expect.poll(authors).toEqual(Array(5).fill('ada'))
    await helm('--set tag=2')
    await expectDrift(...added)
  })

  it('does not list what a release has adopted, dropped or uninstalled', async () => {
    const { helm, kubectl, expectDrift } = inNamespace(`${side}-adopted`, isServerSide)
    await helm('--set host=db')
    await kubectl('set image deploy/web app=web:2')
    await kubectl('scale deploy/web --replicas=3')
    await kubectl('set env deploy/web DB_HOST-')
    await kubectl('delete configmap/settings')
    await helm('--set tag=2,replicas=3,bare=true')
    await expectDrift()
    await kubectl('set image deploy/web app=web:3')
    await expectDrift('deployments image web:2 web:3')
    await sh(`helm uninstall till -n ${side}-adopted`)
    await expectDrift()
  })
})

it("does not list an autoscaler's replicas, but a person's until it corrects them", async () => {
  const { helm, kubectl, expectDrift } = inNamespace('scaled')
  const hasReplicas = (count: string) => async () =>
    (await kubectl('get deploy/web -o jsonpath={.spec.replicas}')) === count
  await helm()
  await kubectl('scale deploy/web --replicas=9')
  await expectDrift('deployments spec.replicas 2 9')
  // An autoscaler needs no metrics to enforce its limits.
  await kubectl('autoscale deploy/web --min=3 --max=4')
  await until('the autoscaler', hasReplicas('4'), { timeoutMs: 60_000 })
  await expectDrift()
})

it('is empty after the printed undo of each edit', async () => {
  const { helm, kubectl, expectDrift } = inNamespace('undone')
  const cli = (...args: string[]) => runCli([...args, '-c', 'kubeconfig', '--server', product.address])
  await helm()
  await kubectl('set image deploy/web app=web:2')
  await kubectl('set env deploy/web DB_HOST=db')
  await kubectl('delete configmap/settings')
  await expectDrift('deployments image web:1 web:2', 'deployments env[name=DB_HOST] - db', 'configmaps deleted')
  const found = await cli('drift', '-n', 'undone', '--json')
  expect(found.code).toBe(1)
  for (const { key, revision } of JSON.parse(found.out).items) {
    const { file: manifest, commands } = await get(`kubeconfig/rollback?key=${key}&undo=${revision}`)
    if (manifest) writeFileSync(file(manifest.name), manifest.text)
    const [last] = (await get('kubeconfig/changes?limit=1&namespace=undone&significance=spec')).items
    await sh(commands.join(' && '))
    await until(
      'the undo',
      async () =>
        (await get(`kubeconfig/changes?key=${key}&significance=spec&fromRevision=${BigInt(last.revision) + 1n}`)).items
          .length > 0,
    )
  }
  await expectDrift()
  expect((await cli('drift', '-n', 'undone')).code).toBe(0)
  expect((await cli('drift', '-n', 'undone', '--strict')).code).toBe(5)
})

it.each([
  ['argo', 'argocd-controller', { annotations: { 'argocd.argoproj.io/tracking-id': 'till:/ConfigMap:argo/settings' } }],
  [
    'flux',
    'kustomize-controller --server-side --force-conflicts',
    { labels: { 'kustomize.toolkit.fluxcd.io/name': 'till' } },
  ],
])('lists the edits of an object of %s until its manifest has them', async (namespace, manager, metadata) => {
  const { kubectl, expectDrift } = inNamespace(namespace)
  const sync = (data: object) =>
    sh(`echo ${manifest(metadata, data)} | kubectl apply -n ${namespace} --field-manager=${manager} -f -`)
  await kubectl(`create namespace ${namespace}`)
  await sync({ mode: 'live', timeout: '10s' })
  await kubectl(`patch configmap/settings -p '{"data":{"timeout":"1s","note":"x","other":"y"}}'`)
  await expectDrift('configmaps data.timeout 10s 1s', 'configmaps data.note - x', 'configmaps data.other - y')
  await sync({ mode: 'live', timeout: '1s', note: 'x' })
  await expectDrift('configmaps data.other - y')
})
