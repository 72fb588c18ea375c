// @module-tag etcd
// @module-tag kubernetes

import { execFile } from 'node:child_process'
import { readdirSync, readFileSync, writeFileSync } from 'node:fs'
import path from 'node:path'
import { promisify } from 'node:util'
import { Client, InMemoryTransport } from '@modelcontextprotocol/client'
import { afterAll, beforeAll, describe, expect, it } from 'vitest'
import { createMcpServer } from '@/lib/cli/mcp/server'
import { openServerSource } from '@/lib/cli/source/serverSource'
import { endpoints } from '@/lib/contract'
import { openReader } from '@/lib/store'
import { startHttpReceiver } from '../support/alerts/httpReceiver'
import { etcdBinary } from '../support/etcd/etcdBinaries'
import { credentialForms, marker } from '../support/generators/credentialForms'
import { eachChangeRule } from '../support/history/feedHistory'
import { type ControlPlane, startControlPlane } from '../support/kubernetes/controlPlane'
import { program } from '../support/processes/programs'
import { type Product, startProduct } from '../support/product/product'
import { runCli } from '../support/product/runCli'
import { until } from '../support/until'

/** Plants every recognized form of credential in a real cluster, which is recorded twice without any redaction setting. */

const sources = ['direct', 'kubeconfig']
const [first, second] = [credentialForms(1), credentialForms(2)]
const plainKeys = Object.keys(first.plain)
let plane: ControlPlane
let product: Product
let viewerToken = ''
let shellEnv: Record<string, string>

const api = (route: string, init?: RequestInit) => fetch(`${product.address}/api/v1/${route}`, init)
const json = async (route: string) => (await api(route)).json()

beforeAll(async () => {
  plane = await startControlPlane()
  const { endpoints: members, certificates, folder } = plane.etcd
  const clusters = [
    { name: 'direct', endpoints: members, tls: { caFile: certificates.caFile }, commandContext: 'test' },
    { name: 'kubeconfig', kubernetes: { kubeconfig: plane.kubeconfig } },
  ]
  const rules = [eachChangeRule('Edits', { namespaces: sources, resources: ['ConfigMap', 'Deployment'] })]
  writeFileSync(
    path.join(folder, 'etcdscope.yaml'),
    JSON.stringify({ clusters, alerts: { allowTargets: ['127.0.0.1'], rules } }),
  )
  product = await startProduct({ ETCDSCOPE_CONFIG: path.join(folder, 'etcdscope.yaml') })
  viewerToken = (await (await post('tokens', { name: 'viewer', role: 'viewer' })).json()).token
  const programs = [program('kubectl'), (await etcdBinary('3.5')).etcdctl].map((file) => path.dirname(file))
  shellEnv = {
    PATH: [...programs, process.env.PATH].join(':'),
    HOME: folder,
    KUBECONFIG: plane.kubeconfig,
    ETCDCTL_CACERT: certificates.caFile,
  }
  for (const name of sources)
    await until(`${name} to be live`, async () => (await json(`clusters/${name}`)).state === 'live')
})
afterAll(async () => {
  await product?.dispose()
  await plane?.stop()
})

const post = (route: string, body: object) =>
  api(route, { method: 'POST', headers: { 'content-type': 'application/json' }, body: JSON.stringify(body) })

/** Returns a revision that both recordings have reached. */
let markers = 0
async function settle(): Promise<string> {
  const revision = await plane.kubectl(['create', 'cm', `m${markers++}`, '-o', 'jsonpath={.metadata.resourceVersion}'])
  for (const name of sources)
    await until(
      `${name} to catch up`,
      async () => BigInt((await json(`clusters/${name}`)).storedRevision) >= BigInt(revision),
    )
  return revision
}

async function apply(namespace: string, { container, data }: typeof first, image = container.image) {
  const [metadata, labels] = [{ name: 'web', namespace }, { app: 'web' }]
  const template = { metadata: { labels }, spec: { containers: [{ ...container, image }] } }
  const spec = { selector: { matchLabels: labels }, template }
  const items = [
    { apiVersion: 'v1', kind: 'Namespace', metadata: { name: namespace } },
    { apiVersion: 'v1', kind: 'ConfigMap', metadata, data: { ...data, image } },
    { apiVersion: 'apps/v1', kind: 'Deployment', metadata, spec },
    { apiVersion: 'apps/v1', kind: 'StatefulSet', metadata, spec: { ...spec, replicas: 0 } },
  ]
  await plane.kubectl(['apply', '-f', '-'], JSON.stringify({ apiVersion: 'v1', kind: 'List', items }))
}

async function contentOf(namespace: string) {
  const read = async (kind: string) =>
    JSON.parse(await plane.kubectl(['get', kind, 'web', '-n', namespace, '-o', 'json']))
  const { image, args, env } = (await read('deployment')).spec.template.spec.containers[0]
  return { container: { name: 'web', image, args, env }, data: (await read('configmap')).data }
}
const contentFrom = ({ container, data }: typeof first, image = container.image) => ({
  container: { ...container, image },
  data: { ...data, image },
})

async function putPlain(values: Record<string, string>) {
  for (const [key, value] of Object.entries(values)) await plane.etcd.etcdctl('put', '--', key, value)
}

/** Runs `rollback` and then its commands, as a script would. */
async function rollBack(cluster: string, args: string[], token?: string) {
  await settle()
  const env = { ...(token && { ETCDSCOPE_TOKEN: token }) }
  const { out, err } = await runCli(
    ['rollback', ...args, '--cluster', cluster, '--server', product.address, '--json'],
    { env },
  )
  expect(out, err).not.toBe('')
  const response = JSON.parse(out)
  if (response.file) writeFileSync(path.join(plane.etcd.folder, response.file.name), response.file.text)
  for (const command of response.commands) await shell(command)
  return response
}
const shell = (command: string) =>
  promisify(execFile)('sh', ['-ec', command], { cwd: plane.etcd.folder, env: shellEnv })
const unsealings = async () => (await json('operator-log')).items.filter(({ kind }) => kind === 'unsealing')

it('has no planted credential in a file, a response, an export, a report, an answer of MCP or a message', async () => {
  const receiver = await startHttpReceiver()
  const channel = { name: 'hook', target: { kind: 'webhook', url: receiver.url }, groupWaitMs: 0, quoteValues: true }
  expect((await post('channels', channel)).status).toBeLessThan(300)
  const namespace = sources[0]
  await apply(namespace, first)
  await putPlain(first.plain)
  const from = await settle()
  await apply(namespace, second)
  await putPlain(second.plain)
  const podsOf = () => plane.kubectl(['get', 'pods,controllerrevisions', '-n', namespace, '-o', 'json'])
  await until('copies of both templates', async () => {
    const copies = await podsOf()
    return ['ControllerRevision', '"Pod"', first.secrets[0], second.secrets[0]].every((text) => copies.includes(text))
  })
  await settle()
  for (const name of sources)
    await until(`a message about ${name}`, () =>
      receiver.requests.some(({ body }) => body.includes(`"cluster":"${name}"`)),
    )

  const texts = new Map<string, string>()
  const read = new Set<string>()
  for (const cluster of sources) {
    const { items } = await json(
      `clusters/${cluster}/changes?namespace=${namespace}&limit=1000&significance=spec,status,metadata`,
    )
    const changes = items.filter(({ sealed }) => sealed)
    expect(new Set(changes.map(({ resource }) => resource))).toEqual(
      new Set(['configmaps', 'controllerrevisions', 'deployments', 'pods', 'replicasets', 'statefulsets']),
    )
    const edits = changes.filter(({ significance }) => significance === 'spec')
    const plain = cluster === 'direct' ? (await json('clusters/direct/changes?prefix=/app/&limit=1000')).items : []
    const samples = [
      {},
      { namespace },
      { prefix: '/' },
      { q: 'password' },
      ...[...edits, ...plain].map(({ key, revision }) => ({
        key,
        at: revision,
        revision,
        undo: revision,
        raw: 'true',
      })),
    ]
    for (const [name, { method, path: route, query }] of Object.entries(endpoints)) {
      if ((method ?? 'GET') !== 'GET' || name === 'stream' || /\{(?!cluster)|sign-in/.test(route)) continue
      const formats = [undefined, ...(query.shape.format?.unwrap?.().options ?? [])]
      const urls = samples.flatMap((sample) =>
        formats.map((format) => {
          const given = { ...sample, format, ...(/^(diff|compare)$/.test(name) && { from }) }
          const known = Object.entries(given).filter(([field, value]) => value !== undefined && field in query.shape)
          return `${product.address}${route.replace('{cluster}', cluster)}?${new URLSearchParams(known)}`
        }),
      )
      for (const url of new Set(urls)) {
        const response = await fetch(url)
        texts.set(url, await response.text())
        if (response.ok) read.add(name)
      }
    }
    const [near, far] = InMemoryTransport.createLinkedPair()
    await createMcpServer(
      openServerSource({ url: product.address, token: null, signal: new AbortController().signal }),
    ).connect(far)
    const client = new Client({ name: 'test', version: '1' })
    await client.connect(near)
    const object = { key: 'deploy/web', namespace, cluster }
    const field = 'spec.template.spec.containers[name=web].env[name=DB_PASSWORD].value'
    for (const { name, inputSchema } of (await client.listTools()).tools) {
      const input = Object.fromEntries(Object.entries(object).filter(([one]) => one in inputSchema.properties))
      texts.set(`${cluster} ${name}`, JSON.stringify(await client.callTool({ name, arguments: input })))
      for (const unseal of [field, 'true', true])
        texts.set(
          `${cluster} ${name} asked for ${JSON.stringify(unseal)}`,
          JSON.stringify(await client.callTool({ name, arguments: { ...input, unseal } })),
        )
    }
    expect(texts.get(`${cluster} diff asked for "true"`)).toContain('Unrecognized key')
    const ofPasswords = JSON.stringify(await client.callTool({ name: 'diff', arguments: { ...object, from } }))
    expect(ofPasswords).toContain('redacted, ')
    texts.set(`${cluster} diff of passwords`, ofPasswords)
    expect(texts.get(`${cluster} value`)).toContain('/run/secrets/db')
    await client.close()
  }
  expect([...read]).toEqual(
    expect.arrayContaining([
      'value',
      'diff',
      'blame',
      'compare',
      'export',
      'exportChanges',
      'rollback',
      'report',
      'explain',
      'alerts',
    ]),
  )
  const dataDir = path.dirname(product.databaseUrl.slice('file:'.length))
  for (const file of readdirSync(dataDir).filter((name) => /\.db(-wal)?$/.test(name)))
    texts.set(file, readFileSync(path.join(dataDir, file), 'latin1'))
  // Values are compressed in those files.
  const reader = await openReader({ databaseUrl: product.databaseUrl })
  for (const cluster of await reader.clusters())
    for (const row of await reader.changes(cluster, {}, { order: 'asc', limit: 100_000, after: null }))
      texts.set(
        `${cluster.name} ${row.revision}`,
        `${row.summary} ${Buffer.from((await reader.valueWritten(cluster, row)) ?? '')}`,
      )
  await reader.close()
  texts.set('messages', receiver.requests.map(({ body }) => body).join())
  texts.set('log', product.output.join())
  expect([...texts].filter(([, text]) => text.includes(marker)).map(([where]) => where)).toEqual([])
  expect(await unsealings()).toEqual([])
})

describe.each(sources)('from the %s recording', (cluster) => {
  const namespace = `undo-${cluster}`

  it("a viewer's rollback restores the other fields, and an admin's every credential", async () => {
    await apply(namespace, first)
    const at = await settle()
    await apply(namespace, second, 'nginx:1.28')
    const logged = (await unsealings()).length

    for (const object of ['deploy/web', 'configmap/web']) {
      const response = await rollBack(cluster, [object, '-n', namespace, '--at', at], viewerToken)
      expect([JSON.stringify(response).includes(marker), response.sealed]).toEqual([false, true])
    }
    expect(await contentOf(namespace)).toEqual(contentFrom(second))
    expect(await unsealings()).toHaveLength(logged)

    for (const object of ['deploy/web', 'configmap/web']) {
      const { objects } = await rollBack(cluster, [object, '-n', namespace, '--at', at])
      expect([objects.length, JSON.stringify(objects).includes(marker)]).toEqual([1, false])
    }
    expect(await contentOf(namespace)).toEqual(contentFrom(first))
    expect(await unsealings()).toHaveLength(logged + 2)
  })

  it('an undo opens a seal only if it must, and brings back a password or a deleted object', async () => {
    const edit = (...args: string[]) =>
      plane.kubectl(['set', ...args, '-n', namespace, '-o', 'jsonpath={.metadata.resourceVersion}'])
    const ofPassword = await edit('env', 'deploy/web', 'DB_PASSWORD=wrong')
    const ofImage = await edit('image', 'deploy/web', 'web=nginx:1.29')
    const logged = (await unsealings()).length
    expect(JSON.stringify(await rollBack(cluster, ['deploy/web', '-n', namespace, '--undo', ofImage]))).not.toContain(
      marker,
    )
    expect(await unsealings()).toHaveLength(logged)
    await rollBack(cluster, ['deploy/web', '-n', namespace, '--undo', ofPassword])
    expect(await contentOf(namespace)).toEqual(contentFrom(first))

    const again = await edit('env', 'deploy/web', 'DB_PASSWORD=wrong')
    await settle()
    const key = `/registry/deployments/${namespace}/web`
    const { patch } = await json(`clusters/${cluster}/rollback?key=${key}&undo=${again}&unseal=true`)
    expect(patch.file.name).toBe(`undo-r${again}-with-credentials.json`)
    writeFileSync(path.join(plane.etcd.folder, patch.file.name), patch.file.text)
    await shell(patch.command)
    expect(await contentOf(namespace)).toEqual(contentFrom(first))

    await plane.kubectl(['delete', 'deploy/web', 'configmap/web', '-n', namespace])
    for (const object of ['deploy/web', 'configmap/web'])
      expect((await rollBack(cluster, [object, '-n', namespace])).file.name).toMatch(/-with-credentials\.yaml$/)
    expect(await contentOf(namespace)).toEqual(contentFrom(first))
  })
})

it('restores plain keys byte for byte, for an admin alone', async () => {
  const valuesNow = async () => {
    const { kvs } = JSON.parse(await plane.etcd.etcdctl('get', '--prefix', '/app/', '-w', 'json'))
    return Object.fromEntries(kvs.map(({ key, value }) => [atob(key), atob(value)]))
  }
  await putPlain(first.plain)
  const at = await settle()
  await putPlain(second.plain)
  expect(await rollBack('direct', [plainKeys[0]], viewerToken)).toMatchObject({ commands: [], sealed: true })
  await rollBack('direct', [plainKeys[0]])
  expect((await valuesNow())[plainKeys[0]]).toBe(first.plain[plainKeys[0]])

  await settle()
  const args = ['export', '/app/', '--at', at, '--format', 'txn-script', '--unseal', '--cluster', 'direct']
  const denied = await runCli([...args, '--server', product.address], { env: { ETCDSCOPE_TOKEN: viewerToken } })
  expect([denied.out, denied.err]).toEqual(['', expect.stringContaining('Only an admin')])
  writeFileSync(
    path.join(plane.etcd.folder, 'app.sh'),
    (await runCli(args, { env: { DATABASE_URL: product.databaseUrl } })).out,
  )
  await shell(`sh app.sh --endpoints=${plane.etcd.endpoints[0]}`)
  expect(await valuesNow()).toEqual(first.plain)
  expect((await unsealings())[0]).toMatchObject({
    by: expect.stringContaining('command line'),
    note: `Export: prefix "/app/", at ${at}.`,
  })
})

it.each(sources)(
  'restores a reference to a Secret for anyone, and a template of one for an admin (%s)',
  async (name) => {
    const data = {
      reference: 'certificateRefs:\n  - kind: Secret\n    name: tls\npersistence:\n  data:\n    size: 8Gi\n',
      template: '{{- if .Values.on }}\nkind: Secret\nstringData:\n  license: pear-canary\n{{- end }}\n',
    }
    for (const [entry, text] of Object.entries(data)) {
      const metadata = { name: `${entry}-${name}`, namespace: 'default' }
      const object = { apiVersion: 'v1', kind: 'ConfigMap', metadata, data: { [entry]: text } }
      await plane.kubectl(['apply', '-f', '-'], JSON.stringify(object))
      await settle()
      const stored = await json(`clusters/${name}/value?key=/registry/configmaps/default/${metadata.name}`)
      expect(stored.object.data[entry]).toMatch(entry === 'reference' ? text : /^redacted, /)
      expect(JSON.stringify(stored)).not.toContain('pear-canary')
      await plane.kubectl(['delete', 'cm', metadata.name])
      await rollBack(name, [`cm/${metadata.name}`, '-n', 'default'], entry === 'reference' ? viewerToken : undefined)
      expect(JSON.parse(await plane.kubectl(['get', 'cm', metadata.name, '-o', 'json'])).data).toEqual(object.data)
    }
  },
)
