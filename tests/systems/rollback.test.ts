// @module-tag etcd
// @module-tag kubernetes

import { exec, spawn } from 'node:child_process'
import { once } from 'node:events'
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { dirname, join } from 'node:path'
import { promisify } from 'node:util'
import { afterAll, beforeAll, expect, it, onTestFinished } from 'vitest'
import { undoPatch } from '@/lib/kubernetes/restore/undoPatch'
import { type CollectorHarness, createCollectorHarness } from '../support/collector/collectorHarness'
import { seededRandom } from '../support/generators/seededRandom'
import { undoCase } from '../support/generators/undoCases'
import { type ControlPlane, startControlPlane } from '../support/kubernetes/controlPlane'
import { program } from '../support/processes/programs'
import { runCli } from '../support/product/runCli'

/** Runs the commands that `etcdscope rollback` prints against a real API server. */

let plane: ControlPlane
let etcd: CollectorHarness
const startFolder = process.cwd()
const folder = mkdtempSync(join(tmpdir(), 'etcdscope-rollback-'))

beforeAll(async () => {
  plane = await startControlPlane()
  const { certificates, endpoints } = plane.etcd
  etcd = await createCollectorHarness(plane.etcd)
  await etcd.start({
    commandContext: 'test',
    endpoints,
    tls: { ca: certificates?.ca ?? null, cert: null, key: null, serverName: null },
  })
  process.chdir(folder)
})
afterAll(async () => {
  process.chdir(startFolder)
  await etcd?.dispose()
  await plane?.stop()
  rmSync(folder, { recursive: true })
})

/** Waits until all writes are recorded, and returns the latest revision. */
async function settle(): Promise<string> {
  const { header } = JSON.parse(await plane.etcd.etcdctl('get', 'none', '-w', 'json'))
  await etcd.recorded(BigInt(header.revision))
  return String(header.revision)
}

/** Returns the CLI's output and the commands in it. */
async function prepare(...args: string[]) {
  await settle()
  const { code, out, err } = await runCli(['rollback', ...args], { env: { DATABASE_URL: etcd.databaseUrl } })
  expect(code, err).toBe(0)
  return { out, err, commands: out.match(/^(kubectl |owners=).*/gm) ?? [] }
}

function run(command: string, kubeconfig = plane.kubeconfig): Promise<{ code?: number; stderr: string }> {
  const env = { PATH: `${dirname(program('kubectl'))}:${process.env.PATH}`, HOME: folder, KUBECONFIG: kubeconfig }
  return promisify(exec)(command, { env }).catch((error) => error)
}

/** Prepares a rollback and runs its commands. Returns the CLI's output and kubectl's exit codes. */
async function rollBack(...args: string[]) {
  const { out, err, commands } = await prepare(...args)
  const exitCodes: number[] = []
  for (const command of commands) exitCodes.push((await run(command)).code ?? 0)
  return { out, err, exitCodes }
}

const definition = `
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata: { name: widgets.example.com }
spec:
  group: example.com
  scope: Namespaced
  names: { plural: widgets, kind: Widget }
  versions:
    - name: v1
      served: true
      storage: true
      schema: { openAPIV3Schema: { type: object, x-kubernetes-preserve-unknown-fields: true } }
`
const widget = (name: string) => `{ apiVersion: example.com/v1, kind: Widget, metadata: { name: ${name} }, size: 3 }`
const widgets = () =>
  plane.kubectl(['get', 'widgets', '-o', 'jsonpath={range .items[*]}{.metadata.name}={.size} {end}'])

it('restores a deleted CRD with all its objects, or with one of them', async () => {
  await plane.kubectl(['create', '-f', '-'], definition)
  await plane.kubectl(['wait', '--for=condition=Established', 'crd/widgets.example.com'])
  await plane.kubectl(['create', '-f', '-'], `---\n${widget('blue')}\n---\n${widget('red')}`)

  await plane.kubectl(['delete', 'crd', 'widgets.example.com'])
  await rollBack('crd/widgets.example.com')
  expect(await widgets()).toBe('blue=3 red=3 ')

  await plane.kubectl(['delete', 'crd', 'widgets.example.com'])
  await rollBack('widgets/default/red')
  expect(await widgets()).toBe('red=3 ')
})

it('reverts exactly what its diff shows, and does not overwrite an edited file', async () => {
  await plane.kubectl(['create', 'deployment', 'web', '--image=web:1'])
  await plane.kubectl(['set', 'image', 'deployment/web', 'web=web:bad'])
  const { out, err, exitCodes } = await rollBack('deploy/default/web')
  expect(out.match(/^[-+] .*/gm)?.map((line) => line.replace(/ +/, ' '))).toEqual([
    '- image: web:bad',
    '+ image: web:1',
  ])
  expect(exitCodes).toEqual([0])
  expect(await plane.kubectl(['get', 'deploy/web', '-o', 'jsonpath={..image}'])).toBe('web:1')

  const [, name, revision] = /Saved (\S+-web-r(\d+)\.yaml)/.exec(err) ?? []
  writeFileSync(name, '# edited')
  await plane.kubectl(['set', 'image', 'deployment/web', 'web=web:2'])
  await expect(rollBack('deploy/default/web', '--at', revision)).rejects.toThrow('already exists with other content')
})

/** Applies a merge patch, and returns its revision. Each edit has its own manager, so none share an operation. */
let edits = 0
async function edit(object: string, patch: object, type = 'strategic') {
  const args = [
    'patch',
    object,
    `--type=${type}`,
    `--field-manager=editor-${edits++}`,
    '-p',
    JSON.stringify(patch),
    '-o',
    'json',
  ]
  return JSON.parse(await plane.kubectl(args)).metadata.resourceVersion
}
const read = async (object: string) => JSON.parse(await plane.kubectl(['get', object, '-o', 'json']))

it('makes a released volume available instead of reclaiming it, if its policy returns to Delete', async () => {
  const accessModes = ['ReadWriteOnce']
  const size = { storage: '1Gi' }
  const create = (kind: string, spec: object) =>
    plane.kubectl(['create', '-f', '-'], JSON.stringify({ apiVersion: 'v1', kind, metadata: { name: 'disk' }, spec }))
  const phase = async () => (await read('pv/disk')).status.phase
  // The controller cannot delete an NFS volume, so its attempt shows as the phase Failed.
  const nfs = { server: 'nfs.example', path: '/' }
  await create('PersistentVolume', { accessModes, capacity: size, nfs, persistentVolumeReclaimPolicy: 'Delete' })
  await create('PersistentVolumeClaim', { accessModes, resources: { requests: size }, volumeName: 'disk' })
  await expect.poll(phase).toBe('Bound')
  const retained = await edit('pv/disk', { spec: { persistentVolumeReclaimPolicy: 'Retain' } })
  const {
    commands: [outdated],
  } = await prepare('pv/disk', '--undo', retained)
  await plane.kubectl(['delete', 'pvc/disk'])
  await expect.poll(phase).toBe('Released')

  expect.soft((await run(outdated)).stderr).toContain('Conflict')
  await rollBack('pv/disk', '--undo', retained)
  await expect.poll(phase).not.toBe('Released')
  expect(await read('pv/disk')).toMatchObject({
    spec: { persistentVolumeReclaimPolicy: 'Delete' },
    status: { phase: 'Available' },
  })
})

it('restores any text with a patch, and advises the same restart as the other ways do', async () => {
  const latin1 = String.fromCharCode(...Array.from({ length: 256 }, (_, code) => code))
  const text = `${latin1} \u2028 \u2029 \ufeff\ufffe\uffff 日本語 🚀 <a&b> \u202e `
  await plane.kubectl(['create', 'configmap', 'pool', '--from-literal=size=10'])
  await plane.kubectl(['create', 'deployment', 'reader', '--image=web:1'])
  await plane.kubectl(['set', 'env', 'deployment/reader', '--from=configmap/pool'])
  const good = await edit('cm/pool', { data: { text } })
  const bad = await edit('cm/pool', { data: { size: '1', text: `${text}!` } })
  await edit('cm/pool', { data: { later: 'kept' } })

  const restart = '--context test rollout restart deployments/reader -n default'
  await plane.kubectl(restart.split(' '))
  const patched = await rollBack('cm/default/pool', '--undo', bad, '--patch')
  expect(patched.exitCodes).toEqual([0])
  expect((await read('cm/pool')).data).toEqual({ size: '10', text, later: 'kept' })
  expect(patched.err).toContain(`kubectl ${restart}`)
  expect(patched.err).not.toContain('also reverts')

  for (const [point, kept] of [
    [`--undo=${bad}`, { later: 'kept' }],
    [`--at=${good}`, {}],
  ] as const) {
    await edit('cm/pool', { data: { size: '1', text: `${text}!` } })
    expect((await rollBack('cm/default/pool', point)).err).toContain(`kubectl ${restart}`)
    expect((await read('cm/pool')).data).toEqual({ size: '10', text, ...kept })
  }
})

it('fails instead of overwriting a later edit or a later object, but not because of a new status', async () => {
  const create = (image: string) => plane.kubectl(['create', 'deployment', 'busy', `--image=web:${image}`])
  const setImage = (image: string) =>
    edit('deploy/busy', { spec: { template: { spec: { containers: [{ name: 'web', image }] } } } })
  const outcome = async (command: string) => [
    (await run(command)).code ?? 0,
    (await read('deploy/busy')).spec.template.spec.containers[0].image,
  ]
  await create('1')
  const [printed] = (await prepare('deploy/default/busy', '--undo', await setImage('web:bad'))).commands
  await setImage('web:fixed')
  expect(await outcome(printed)).toEqual([1, 'web:fixed'])

  await setImage('web:bad')
  await edit('deploy/busy', { spec: { replicas: 2 } })
  await plane.kubectl(['patch', 'deploy/busy', '--subresource=status', '-p', '{"status":{"collisionCount":1}}'])
  expect([await outcome(printed), (await read('deploy/busy')).spec.replicas]).toEqual([[0, 'web:1'], 2])

  await plane.kubectl(['delete', 'deploy/busy'])
  await create('bad')
  expect(await outcome(printed)).toEqual([1, 'web:bad'])
})

it('reverts a Service, which keeps its assigned address and port', async () => {
  await plane.kubectl(['create', 'service', 'nodeport', 'front', '--tcp=80:8080'])
  const { spec } = await read('svc/front')
  for (const bad of [
    { ports: [{ port: 80, targetPort: 1 }] },
    { ports: [{ port: 81, name: 'more' }] },
    { type: 'LoadBalancer' },
  ]) {
    const revision = await edit('svc/front', { spec: bad })
    expect((await rollBack('svc/default/front', '--undo', revision)).exitCodes).toEqual([0])
    expect((await read('svc/front')).spec).toEqual(spec)
  }
})

it.each([
  ['whole', []],
  ['patched', ['--patch']],
])('returns an assigned node port that was edited (%s)', async (name, flags) => {
  await plane.kubectl(['create', 'service', 'nodeport', name, '--tcp=80:8080'])
  const { spec } = await read(`svc/${name}`)
  // The API server assigns the lowest ports last.
  const revision = await edit(`svc/${name}`, { spec: { ports: [{ port: 80, nodePort: 30_000 + name.length }] } })
  expect((await rollBack(`svc/default/${name}`, '--undo', revision, ...flags)).exitCodes).toEqual([0])
  expect((await read(`svc/${name}`)).spec).toEqual(spec)
})

it('applies a large rollback from a file, which spares the objects that were written since', async () => {
  const inBulk = (line: string) => plane.kubectl([...line.split(' '), '-n', 'bulk'])
  await inBulk('create namespace bulk')
  for (const name of ['edited', 'gone', 'plain', 'taken']) await inBulk(`create cm ${name} --from-literal=v=good`)
  const at = await settle()
  await inBulk(`patch cm edited plain -p {"data":{"v":"${'x'.repeat(20_000)}"}}`)
  await inBulk('delete cm gone taken')
  const { commands } = await prepare('-n', 'bulk', '--at', at)
  await inBulk('patch cm edited -p {"data":{"v":"later"}}')
  await inBulk('create cm taken --from-literal=v=later')
  for (const command of commands) await run(command)
  expect(await inBulk('get cm edited gone plain taken -o jsonpath={..v}')).toBe('later good good later')

  await rollBack('-n', 'bulk', '--at', at)
  expect(await inBulk('get cm edited gone plain taken -o jsonpath={..v}')).toBe('good good good good')
})

it.each([
  ['patches', 'small', 'bad'],
  ['a file', 'large', 'x'.repeat(20_000)],
])('does not bring back an object that was deleted after the preview, with %s', async (_, namespace, bad) => {
  const inNamespace = (line: string) => plane.kubectl([...line.split(' '), '-n', namespace])
  await inNamespace(`create namespace ${namespace}`)
  for (const name of ['edited', 'gone']) await inNamespace(`create cm ${name} --from-literal=v=good`)
  await inNamespace('create rolebinding revoked --clusterrole=admin --user=bob')
  const at = await settle()
  await inNamespace(`patch cm edited -p {"data":{"v":"${bad}"}}`)
  await inNamespace('delete cm gone')
  const { commands } = await prepare('-n', namespace, '--at', at)
  await inNamespace('delete rolebinding revoked')
  for (const command of commands) await run(command)
  expect(await inNamespace('get cm edited gone -o jsonpath={..v}')).toBe('good good')
  expect(await inNamespace('get rolebindings -o name')).toBe('')
})

it('restores a completed Secret, but not over one that was created after the preview', async () => {
  const inVault = (line: string) => plane.kubectl([...line.split(' '), '-n', 'vault'])
  await inVault('create namespace vault')
  await inVault('create cm large --from-literal=v=good')
  for (const name of ['lost', 'rotated']) await inVault(`create secret generic ${name} --from-literal=v=old`)
  const at = await settle()
  await inVault(`patch cm large -p {"data":{"v":"${'x'.repeat(20_000)}"}}`)
  await inVault('delete secret lost rotated')
  const { commands, err } = await prepare('-n', 'vault', '--at', at)
  const [, file] = /Saved (\S+yaml)/.exec(err)
  const uncommented = readFileSync(file, 'utf8').replace(/^# ---\n(# .*\n)+?.*FILL IN.*\n/gm, (template) =>
    template.replace(/^# /gm, '').replace('FILL IN', 'old'),
  )
  writeFileSync(file, uncommented)
  await inVault('create secret generic rotated --from-literal=v=new')
  for (const command of commands) await run(command)
  expect(await inVault('get secret lost rotated -o jsonpath={..v}')).toBe(`${btoa('old')} ${btoa('new')}`)
})

it("returns a re-created object to Helm, but not another person's object of that name", async () => {
  const managers = () => plane.kubectl(['get', 'cm/charted', '--show-managed-fields', '-o', 'jsonpath={..manager}'])
  const metadata = { name: 'charted', annotations: { 'meta.helm.sh/release-name': 'shop' } }
  const manifest = JSON.stringify({ apiVersion: 'v1', kind: 'ConfigMap', metadata, data: { v: '1' } })
  await plane.kubectl(['apply', '--server-side', '--field-manager=helm', '-f', '-'], manifest)
  const at = await settle()
  await plane.kubectl(['delete', 'cm/charted'])
  const { commands } = await prepare('cm/default/charted', '--at', at)
  await plane.kubectl(['create', 'cm', 'charted', '--from-literal=v=theirs'])
  for (const command of commands) await run(command)
  expect(await managers()).toBe('kubectl-create')

  await plane.kubectl(['delete', 'cm/charted'])
  for (const command of commands) await run(command)
  expect(await managers()).toBe('helm')
})

it('restores a removed probe with a patch, but not into a probe that was added later', async () => {
  await plane.kubectl(['create', 'deployment', 'probed', '--image=web:1'])
  const setProbe = (livenessProbe: object | null) =>
    edit('deploy/probed', { spec: { template: { spec: { containers: [{ name: 'web', livenessProbe }] } } } })
  await setProbe({ httpGet: { port: 80 } })
  const { spec } = await read('deploy/probed')
  const removal = await setProbe(null)
  await setProbe({ exec: { command: ['true'] } })
  const undo = () => rollBack('deploy/default/probed', '--undo', removal, '--patch')
  await expect(undo()).rejects.toThrow('changed again: /spec/template/spec/containers/0/livenessProbe.')

  await setProbe(null)
  expect((await undo()).exitCodes).toEqual([0])
  expect((await read('deploy/probed')).spec).toEqual(spec)
})

it.each([
  ['secret', 'made', []],
  ['role', 'made by?a#b', ['--verb=get', '--resource=pods']],
])('undoes the creation of a %s, but never deletes another one of its name', async (type, name, flags) => {
  const create = () =>
    plane.kubectl([
      ...['create', type, ...(type === 'secret' ? ['generic'] : []), name, ...flags],
      ...[`--field-manager=editor-${edits++}`, '-o', 'jsonpath={.metadata.resourceVersion}'],
    ])
  const exists = async () => (await plane.tryKubectl(['get', type, name])).code === 0
  const undo = (revision: string) => prepare(`/registry/${type}s/default/${name}`, '--undo', revision)
  const first = await create()
  const [printed] = (await undo(first)).commands
  await plane.kubectl(['delete', type, name])
  const second = await create()
  expect((await run(printed)).stderr).toContain('Conflict')
  expect(await undo(first)).toMatchObject({ commands: [], err: expect.stringContaining('is another one') })
  expect(await exists()).toBe(true)

  await plane.kubectl(['label', type, name, 'team=a'])
  const { commands, err } = await undo(second)
  expect(err).toContain('has changed again')
  expect([(await run(commands[0])).stderr, await exists()]).toEqual(['', false])
})

it('lists deletions in a manifest that spare a later object of the same name', async () => {
  await plane.kubectl(['create', 'namespace', 'later'])
  await plane.kubectl(['create', 'configmap', 'first', '-n', 'later'])
  const at = await settle()
  const create = async (name: string) => {
    for (const type of ['configmap', 'secret generic'])
      await plane.kubectl(`create ${type} ${name} -n later`.split(' '))
  }
  await create('same')
  await create('taken')
  await settle()
  const { out } = await runCli(['export', '-n', 'later', '--at', at], { env: { DATABASE_URL: etcd.databaseUrl } })
  await plane.kubectl(['delete', 'configmap/taken', 'secret/taken', '-n', 'later'])
  await create('taken')
  for (const command of out.match(/kubectl --context \S+ delete .*/g)) await run(command)
  const left = await plane.kubectl(['get', 'configmaps,secrets', '-n', 'later', '-o', 'name'])
  expect(left.match(/.*\/(same|taken)/g)).toEqual(['configmap/taken', 'secret/taken'])
})

it('patches the other fields of an object with a redacted one, and says why it cannot patch that one', async () => {
  const url = (password: string) => `postgres://app:${password}@db/shop`
  await plane.kubectl([
    'create',
    'configmap',
    'partly',
    '--from-literal=size=10',
    `--from-literal=db=${url('c4n4ry-1')}`,
  ])
  const resize = await edit('cm/partly', { data: { size: '1' } })
  const rotation = await edit('cm/partly', { data: { db: url('c4n4ry-2') } })
  const refused = await prepare('cm/default/partly', '--undo', rotation)
  expect(refused).toMatchObject({ commands: [], err: expect.stringContaining('NOT APPLIED') })
  expect(readFileSync(/Saved (\S+yaml)/.exec(refused.err)[1], 'utf8')).not.toContain('replace')
  const { out, exitCodes } = await rollBack('cm/default/partly', '--undo', resize, '--patch')
  expect([exitCodes, out.match(/redacted|c4n4ry/)]).toEqual([[0], null])
  expect((await read('cm/partly')).data).toEqual({ size: '10', db: url('c4n4ry-2') })
  const undo = (revision: string) => prepare('cm/default/partly', '--undo', revision, '--patch')
  await expect(undo(rotation)).rejects.toThrow('a redacted value in /data/db.')
  await expect(undo(resize)).rejects.toThrow('already undone')
})

it("deletes a created Job with its Pods, through a proxy that has a path in the server's URL", async () => {
  await plane.kubectl(['create', 'job', 'once', '--image=web:1', '--field-manager=runner'])
  const pods = () => plane.kubectl(['get', 'pods', '-l', 'job-name=once', '-o', 'name'])
  await expect.poll(pods).not.toBe('')
  const proxy = spawn(program('kubectl'), [
    '--kubeconfig',
    plane.kubeconfig,
    'proxy',
    '--port=0',
    '--api-prefix=/k8s/c-1/',
  ])
  onTestFinished(() => void proxy.kill())
  const [address] = /127\S+/.exec(String(await once(proxy.stdout, 'data')))
  const clusters = [{ name: 'proxy', cluster: { server: `http://${address}/k8s/c-1` } }]
  writeFileSync('proxy.json', JSON.stringify({ clusters, contexts: [{ name: 'test', context: { cluster: 'proxy' } }] }))
  const { commands } = await prepare('job/default/once')
  expect((await run(commands[0], 'proxy.json')).stderr).toBe('')
  await expect.poll(pods).toBe('')
})

async function defineSamples(name: string, spec: object) {
  const schema = { openAPIV3Schema: { type: 'object', properties: { spec: { type: 'object', ...spec } } } }
  const plural = `${name.toLowerCase()}s`
  const versions = [{ name: 'v1', served: true, storage: true, schema }]
  const content = { group: 'example.com', scope: 'Namespaced', names: { kind: name, plural }, versions }
  const metadata = { name: `${plural}.example.com` }
  const crd = { apiVersion: 'apiextensions.k8s.io/v1', kind: 'CustomResourceDefinition', metadata, spec: content }
  await plane.kubectl(['create', '-f', '-'], JSON.stringify(crd))
  await plane.kubectl(['wait', '--for=condition=Established', `crd/${metadata.name}`])
}
const anyFields = { type: 'object', 'x-kubernetes-preserve-unknown-fields': true }

it('merges the edits of a custom resource only where its schema has keys', async () => {
  await defineSamples('Route', {
    properties: {
      keyed: {
        type: 'array',
        'x-kubernetes-list-type': 'map',
        'x-kubernetes-list-map-keys': ['id'],
        items: { type: 'object', required: ['id'], properties: { id: { type: 'string' }, to: { type: 'string' } } },
      },
      set: { type: 'array', 'x-kubernetes-list-type': 'set', items: { type: 'string' } },
      steps: { type: 'array', items: anyFields },
      target: { ...anyFields, 'x-kubernetes-map-type': 'atomic' },
    },
  })
  const values = {
    keyed: (a, b) => [
      { id: 'a', to: a },
      { id: 'b', to: b },
    ],
    set: (a, b) => [`a${a}`, `b${b}`],
    steps: (a, b) => [
      { name: 'a', to: a },
      { name: 'b', to: b },
    ],
    target: (a, b) => ({ a, b }),
  }
  await plane.kubectl(
    ['create', '-f', '-'],
    '{ apiVersion: example.com/v1, kind: Route, metadata: { name: one }, spec: {} }',
  )
  for (const [field, valueWith] of Object.entries(values)) {
    const set = (a: string, b: string) => edit('routes/one', { spec: { [field]: valueWith(a, b) } }, 'merge')
    await set('1', '1')
    const bad = await set('2', '1')
    await set('2', '2')
    const undone = rollBack('routes/default/one', '--undo', bad, '--patch')
    if (field === 'steps' || field === 'target') await expect(undone).rejects.toThrow(`changed again: /spec/${field}.`)
    else expect([(await undone).exitCodes, (await read('routes/one')).spec[field]]).toEqual([[0], valueWith('1', '2')])
  }
})

it('restores a member of a union, but never beside one that was set later', async () => {
  await defineSamples('Source', anyFields)
  const manifest = { apiVersion: 'example.com/v1', kind: 'Source', metadata: { name: 'one' }, spec: { git: 'a' } }
  await plane.kubectl(['create', '-f', '-'], JSON.stringify(manifest))
  const set = (spec: object) => edit('sources/one', { spec }, 'merge')
  const removal = await set({ git: null })
  const undo = () => prepare('sources/default/one', '--undo', removal, '--patch')
  const [printed] = (await undo()).commands
  await set({ bucket: 'b' })
  await expect(undo()).rejects.toThrow('changed again: /spec.')
  expect([(await run(printed)).code, (await read('sources/one')).spec]).toEqual([1, { bucket: 'b' }])
  await set({ bucket: null })
  expect([(await run(printed)).stderr, (await read('sources/one')).spec]).toEqual(['', { git: 'a' }])
})

it('applies a sample of random undos, which give what the later edits alone would have made', async () => {
  await defineSamples('Sample', anyFields)
  const random = seededRandom(3)
  const cases = Array.from({ length: 72 }, (_, number) => undoCase(random, number)).filter(
    ({ isOrderOpen }) => !isOrderOpen,
  )
  // The controllers would write between the steps.
  await plane.killControllerManager()
  async function write(version: string, ...args: string[]) {
    const items = cases.map((generated) => generated[version])
    const text = await plane.kubectl(
      [...args, '--show-managed-fields', '-o', 'json', '-f', '-'],
      JSON.stringify({ apiVersion: 'v1', kind: 'List', items }),
    )
    return text.split(/^(?={)/m).map((part) => JSON.parse(part))
  }
  const before = await write('before', 'create')
  const after = await write('after', 'replace')
  const live = await write('live', 'replace')
  const expected = await write('expected', 'replace', '--dry-run=server')
  const contentOf = ({ metadata, spec, data, rules }) => ({ labels: metadata.labels, spec, data, rules })
  let applied = 0
  for (const [at, { isConflict }] of cases.entries()) {
    const { operations, conflicts } = undoPatch({ before: before[at], after: after[at], live: live[at] })
    const { kind, metadata } = live[at]
    expect(conflicts.length > 0, `${kind} ${metadata.name}: ${conflicts}`).toBe(isConflict)
    if (isConflict) continue
    const args = ['patch', kind, metadata.name, '--type=json', '-o', 'json', '-p', JSON.stringify(operations)]
    const patched = operations.length === 0 ? live[at] : JSON.parse(await plane.kubectl(args))
    expect(contentOf(patched)).toEqual(contentOf(expected[at]))
    applied += Math.sign(operations.length)
  }
  expect(applied).toBeGreaterThan(25)
})

it('prints no command in an export or a saved manifest that overwrites an edit', async () => {
  const inPlain = (line: string) => plane.kubectl([...line.split(' '), '-n', 'plain'])
  await inPlain('create namespace plain')
  for (const name of ['edited', 'gone']) await inPlain(`create cm ${name} --from-literal=v=good`)
  const at = await settle()
  await inPlain('patch cm edited -p {"data":{"v":"bad"}}')
  await inPlain('delete cm gone')
  const { err } = await prepare('-n', 'plain', '--at', at)
  const files = [readFileSync(/Saved (\S+yaml)/.exec(err)[1], 'utf8')]
  for (const selection of ['--namespace=plain', '--key=/registry/configmaps/plain/edited'])
    files.push((await runCli(['export', selection, '--at', at], { env: { DATABASE_URL: etcd.databaseUrl } })).out)
  await inPlain('patch cm edited -p {"data":{"v":"later"}}')
  for (const file of files) {
    writeFileSync('FILE', file)
    for (const command of file.match(/kubectl --context .*? FILE/g) ?? []) await run(command)
  }
  expect(await inPlain('get cm edited gone -o jsonpath={..v}')).toBe('later good')
})

it('replaces an object with its uncommented manifest, but not after a later edit', async () => {
  await plane.kubectl('create cm filled --from-literal=v=good --from-literal=db=postgres://a:c4n4ry-1@db/a'.split(' '))
  const at = await settle()
  async function uncomment() {
    const { err } = await prepare('cm/default/filled', '--at', at)
    const [object] = /^# ---\n.*(?=^# end)/ms.exec(readFileSync(/Saved (\S+yaml)/.exec(err)[1], 'utf8'))
    return object.replace(/^# /gm, '')
  }
  await edit('cm/filled', { data: { v: 'bad' } })
  const outdated = await uncomment()
  await edit('cm/filled', { data: { v: 'later' } })
  expect((await plane.tryKubectl(['replace', '-f', '-'], outdated)).err).toContain('Conflict')
  await plane.kubectl(['replace', '-f', '-'], await uncomment())
  expect((await read('cm/filled')).data.v).toBe('good')
})

it('does not give Helm a field that was edited after the preview', async () => {
  const manifest = JSON.stringify({
    apiVersion: 'v1',
    kind: 'ConfigMap',
    metadata: { name: 'owned' },
    data: { v: '1', size: '1' },
  })
  const upgrade = (text = manifest) =>
    plane.tryKubectl(['apply', '--server-side', '--field-manager=helm', '-f', '-'], text)
  await upgrade()
  const undo = async () => ['cm/default/owned', '--undo', await edit('cm/owned', { data: { v: 'bad' } })]
  expect((await rollBack(...(await undo()))).exitCodes).toEqual([0])
  const next = manifest.replace('"v":"1"', '"v":"2"')
  expect((await upgrade(next)).code).toBe(0)

  const { commands } = await prepare(...(await undo()))
  await edit('cm/owned', { data: { size: 'later' } })
  await run(commands[0])
  expect((await upgrade(next)).err).toContain('conflict')
  expect((await read('cm/owned')).data).toEqual({ v: '2', size: 'later' })
})

it.each(['secret generic', 'configmap'])('spares a %s of the cluster that only --raw reaches', async (type) => {
  const [kind] = type.split(' ')
  const create = (name: string) => plane.kubectl(`create ${type} ${name} --field-manager=${name}`.split(' '))
  await create('meant')
  await create('twin')
  const [printed] = (await prepare(`${kind}/default/meant`)).commands
  // The twin stands for an object of the other cluster with the same name and resource version.
  const misdirected = printed
    .replace('/meant?', '/twin?')
    .replace(/(?<=resourceVersion=)\d+/, (await read(`${kind}/twin`)).metadata.resourceVersion)
  expect((await run(misdirected)).stderr).toContain('Conflict')
  expect((await run(printed)).stderr).toBe('')
  expect((await run(misdirected)).stderr).toContain('Conflict')
})
