// @module-tag etcd
// @module-tag kubernetes
// @module-tag helm

import { exec, execFile } from 'node:child_process'
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { dirname, join } from 'node:path'
import { promisify } from 'node:util'
import { afterAll, beforeAll, expect, it } from 'vitest'
import { type CollectorHarness, createCollectorHarness } from '../../support/collector/collectorHarness'
import { type ControlPlane, startControlPlane } from '../../support/kubernetes/controlPlane'
import { program } from '../../support/processes/programs'
import { runCli } from '../../support/product/runCli'

/** Applies the rollbacks of whole operations with real Helm and kubectl, and then upgrades the release. */

let plane: ControlPlane
let etcd: CollectorHarness
const folder = mkdtempSync(join(tmpdir(), 'etcdscope-operation-'))

const template = `
apiVersion: v1
kind: ConfigMap
metadata: { name: {{ .Release.Name }} }
data: { mode: "{{ .Values.v }}" }
---
apiVersion: apps/v1
kind: Deployment
metadata: { name: {{ .Release.Name }} }
spec:
  replicas: 1
  selector: { matchLabels: { app: {{ .Release.Name }} } }
  template:
    metadata: { labels: { app: {{ .Release.Name }} } }
    spec:
      containers: [{ name: app, image: "app:{{ .Values.v }}", envFrom: [{ configMapRef: { name: {{ .Release.Name }} } }] }]
`

beforeAll(async () => {
  plane = await startControlPlane()
  const { certificates, endpoints } = plane.etcd
  etcd = await createCollectorHarness(plane.etcd)
  await etcd.start({
    commandContext: 'test',
    endpoints,
    tls: { ca: certificates?.ca ?? null, cert: null, key: null, serverName: null },
  })
  mkdirSync(join(folder, 'chart/templates'), { recursive: true })
  writeFileSync(join(folder, 'chart/Chart.yaml'), '{ apiVersion: v2, name: shop, version: 1.0.0 }')
  writeFileSync(join(folder, 'chart/templates/all.yaml'), template)
})
afterAll(async () => {
  await etcd?.dispose()
  await plane?.stop()
  rmSync(folder, { recursive: true })
})

async function run(command: string): Promise<string> {
  const [name, ...args] = command.split(' ')
  const options = { cwd: folder, env: { HOME: folder, KUBECONFIG: plane.kubeconfig } }
  return (await promisify(execFile)(program(name), args, options)).stdout
}
const upgrade = (name: string, value: string) => run(`helm upgrade --install ${name} ./chart --set v=${value}`)
const stateOf = (name: string) =>
  run(`kubectl get cm/${name} deploy/${name} -o jsonpath={.items[0].data.mode},{.items[1].spec..image}`)

async function rollBack(object: string, ...flags: string[]) {
  const { header } = JSON.parse(await plane.etcd.etcdctl('get', 'none', '-w', 'json'))
  await etcd.recorded(BigInt(header.revision))
  const { code, out, err } = await runCli(['rollback', object, '-n', 'default', '--json', ...flags], {
    env: { DATABASE_URL: etcd.databaseUrl },
  })
  expect(code, err).toBe(0)
  const offer = JSON.parse(out)
  if (offer.file !== null) writeFileSync(join(folder, offer.file.name), offer.file.text)
  const PATH = [dirname(program('kubectl')), dirname(program('helm')), process.env.PATH].join(':')
  for (const command of offer.commands)
    await promisify(exec)(command, { cwd: folder, env: { PATH, HOME: folder, KUBECONFIG: plane.kubeconfig } })
  return offer
}

it('returns to the revision before a failed upgrade and its retry', async () => {
  await upgrade('retried', '1')
  await run('kubectl scale deploy/retried --replicas=2')
  await expect(upgrade('retried', '2')).rejects.toThrow('conflict')
  await upgrade('retried', '2 --force-conflicts')
  await run('kubectl scale deploy/retried --replicas=3')
  const { commands, objects } = await rollBack('cm/retried')
  expect(commands).toEqual([
    expect.stringContaining(' rollback retried 1 -n default --server-side=true --force-conflicts;'),
  ])
  expect(objects.map(({ title }) => title)).toEqual(['ConfigMap default/retried', 'Deployment default/retried'])
  expect(await stateOf('retried')).toBe('1,app:1')
  await upgrade('retried', '3')
  expect(await stateOf('retried')).toBe('3,app:3')
})

it.each([
  ['edited', 'deploy', 'set image deploy/edited app=app:bad', 'returns the fields to Helm'],
  [
    'patched',
    'cm',
    'patch cm/patched -p {"data":{"mode":"bad"}}',
    'kubectl --context test rollout restart deployments/patched -n default',
  ],
  ['deleted', 'cm', 'delete cm/deleted', 'returns the fields to Helm'],
])('lets Helm upgrade an object that was %s by hand and rolled back', async (name, kind, command, warning) => {
  await upgrade(name, '1')
  await run(`kubectl ${command}`)
  expect((await rollBack(`${kind}/${name}`)).advice.map(({ text }) => text).join()).toContain(warning)
  expect(await stateOf(name)).toBe('1,app:1')
  await upgrade(name, '2')
  expect(await stateOf(name)).toBe('2,app:2')
})

it('undoes everything that one kubectl command applied', async () => {
  for (const value of [1, 2]) {
    writeFileSync(join(folder, 'plain.yaml'), await run(`helm template plain ./chart --set v=${value}`))
    await run(`kubectl ${value === 1 ? 'create' : 'replace'} -f plain.yaml`)
  }
  await rollBack('deploy/plain', '--related')
  expect(await stateOf('plain')).toBe('1,app:1')
})

it('names the whole release and the restart beside a patch for one object of an upgrade', async () => {
  await upgrade('whole', '1')
  await upgrade('whole', '2')
  const { advice, patch } = await rollBack('cm/whole')
  expect(await stateOf('whole')).toBe('1,app:1')
  expect(patch.advice).toContainEqual({
    kind: 'helm',
    text: expect.stringContaining(`release whole instead, undo revision ${patch.revision}`),
  })
  // Helm also reverts the Pod template, which restarts the Pods. The patch does not.
  expect([advice, patch.advice].map((list) => list.some(({ kind }) => kind === 'restart'))).toEqual([false, true])
})

it('offers no file for an edited Secret', async () => {
  await run('kubectl create secret generic login --from-literal=word=one')
  // An unrelated patch just before it looks like a write of the same command.
  await run('kubectl patch cm/whole -p {"data":{"unrelated":"1"}}')
  await run('kubectl patch secret/login -p {"stringData":{"word":"two"}}')
  expect(await rollBack('secret/login')).toMatchObject({ file: null, commands: [] })
})
