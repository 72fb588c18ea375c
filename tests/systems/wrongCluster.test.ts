// @module-tag etcd
// @module-tag kubernetes
// @module-tag helm

import { execFile } from 'node:child_process'
import { mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import path from 'node:path'
import { promisify } from 'node:util'
import { afterAll, beforeAll, expect, it } from 'vitest'
import { type CollectorHarness, createCollectorHarness } from '../support/collector/collectorHarness'
import { etcdBinary } from '../support/etcd/etcdBinaries'
import { type ControlPlane, startControlPlane } from '../support/kubernetes/controlPlane'
import { program } from '../support/processes/programs'
import { runCli } from '../support/product/runCli'
import { until } from '../support/until'

/**
 * Records prod, and runs each kind of printed undo in a shell in which staging is current. Both clusters get the same
 * edits, so a command without a target would succeed in staging.
 */

let prod: ControlPlane
let staging: ControlPlane
/** `named` records through the context prod, and `direct` knows no context. */
const sources: Record<string, CollectorHarness> = {}
let shellEnv: Record<string, string>
const startFolder = process.cwd()
const folder = mkdtempSync(path.join(tmpdir(), 'etcdscope-wrong-cluster-'))
const write = (name: string, text: string) => writeFileSync(path.join(folder, name), text)

const shell = async (command: string, env = {}) =>
  (await promisify(execFile)('sh', ['-ec', command], { cwd: folder, env: { ...shellEnv, ...env } })).stdout
const inProd = (command: string) => shell(command, { KUBECONFIG: prod.kubeconfig })
const inBoth = (command: string) => Promise.all([inProd(command), shell(command)])

function writeKubeconfig() {
  const own = Object.entries({ prod, staging }).map(([name, { kubeconfig }]) => {
    return { name, ...JSON.parse(readFileSync(kubeconfig, 'utf8')) }
  })
  const clusters = own.map(({ name, clusters }) => ({ ...clusters[0], name }))
  const contexts = own.map(({ name }) => ({ name, context: { cluster: name, user: 'administrator' } }))
  write('config', JSON.stringify({ clusters, contexts, users: own[0].users, 'current-context': 'staging' }))
  write('ca.crt', [prod, staging].map(({ etcd }) => etcd.certificates.ca).join('\n'))
}

beforeAll(async () => {
  prod = await startControlPlane({ withControllers: false })
  staging = await startControlPlane({ withControllers: false })
  writeKubeconfig()
  const programs = [(await etcdBinary('3.5')).etcdctl, program('kubectl'), program('helm')]
  shellEnv = {
    PATH: [...programs.map((file) => path.dirname(file)), process.env.PATH].join(':'),
    HOME: folder,
    KUBECONFIG: path.join(folder, 'config'),
    ETCDCTL_ENDPOINTS: staging.etcd.endpoints.join(),
    ETCDCTL_CACERT: 'ca.crt',
  }
  sources.named = await createCollectorHarness({ endpoints: [] })
  await sources.named.start({ kubernetes: { kubeconfig: shellEnv.KUBECONFIG, context: 'prod' } })
  sources.direct = await createCollectorHarness(prod.etcd)
  await sources.direct.start({ tls: { ca: prod.etcd.certificates.ca, cert: null, key: null, serverName: null } })
  mkdirSync(path.join(folder, 'chart/templates'), { recursive: true })
  write('chart/Chart.yaml', '{ apiVersion: v2, name: shop, version: 1.0.0 }')
  write('chart/templates/all.yaml', configMap('chart', '{{ .Values.v }}'))
  process.chdir(folder)
  await settle()
})
afterAll(async () => {
  process.chdir(startFolder)
  for (const source of Object.values(sources)) await source.dispose()
  await Promise.all([prod?.stop(), staging?.stop()])
  rmSync(folder, { recursive: true })
})

const configMap = (name: string, v: string) =>
  JSON.stringify({ apiVersion: 'v1', kind: 'ConfigMap', metadata: { name }, data: { v } })
const prodValue = (name: string, namespace: string) =>
  inProd(`kubectl get cm/${name} -n ${namespace} --ignore-not-found -o jsonpath={.data.v}`)

async function cli(source: string, line: string) {
  const result = await runCli(line.split(' '), { env: { DATABASE_URL: sources[source].databaseUrl } })
  expect(result.code, result.err).toBe(0)
  return result
}

/** Waits until both recordings have all earlier writes, and returns the revision of its marker. */
let markers = 0
async function settle(): Promise<string> {
  const revision = await inProd(`kubectl create cm marker-${markers++} -o jsonpath={.metadata.resourceVersion}`)
  for (const { databaseUrl } of Object.values(sources)) {
    await until('the marker', async () => {
      const { out } = await runCli(['status', '--json'], { env: { DATABASE_URL: databaseUrl } })
      const { cluster } = JSON.parse(out || '[]')[0] ?? {}
      return cluster?.state === 'live' && BigInt(cluster.storedRevision ?? 0) >= BigInt(revision)
    })
  }
  return revision
}

/** The revision of each key that these tests write, as etcd reports it. */
async function stateOf({ etcd }: ControlPlane): Promise<string[]> {
  const { kvs } = JSON.parse(await etcd.etcdctl('get', '/', '--prefix', '--keys-only', '-w', 'json'))
  return kvs.map(({ key, mod_revision }) => `${atob(key)} ${mod_revision}`).filter((line) => /named|direct/.test(line))
}

/** Runs the commands in a text. A guarded one must first fail without its variable, and with an empty one. */
async function follow(text: string, count: number) {
  const commands =
    text.match(/^(?:if \[|owners=).*|\b(?:kubectl -|helm -|env -u |sh \S+ -).*?(?= {3}| \[ETCDCTL|; |$)/gm) ?? []
  expect(commands, text).toHaveLength(count)
  const before = await stateOf(staging)
  for (const command of commands) {
    const [variable] = /CONTEXT_OF_\w+/.exec(command) ?? []
    for (const env of variable ? [{}, { [variable]: '' }] : [])
      await expect(shell(command, env)).rejects.toMatchObject({ stderr: expect.stringContaining(variable) })
    // The notes of a manifest announce these errors.
    await shell(command, variable && { [variable]: 'prod' }).catch(({ stderr }) =>
      expect(stderr).toMatch(/NotFound|AlreadyExists|no matches for kind/),
    )
  }
  expect(await stateOf(staging)).toEqual(before)
}

it.each(['named', 'direct'])('undoes changes of objects only in prod, from the %s recording', async (ns) => {
  const edited = ['whole', 'patched', 'script', 'deleted']
  write('good.json', edited.map((name) => configMap(name, 'good')).join('\n'))
  const edit = (name: string) => `kubectl patch cm/${name} -n ${ns} --field-manager=${name} -p '{"data":{"v":"bad"}}'`
  await inBoth(`kubectl create namespace ${ns}
    kubectl create -n ${ns} -f good.json
    kubectl create -n ${ns} deployment web --image=web:1
    kubectl set env -n ${ns} deployment/web --from=configmap/whole
    for v in good bad; do helm upgrade --install shop ./chart -n ${ns} --set v=$v; done
    ${edited.slice(0, 3).map(edit).join('\n')}
    kubectl delete -n ${ns} cm/deleted
    kubectl create -n ${ns} cm created --field-manager=creator --from-literal=v=bad`)
  await settle()

  for (const [name, flag, count, value] of [
    ['whole', '', 2, 'good'],
    ['patched', ' --patch', 1, 'good'],
    ['deleted', '', 1, 'good'],
    ['created', '', 1, ''],
    ['chart', '', 1, 'good'],
  ] as const) {
    const { out, err } = await cli(ns, `rollback cm/${name} -n ${ns}${flag}`)
    expect(err).toMatch(ns === 'named' ? /cluster \S+, through the context prod/ : /Set CONTEXT_OF_.* for cluster \S+/)
    await follow(out + err, count)
    expect(await prodValue(name, ns), name).toBe(value)
  }
  expect(await inProd(`kubectl get deploy/web -n ${ns} -o yaml`)).toContain('restartedAt')

  const { file, commands } = JSON.parse((await cli(ns, `rollback cm/script -n ${ns} --json`)).out)
  write(file.name, file.text)
  await follow(commands[0], 1)
  expect(await prodValue('script', ns)).toBe('good')
})

it.each(['named', 'direct'])(
  'follows the comments of a manifest only in prod, from the %s recording',
  async (source) => {
    const ns = `${source}-file`
    write(
      'objects.yaml',
      `apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata: { name: widgets.${ns}.example }
spec:
  group: ${ns}.example
  scope: Namespaced
  names: { plural: widgets, kind: Widget }
  versions: [{ name: v1, served: true, storage: true, schema: { openAPIV3Schema: { type: object } } }]
---
${configMap('edited', 'good')}`,
    )
    write('widget.yaml', `apiVersion: ${ns}.example/v1\nkind: Widget\nmetadata: { name: blue }`)
    await inBoth(`kubectl create namespace ${ns}
    kubectl create -n ${ns} -f objects.yaml
    kubectl wait --for=condition=Established crd/widgets.${ns}.example
    kubectl create -n ${ns} -f widget.yaml`)
    await until('the Widget', () => cli(source, `get /registry/${ns}.example/widgets/${ns}/blue`).catch(() => null))
    const good = await settle()
    await inBoth(`kubectl delete crd widgets.${ns}.example
    kubectl patch -n ${ns} cm/edited -p '{"data":{"v":"bad"}}'
    kubectl create -n ${ns} cm later --from-literal=v=bad`)
    await settle()

    const { out } = await cli(source, `export -n ${ns} --at ${good}`)
    write('FILE', out)
    await follow(out, 4)
    await follow((await cli(source, `rollback cm/edited -n ${ns} --at ${good}`)).out, 1)
    expect([await prodValue('edited', ns), await prodValue('later', ns)]).toEqual(['good', ''])
    expect(await inProd(`kubectl get -n ${ns} -f widget.yaml -o name`)).toContain('blue')
  },
)

it.each(['txn', 'txn-script'])('restores a deleted key only in prod, with the format %s', async (format) => {
  const key = `/direct/${format}`
  await prod.etcd.etcdctl('put', key, 'good')
  const good = await settle()
  await prod.etcd.etcdctl('del', key)
  await settle()
  const { out } = await cli('direct', `export --key ${key} --at ${good} --format ${format}`)
  write('FILE', out)
  if (format === 'txn-script') await expect(shell('sh FILE')).rejects.toThrow('reaches a cluster other than')
  await follow(out, 1)
  expect(await prod.etcd.etcdctl('get', key)).toContain('good')
  expect((await staging.etcd.etcdctl('get', key)).trim()).toBe('')
})

it('undoes an operation on several objects only in prod', async () => {
  const names = ['named-first', 'named-second']
  for (const v of ['good', 'bad']) write(`${v}.json`, names.map((name) => configMap(name, v)).join('\n'))
  await inBoth('kubectl create -f good.json; kubectl replace -f bad.json')
  await settle()
  // On a busy machine, the two writes can be too far apart to count as one operation.
  for (const name of names)
    if ((await prodValue(name, 'default')) === 'bad') {
      const { out } = await cli('named', `rollback cm/default/${name} --related`)
      await follow(out, out.match(/^--- ConfigMap/gm).length)
    }
  expect(await Promise.all(names.map((name) => prodValue(name, 'default')))).toEqual(['good', 'good'])
})

it('releases the volume of a re-created claim only in prod', async () => {
  const [metadata, accessModes, size] = [{ name: 'named' }, ['ReadWriteOnce'], { storage: '1Gi' }]
  const manifest = (kind: string, spec: object) => JSON.stringify({ apiVersion: 'v1', kind, metadata, spec })
  write(
    'claim.json',
    manifest('PersistentVolumeClaim', { accessModes, resources: { requests: size }, volumeName: 'named' }),
  )
  const claimRef = {
    ...metadata,
    namespace: 'default',
    uid: await inProd('kubectl create -f claim.json -o jsonpath={..uid}'),
  }
  write(
    'volume.json',
    manifest('PersistentVolume', { accessModes, capacity: size, hostPath: { path: '/data' }, claimRef }),
  )
  await inBoth('kubectl create -f volume.json')
  await inProd(`kubectl patch pvc/named -p '{"metadata":{"finalizers":null}}'; kubectl delete pvc/named`)
  await settle()
  const { out, err } = await cli('named', 'rollback pvc/default/named')
  await follow(out + err, 2)
  expect(await inProd('kubectl get pv/named -o jsonpath={.spec.claimRef.uid}')).toBe('')
})

it('repeats the writes that a restore lost only in prod', async () => {
  const backup = path.join(folder, 'backup.db')
  await inBoth('kubectl create cm direct-legacy --from-literal=v=bad')
  await prod.etcd.etcdctl('snapshot', 'save', backup)
  await inProd('kubectl delete cm/direct-legacy; kubectl create cm direct-lost --from-literal=v=good')
  await settle()
  await prod.stopComponents()
  await prod.etcd.restoreSnapshot(backup, { bump: 1_000_000_000 })
  await prod.startComponents()
  const { out } = await until('the lost writes', () => cli('direct', 'export --lost').catch(() => null), 120_000)
  write('FILE', out)
  await follow(out, 3)
  expect([await prodValue('direct-lost', 'default'), await prodValue('direct-legacy', 'default')]).toEqual(['good', ''])
})
