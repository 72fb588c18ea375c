// @module-tag etcd
// @module-tag helm
// @module-tag kubernetes

import { execFile } from 'node:child_process'
import { chmodSync, mkdtempSync, readdirSync, readFileSync, writeFileSync } from 'node:fs'
import path from 'node:path'
import { promisify } from 'node:util'
import { afterAll, beforeAll, describe, expect, it } from 'vitest'
import { type ControlPlane, startControlPlane } from '../support/kubernetes/controlPlane'
import { program } from '../support/processes/programs'
import { type Product, startProduct } from '../support/product/product'
import { until } from '../support/until'
import { commands } from './asOf/commands'
import { customObjects, definitions, nodes, others, pods } from './asOf/objects'

/** kubectl reads a real API server at three revisions. After everything is changed or gone, `as-of` must print the same. */

const etcdscope = path.resolve(import.meta.dirname, '../../dist/etcdscope.js')
const charts = path.resolve(import.meta.dirname, '../fixtures/charts')
const clusters = ['direct', 'kubeconfig']

let plane: ControlPlane
let product: Product
const seen: { revision: string; outputs: Record<string, string> }[] = []
const file = (name: string) => path.join(plane.etcd.folder, name)
const stateOf = async (name: string) => (await fetch(`${product.address}/api/v1/clusters/${name}`)).json()
const head = async () => String(JSON.parse(await plane.etcd.etcdctl('get', 'none', '-w', 'json')).header.revision)

function run([command, ...args]: readonly string[], env: object) {
  const PATH = [path.dirname(program('kubectl')), process.env.PATH].join(path.delimiter)
  return promisify(execFile)(command, args, { cwd: file(''), env: { PATH, HOME: file(''), ...env } })
}

const kubectl = (line: string, input?: string) => plane.kubectl(line.split(' '), input)
const create = (items: object[]) =>
  kubectl('create -n shop --validate=false -f -', JSON.stringify({ apiVersion: 'v1', kind: 'List', items }))
const helm = (line: string) => run([program('helm'), ...line.split(' ')], { KUBECONFIG: plane.kubeconfig })
function install(name: string, namespace: string, values: string, release = name) {
  const chart = path.join(
    charts,
    readdirSync(charts).find((one) => one.startsWith(name)),
  )
  return helm(
    `upgrade --install ${release} ${chart} -n ${namespace} --create-namespace --server-side=false --set ${values}`,
  )
}

/** Leaves out warnings, and the ages in tables and descriptions, which also set the widths of columns. */
function comparable(line: string, output: string): string {
  const printed = output.replace(/^Warning: .*\n/gm, '')
  if (/-o (yaml|json)/.test(line)) return printed
  return printed
    .replace(/(?<=^|[ (])(\d+[smhd](\d+[smh])?|<unknown>|<invalid>)(?=[ )]|$)/gm, 'AGE')
    .replace(/ +/g, ' ')
    .replace(/ -{2,}/g, ' --')
}

async function outputsOf(before: readonly string[], env: object): Promise<Record<string, string>> {
  const folder = mkdtempSync(file('outputs-'))
  const lines = commands.map((line, at) => `{ kubectl ${line}; echo "exit code $?"; } >${folder}/${at} 2>&1`)
  await run([...before, 'sh', '-c', lines.join('\n')], env)
  return Object.fromEntries(
    commands.map((line, at) => [line, comparable(line, readFileSync(`${folder}/${at}`, 'utf8'))]),
  )
}

async function untilRecorded(revision: string, names = clusters): Promise<void> {
  for (const name of names)
    await until(`${name} to record ${revision}`, async () => {
      const response = await fetch(`${product.address}/api/v1/clusters/${name}/keys?at=${revision}&limit=1`)
      return response.ok && (await stateOf(name)).state === 'live'
    })
}

/** Without controllers, only the API server's own leases change while the commands run. */
async function observe(podCount: RegExp, lastEdits: () => Promise<unknown>): Promise<void> {
  await until('the Pods', async () => podCount.test(await kubectl('get pods -n shop -o wide')))
  await plane.killControllerManager()
  await plane.killScheduler()
  await lastEdits()
  for (const name of clusters)
    await until(`${name} to have the custom resources`, async () => {
      const keys = `${product.address}/api/v1/clusters/${name}/keys?prefix=/registry/bitnami.com/`
      return (await (await fetch(keys)).json()).items?.length > 0
    })
  const outputs = await outputsOf([], { KUBECONFIG: plane.kubeconfig, KUBECACHEDIR: mkdtempSync(file('cache-')) })
  const revision = await head()
  await untilRecorded(revision)
  seen.push({ revision, outputs })
  await plane.stopComponents()
  await plane.startComponents()
}

/**
 * A restarted API server has dropped the changes of custom resources, so they are listed again. A deletion before that
 * would have no revision, and `as-of` would rightly refuse the time since the resource's last write.
 */
async function untilWatched(plural: string, group: string): Promise<void> {
  const before = await head()
  await kubectl(`annotate ${plural}.${group} --all -A --overwrite touched=${before}`)
  await until(`a write of the ${plural}`, async () => {
    const changes = `${product.address}/api/v1/clusters/kubeconfig/changes?prefix=/registry/${group}/${plural}/&limit=1`
    return Number((await (await fetch(changes)).json()).items?.[0]?.revision) > Number(before)
  })
}

beforeAll(async () => {
  plane = await startControlPlane({ withScheduler: true })
  chmodSync(plane.kubeconfig, 0o600)
  const config = {
    clusters: [
      { name: 'direct', endpoints: plane.etcd.endpoints, tls: { caFile: plane.etcd.certificates.caFile } },
      { name: 'kubeconfig', kubernetes: { kubeconfig: plane.kubeconfig } },
    ],
  }
  writeFileSync(file('etcdscope.yaml'), JSON.stringify(config))
  product = await startProduct({ ETCDSCOPE_CONFIG: file('etcdscope.yaml') })
  await untilRecorded('now')

  const podinfo =
    'ingress.enabled=true,hpa.enabled=true,hpa.cpu=80,hpa.memory=1Gi,hpa.requests=9,replicaCount=2,podDisruptionBudget.maxUnavailable=1'
  await create(nodes)
  await install('podinfo', 'shop', podinfo)
  await install('alertmanager', 'shop', 'replicaCount=1')
  await install('prometheus-node-exporter', 'tools', 'rbac.create=true')
  await install('sealed-secrets', 'tools', 'rbac.clusterRoleName=sealed-secrets-unsealer')
  await create([...others, ...pods.map(({ pod }) => pod)])
  await observe(/podinfo-.* node-[ab]/, async () => {
    for (const { name, status } of pods)
      await plane.kubectl([
        'patch',
        'pod',
        name,
        '-n',
        'shop',
        '--subresource=status',
        '-p',
        JSON.stringify({ status }),
      ])
  })

  await create(definitions)
  await kubectl('wait --for=condition=Established crd --all')
  await create(customObjects)
  await install('podinfo', 'shop', `${podinfo},image.tag=next,service.type=NodePort`)
  await kubectl('cordon node-b')
  await observe(/(podinfo-\w+-)[\s\S]*\n(?!\1)podinfo-/, async () => {
    const status = { loadBalancer: { ingress: [{ hostname: 'balancer.example.com' }, { ip: '192.0.2.80' }] } }
    for (const name of ['svc/manual', 'ing/podinfo'])
      await plane.kubectl(['patch', name, '-n', 'shop', '--subresource=status', '-p', JSON.stringify({ status })])
    await kubectl('delete pod sidecar -n shop --wait=false')
  })

  await helm('uninstall alertmanager -n shop')
  for (const plural of ['gadgets', 'widgets']) await untilWatched(plural, 'example.com')
  await kubectl('delete crd gadgets.example.com')
  await kubectl('delete widget bare -n shop')
  await kubectl('scale deploy podinfo -n shop --replicas=3')
  await observe(/podinfo/, () => kubectl('delete pod evicted completed -n shop --force'))

  await helm('uninstall podinfo -n shop')
  await untilWatched('widgets', 'example.com')
  await untilWatched('sealedsecrets', 'bitnami.com')
  await kubectl('delete crd --all')
  await kubectl('delete pods --all -A --force --wait=false')
  await kubectl('delete nodes --all')
  await plane.etcd.etcdctl('snapshot', 'save', file('backup.db'))
  await untilRecorded(await head())
  await plane.stopComponents()
}, 1_200_000)

afterAll(async () => {
  await product?.dispose()
  await plane?.stop()
})

describe.each([
  ['etcd, from the database', () => ['-c', 'direct']],
  ['the API server, through --server', () => ['-c', 'kubeconfig', '--server', product.address]],
  ['a snapshot', () => ['--snapshot', file('backup.db')]],
])('recorded from %s', (_, flags) => {
  it.each([0, 1, 2])('prints what the API server printed at revision number %i', async (at) => {
    const { revision, outputs } = seen[at]
    const asOf = [process.execPath, etcdscope, 'as-of', revision, ...flags(), '--']
    const ours = await outputsOf(asOf, { DATABASE_URL: product.databaseUrl })
    for (const line of commands) expect.soft(ours[line], line).toBe(outputs[line])
  })
})

it('compares commands that succeed and differ between the revisions', () => {
  const succeeded = commands.filter((line) => seen[1].outputs[line].endsWith('exit code 0\n'))
  expect(succeeded.length).toBeGreaterThanOrEqual(80)
  expect(succeeded.filter((line) => seen[0].outputs[line] !== seen[2].outputs[line]).length).toBeGreaterThan(40)
})

it('serves redacted objects that a real API server rejects', async () => {
  await plane.startComponents()
  await kubectl('create secret generic pin --from-literal=pin=1234')
  await kubectl('create configmap plain --from-literal=mode=live')
  await kubectl('create configmap login --from-literal=url=postgres://shop:Xk29vLq81mZp@db/shop')
  // The recording through the API server is still reconnecting, and can have this revision in a gap.
  await untilRecorded(await head(), ['direct'])
  const apply = async (object: string, ...verb: string[]) => {
    const asOf = [
      process.execPath,
      etcdscope,
      'as-of',
      'now',
      '-c',
      'direct',
      '--',
      'kubectl',
      'get',
      object,
      '-o',
      'yaml',
    ]
    const { stdout } = await run(asOf, { DATABASE_URL: product.databaseUrl })
    return plane.tryKubectl([...verb, '--validate=false', '-f', '-'], stdout)
  }
  for (const object of ['secret/pin', 'configmap/login'])
    for (const verb of [['apply'], ['apply', '--server-side', '--force-conflicts'], ['replace']])
      expect(await apply(object, ...verb)).toMatchObject({ code: 1, err: expect.stringContaining('do not apply') })
  expect(await kubectl('get secret pin -o jsonpath={.data.pin}')).toBe(btoa('1234'))
  expect(await apply('configmap/plain', 'replace')).toMatchObject({ code: 0 })
})
