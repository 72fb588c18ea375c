// @module-tag etcd
// @module-tag kubernetes

import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterAll, beforeAll, expect, it } from 'vitest'
import { type CollectorHarness, createCollectorHarness } from '../support/collector/collectorHarness'
import { type ControlPlane, startControlPlane } from '../support/kubernetes/controlPlane'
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

/** Prepares a rollback and runs its commands. Returns the CLI's output and kubectl's exit codes. */
async function rollBack(...args: string[]) {
  const { header } = JSON.parse(await plane.etcd.etcdctl('get', 'none', '-w', 'json'))
  await etcd.recorded(BigInt(header.revision))
  const { code, out, err } = await runCli(['rollback', ...args], { env: { DATABASE_URL: etcd.databaseUrl } })
  expect(code, err).toBe(0)
  const exitCodes: (number | null)[] = []
  for (const command of out.match(/(?<=^kubectl ).*/gm) ?? []) {
    exitCodes.push((await plane.tryKubectl(command.split(' '))).code)
  }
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

  const [, name, revision] = /Saved (web-r(\d+)\.yaml)/.exec(err) ?? []
  writeFileSync(name, '# edited')
  await plane.kubectl(['set', 'image', 'deployment/web', 'web=web:2'])
  await expect(rollBack('deploy/default/web', '--at', revision)).rejects.toThrow('already exists with other content')
})

/** Applies a merge patch, and returns its revision. Each edit has its own manager, so none share an operation. */
let edits = 0
async function edit(object: string, patch: object) {
  const args = ['patch', object, `--field-manager=editor-${edits++}`, '-p', JSON.stringify(patch), '-o', 'json']
  return JSON.parse(await plane.kubectl(args)).metadata.resourceVersion
}
const read = async (object: string) => JSON.parse(await plane.kubectl(['get', object, '-o', 'json']))

it('restores any text with a patch, and advises the same restart as the other ways do', async () => {
  const latin1 = String.fromCharCode(...Array.from({ length: 256 }, (_, code) => code))
  const text = `${latin1} \u2028 \u2029 \ufeff\ufffe\uffff 日本語 🚀 <a&b> `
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

  for (const point of [`--undo=${bad}`, `--at=${good}`]) {
    await edit('cm/pool', { data: { size: '2' } })
    expect((await rollBack('cm/default/pool', point)).err).toContain(`kubectl ${restart}`)
    expect((await read('cm/pool')).data).toEqual({ size: '10', text })
  }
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
